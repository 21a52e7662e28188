/** Counts the packets of a drain: those that the new host forwards, and those that arrive. */
import { inRounds } from "../in-rounds.ts";
import { familyOf } from "./families.ts";
import { listNft, type NftRunner, type Ruleset } from "./run-nft.ts";

/** Ahead of every chain of the host's firewall. */
export const FIRST_PRIORITY = -2_147_483_647;

/** The packets of one table, by the name of the counter. */
type Counters = ReadonlyMap<string, number>;

/** The name of an address's counter. */
export function counterOf(ip: string): string {
  return `to_${ip.replace(/\W/g, "_")}`;
}

/** For addresses of one family: their counters, and the statement that counts a packet. */
export function countByAddress(ips: readonly string[]) {
  const unique = [...new Set(ips)];
  const pairs = unique.map((ip) => `${ip} : "${counterOf(ip)}"`);
  return {
    counters: unique.map((ip) => `counter ${counterOf(ip)} {}`),
    count: `counter name ${familyOf(ips[0] ?? "")} daddr map { ${pairs.join(", ")} }`,
  };
}

/**
 * A netdev table for the old host. It counts before the firewall and before the checks of the IP
 * header, so the packets of a banned or broken client still show that forwarding works.
 */
export function renderArrivals(
  ips: readonly string[],
  nics: readonly string[],
): Omit<Ruleset, "table"> {
  const { counters, count } = countByAddress(ips);
  const hooks = nics.flatMap((nic, at) => [
    `chain nic${at} { type filter hook ingress device "${nic}" priority ${FIRST_PRIORITY};`,
    "meta l4proto tcp goto arrived",
    "}",
  ]);
  return { lines: [...counters, "chain arrived {", count, "}", ...hooks] };
}

/** The counters of each netdev table. Null: nft does not work, which its self-test reports. */
export const readCounters = inRounds(
  async ([nft]: readonly NftRunner[]): Promise<ReadonlyMap<string, Counters> | null> => {
    const listing = nft && (await listNft(nft, "counters netdev"));
    if (listing === undefined || "problem" in listing) return null;
    const tables = listing.text.split(/^table /m).map((part) => {
      const found = [...part.matchAll(/counter (\w+) \{\s*packets (\d+)/g)];
      const counters = new Map(found.map(([, name = "", packets]) => [name, Number(packets)]));
      return [part.split(" ", 2).join(" "), counters] as const;
    });
    return new Map(tables);
  },
);

/** Why a forwarding table with these counters has stopped forwarding; null: it has not. */
export function findForwardingProblem(counters: Counters | undefined): string | null {
  if (counters === undefined) return "the forwarding rules were removed, as by nft flush ruleset";
  const isFull = (counters.get("overflow") ?? 0) > 0;
  return isFull ? "the new host has more connections than its rules can remember" : null;
}
