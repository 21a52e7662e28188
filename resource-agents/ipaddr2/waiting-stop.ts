/**
 * A move of an address whose agent runs as an OCF executable. No daemon can drain in the
 * background, so the source keeps the address, silent, until its connections have ended.
 */

import { findForwardingProblem, nftOf, readCounters } from "../../linux/nft/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { hasConnections } from "./connections.ts";
import { entryOf } from "./drain-entry.ts";

const POLL_MS = 20;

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
  // An adopted table without its rules may have no counters, which would look like a flush.
  if (!from?.spec) return;
  const tables = await readCounters(nftOf(context));
  const problem = tables && findForwardingProblem(tables.get(from.table));
  if (problem !== null) context.log(`open connections were cut: ${problem}`, "warning");
}
