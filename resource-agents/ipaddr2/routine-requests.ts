/**
 * Limits the ARP and NDP requests of this host's routine checks. A switch with ARP inspection shuts
 * a port above 15 packets a second, and each request also costs the other host's port a reply.
 */
import { setTimeout as sleep } from "node:timers/promises";
import type { Obstacle } from "../../base/index.ts";
import type { ResourceAgentContext } from "../contract.ts";

/** Requests in any second. The window is longer, because a request leaves a little later. */
const REQUESTS_MAX = 2;
const WINDOW_MS = 1200;
/** Time for all addresses of one inspection to join it. */
const GATHER_MS = 20;
const REMEMBERED_MAX = 2000;

/** The times of the latest requests, the oldest first. Some may lie ahead. */
let sentAtMs: readonly number[] = [];

function untilFreeMs(): number {
  const oldestAtMs = sentAtMs.at(-REQUESTS_MAX) ?? Number.NEGATIVE_INFINITY;
  return Math.max(0, oldestAtMs + WINDOW_MS - performance.now());
}

function count(atMs: number): void {
  sentAtMs = [...sentAtMs, atMs].slice(-REQUESTS_MAX);
}

/** True if a routine request may be sent now. It is then counted as sent. */
export function takeRoutineRequest(): boolean {
  const isFree = untilFreeMs() === 0;
  if (isFree) count(performance.now());
  return isFree;
}

/** Waits until a routine check may send a request. Other checks do not wait. */
export async function awaitRequest(context: Pick<ResourceAgentContext, "isRoutine" | "wait">) {
  if (context.isRoutine !== true) return;
  const ms = untilFreeMs();
  count(performance.now() + ms);
  if (ms > 0) await context.wait(ms);
}

/** The last findings for each address, the oldest first. */
const lastFindings = new Map<string, readonly Obstacle[]>();
let round: { readonly keys: string[]; readonly chosen: Promise<readonly string[]> } | null = null;

/**
 * Checks the address that `key` stands for. Of the addresses of one routine inspection only two are
 * checked, and the others keep their last findings.
 */
export async function checkInTurn(
  { isRoutine }: Pick<ResourceAgentContext, "isRoutine">,
  key: string,
  check: () => Promise<readonly Obstacle[]>,
): Promise<readonly Obstacle[]> {
  if (isRoutine === true && !(await joinRound(key)).includes(key))
    return lastFindings.get(key) ?? [];
  const findings = await check();
  lastFindings.delete(key);
  const [oldest] = lastFindings.keys();
  if (lastFindings.size >= REMEMBERED_MAX && oldest !== undefined) lastFindings.delete(oldest);
  lastFindings.set(key, findings);
  return findings;
}

function joinRound(key: string): Promise<readonly string[]> {
  if (round === null) {
    const keys: string[] = [];
    const chosen = sleep(GATHER_MS).then(() => {
      round = null;
      return choose(keys);
    });
    round = { keys, chosen };
  }
  round.keys.push(key);
  return round.chosen;
}

/** Those that have waited longest, but first one with a finding, whose cause may be gone. */
function choose(keys: readonly string[]): readonly string[] {
  const known = [...lastFindings.keys()].filter((key) => keys.includes(key));
  const amiss = known.find((key) => lastFindings.get(key)?.length !== 0) ?? [];
  const unknown = keys.filter((key) => !lastFindings.has(key));
  return [...new Set([amiss, unknown, known].flat())].slice(0, REQUESTS_MAX);
}
