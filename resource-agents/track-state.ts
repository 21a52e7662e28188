/** A tracked check on this host. `ocf:lb:track` writes it, `ocf:lb:notify` reads it. */

import { plainAddress } from "../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "./contract.ts";
import { type StateFile, stateFile } from "./state-file.ts";

/** `waiting`: it passes, but not yet for its `delay`. "": it has not run. */
const VERDICTS = ["", "ok", "waiting", "failed"] as const;

export interface TrackState {
  readonly verdict: (typeof VERDICTS)[number];
  /** Results in a row that contradict the verdict. */
  readonly count: number;
  /** Uptime of the host when the check began to pass, or to fail. */
  readonly sinceMs: number;
}

/** The resource's id without the number of its instance, which may change between starts. */
export function plainId(resource: string): string {
  return resource.replace(/:\d+$/, "");
}

/** The file of a track resource, which is there while it is started. */
export function trackFile(context: ResourceAgentContext, resource: string): StateFile {
  return stateFile({ ...context, resource: plainId(resource), parameters: {} }, "", "track-*");
}

/** True while this host has the address. */
export async function holdsAddress(context: ResourceAgentContext, ip: string | null) {
  if (ip === null) return false;
  return (await context.addresses.list()).some((one) => plainAddress(one.ip) === plainAddress(ip));
}

export function renderTrackState({ verdict, count, sinceMs }: TrackState): string {
  return `${verdict} ${count} ${sinceMs}`;
}

/** Any other text counts as a check that has not run. */
export function parseTrackState(text: string): TrackState {
  const [word, count, sinceMs] = text.split(" ");
  const verdict = VERDICTS.find((one) => one === word) ?? "";
  return { verdict, count: Number(count) || 0, sinceMs: Number(sinceMs) || 0 };
}
