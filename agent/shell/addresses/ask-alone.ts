import { performance } from "node:perf_hooks";
import { type NeighbourTable, waitMs } from "../../../resource-agents/index.ts";
import { canonicalIp } from "../hints/index.ts";
import type { Place } from "./address-place.ts";

const POLL_MS = 3;

/** Neighbours that can be asked one by one. */
export interface AskableNeighbours extends NeighbourTable {
  /** Has the kernel ask the machine with this hardware address, and no other. */
  readonly ask: (place: Place, mac: string) => Promise<void>;
}

/** Time to wait for an answer, and number of questions. */
export interface Asking {
  readonly waitMs: number;
  readonly questions: number;
}

/** True when the machine with this hardware address has the address, whoever else has it. */
export async function askAlone(
  place: Place,
  mac: string,
  { how, neighbours }: { readonly how: Asking; readonly neighbours: AskableNeighbours },
): Promise<boolean> {
  const gapMs = how.waitMs / how.questions;
  let hasAnswered = false;
  for (let left = how.questions; left > 0 && !hasAnswered; left--) {
    // The kernel sends a request at once only if it has no cached entry.
    await neighbours.forget(place.ip, place.nic);
    await neighbours.ask(place, mac);
    hasAnswered = await isConfirmed(place, { mac, gapMs, neighbours });
  }
  // Packets from here must not keep going to a silent machine.
  if (!hasAnswered) await neighbours.forget(place.ip, place.nic);
  return hasAnswered;
}

async function isConfirmed(
  { ip, nic }: Place,
  {
    mac,
    gapMs,
    neighbours,
  }: { readonly mac: string; readonly gapMs: number; readonly neighbours: NeighbourTable },
): Promise<boolean> {
  const askedAt = performance.now();
  for (;;) {
    const isLast = performance.now() >= askedAt + gapMs;
    const known = await neighbours.list(nic, askedAt);
    const found = known.find((one) => canonicalIp(one.ip) === canonicalIp(ip));
    if (found?.mac === mac && found.isReachable) return true;
    if (isLast) return false;
    await waitMs(POLL_MS);
  }
}
