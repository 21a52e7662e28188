// What a path of docs/recipes/networks.md changes in the world. Off a segment the network answers
// every ARP request, for the dead too, and carries no notices. Attracting is announcing.

import type { Change } from "../../../agent/core/model/index.ts";
import { PATHS, type PathName } from "../../../base/index.ts";

/** A call of the provider. */
const CALL_MS = 1000;

/** The path of all addresses of a run. */
export interface SimulatedPath {
  readonly name: PathName;
  readonly hasArp: boolean;
  /** Times that a start, the target of a handover and its source wait for the network. */
  readonly startMs: number;
  readonly arrivalMs: number;
  readonly leavingMs: number;
}

export function simulatePath(name: PathName): SimulatedPath {
  const { isArpEvidence: hasArp, settleMs } = PATHS[name];
  const startMs = name === "api" ? CALL_MS : 0;
  const leavingMs = name === "probe" ? settleMs : 0;
  return { name, hasArp, startMs, arrivalMs: startMs + settleMs, leavingMs };
}

/** The same change; an address that it creates names the path. */
export function onPath(change: Change, { name, hasArp }: SimulatedPath): Change {
  if (hasArp || change.kind !== "createResource" || !("ip" in change.parameters)) return change;
  const nic = PATHS[name].isOnLoopback ? { nic: "lo" } : {};
  return { ...change, parameters: { ...change.parameters, ...nic, network: name } };
}
