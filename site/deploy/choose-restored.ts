/** The revision that a rollback goes back to. */
import {
  type DeployRequest,
  findStepBack,
  isBeforePairing,
  type Revision,
} from "../../agent/core/deployment/index.ts";
import { Stopped } from "../files/stopped.ts";
import { hasAttempt } from "./attempt-mark.ts";
import type { HostPlaces } from "./local-server.ts";

/** Undefined for a deployment. Throws if a rollback has no revision that it may go back to. */
export function chooseRestored(
  host: HostPlaces,
  { resource, revision, isForced }: DeployRequest,
  all: readonly Revision[],
  inForce: number,
): Revision | undefined {
  if (revision === null) return undefined;
  const wanted = revision || findStepBack(all, inForce);
  const restored = all.find(({ number }) => number === wanted);
  if (restored === undefined) throw new Stopped("noRevision", String(revision || ""));
  if (revision === 0 && hasAttempt(host, resource))
    throw new Stopped("nothingToUndo", String(inForce), { detail: String(wanted) });
  // Hosts that were paired by hand may both have had the site before their first deployment.
  if (isBeforePairing(restored) && !isForced)
    throw new Stopped("beforePairing", String(wanted), { node: restored.node });
  return restored;
}
