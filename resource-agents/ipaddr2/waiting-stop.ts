/**
 * The compatibility boundary of the address agent, for moves that cannot drain in the background:
 * as an OCF executable, or with a peer of release 0.3.0 or older. The source keeps the address,
 * silent, until its connections have ended. For `--drain` the DC holds the stop back as well.
 */

import { findForwardingProblem, nftOf, readCounters } from "../../linux/nft/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { hasConnections } from "./connections.ts";
import { entryOf, removeRules, updateEntry } from "./drain-entry.ts";

const POLL_MS = 20;

/** Time for which the DC may hold back the stop of this handover. */
export function heldBackMsOf({ meta }: ResourceAgentContext): number {
  return Number(meta?.["CRM_meta_drain_ms"]) || 0;
}

/** True on a source whose stop is held back. It has to stay silent until then. */
export function isStopHeldBack(context: ResourceAgentContext): boolean {
  return entryOf(context).handover?.phase === "heldBack";
}

/** The cluster has lost track of that stop. This host may keep the address, so it has to answer. */
export async function giveUpHeldStop(context: ResourceAgentContext): Promise<void> {
  const { handover } = entryOf(context);
  updateEntry(context, { handover: handover && { ...handover, phase: "prepared" } });
  await removeRules(context, ["silent"]);
}

/** Waits for `leastMs`, and then until the connections have ended; at most `forMs` in all. */
export async function waitForConnections(
  context: ResourceAgentContext,
  ip: string,
  { leastMs, forMs }: { readonly leastMs: number; readonly forMs: number },
): Promise<void> {
  const beganAtMs = performance.now();
  const elapsed = (): number => performance.now() - beganAtMs;
  while (elapsed() < forMs && !context.signal.aborted) {
    if (elapsed() >= leastMs && !(await hasConnections(ip))) return;
    await context.wait(Math.max(POLL_MS, Math.min(forMs, leastMs) - elapsed()));
  }
}

/** No daemon has watched the target's rules, so they are checked once, before their removal. */
export async function reportForwarding(context: ResourceAgentContext): Promise<void> {
  const { from } = entryOf(context);
  // A table of an older release may have no counters, which would look like a flush.
  if (!from?.spec) return;
  const tables = await readCounters(nftOf(context));
  const problem = tables && findForwardingProblem(tables.get(from.table));
  if (problem !== null) context.log(`open connections were cut: ${problem}`, "warning");
}
