/** Reads the counters by which the core judges whether forwarded packets arrive. */
import type { Rules } from "../../../linux/drain-port.ts";
import type { DrainStore } from "../../../linux/drain-state/index.ts";
import {
  counterOf,
  findForwardingProblem,
  type NftRunner,
  readCounters,
} from "../../../linux/nft/index.ts";
import type { DrainPackets, PacketCount } from "../../core/model/index.ts";

/** Also lists the forwarding tables that have stopped working, and says if a table is gone. */
export async function countPackets(store: DrainStore, nft: NftRunner) {
  const beganAtMs = performance.now();
  const { addresses, installed } = store.record;
  const isLoaded = (rules: Rules | undefined): rules is Rules =>
    rules !== undefined && installed[rules.table]?.version === String(rules.atMs);
  const entries = Object.values(addresses);
  const hasCounters = entries.some(({ from, arrived }) => isLoaded(from) || isLoaded(arrived));
  const tables = hasCounters ? await readCounters(nft) : null;
  /** Rules that have changed during the reading are left out. */
  const read = (resource: string | undefined, kind: "from" | "arrived", rules?: Rules) => {
    if (tables === null || resource === undefined || !isLoaded(rules)) return [];
    if (store.entryOf(resource)[kind] !== rules) return [];
    return [{ resource, ip: rules.ip, counters: tables.get(rules.table) }];
  };
  const forwarded = entries.flatMap((one) => read(one.forwarding?.resource, "from", one.from));
  const arrived = entries.flatMap((one) => read(one.drain?.resource, "arrived", one.arrived));
  const countsOf = (all: typeof arrived): readonly PacketCount[] =>
    all.flatMap(({ resource, ip, counters }) => {
      const packets = counters?.get(counterOf(ip));
      return packets === undefined ? [] : { resource, packets };
    });
  const packets: DrainPackets = {
    forwarded: countsOf(forwarded),
    arrived: countsOf(arrived),
    ageMs: Math.ceil(performance.now() - beganAtMs),
  };
  const broken = forwarded.flatMap(({ resource, counters }) => {
    const problem = findForwardingProblem(counters);
    return problem === null ? [] : { resource, problem };
  });
  const isFlushed = [...forwarded, ...arrived].some(({ counters }) => counters === undefined);
  return { packets, broken, isFlushed };
}
