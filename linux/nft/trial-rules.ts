/**
 * Rules for a trial of forwarding. One host sends what looks like a client's packet to the other
 * one's hardware address, where it is counted and dropped, unless a filter has dropped it before.
 */
import { countByAddress, FIRST_PRIORITY } from "./drain-counters.ts";
import { type Family, familyOf, LOOPBACK } from "./families.ts";
import type { Ruleset } from "./run-nft.ts";

/** One of each for a family, so that hosts with addresses on both can try at the same time. */
export function trialTable(side: "sent" | "arrived", family: Family): string {
  return `netdev lb_cluster_trial_${side}_${family}`;
}

/** Reserved for documentation, so no port of a switch is meant to have them. */
const STRANGER = { ip: "192.0.2.9", ip6: "2001:db8::9" } as const;
const DISCARD_PORT = 9;

/** The way of one address from the sender of a trial to its owner. */
export interface TrialPath {
  readonly ip: string;
  /** The interface of the host that loads the rules. */
  readonly nic: string;
  readonly senderMac: string;
  readonly ownerMac: string;
}

/**
 * For addresses of one family. Each has a socket on the loopback interface, whose datagrams to its
 * own port become trial packets. They leave as forwarded ones do: past routes and the firewall.
 */
export function renderTrialSender(
  paths: readonly (TrialPath & { readonly port: number })[],
): Ruleset {
  const family = familyOf(paths[0]?.ip ?? "");
  const rules = paths.map(({ ip, nic, senderMac, ownerMac, port }) =>
    [
      `${family} daddr ${LOOPBACK[family]} udp sport ${port} udp dport ${port}`,
      `${family} saddr set ${STRANGER[family]} ${family} daddr set ${ip}`,
      `udp dport set ${DISCARD_PORT}`,
      // With `ether`, nft would add the condition that the interface is no loopback.
      `@ll,0,48 set ${asNumber(ownerMac)} @ll,48,48 set ${asNumber(senderMac)}`,
      `fwd to "${nic}"`,
    ].join(" "),
  );
  const hook = 'chain leaving { type filter hook ingress device "lo" priority 0;';
  return { table: trialTable("sent", family), lines: [hook, ...rules, "}"] };
}

/** For addresses of one family. It counts ahead of the firewall, as a drain does. */
export function renderTrialCounters(paths: readonly TrialPath[]): Ruleset {
  const family = familyOf(paths[0]?.ip ?? "");
  const { counters, count } = countByAddress(paths.map(({ ip }) => ip));
  const hooks = [...new Set(paths.map(({ nic }) => nic))].flatMap((nic, at) => [
    `chain nic${at} { type filter hook ingress device "${nic}" priority ${FIRST_PRIORITY};`,
    `${family} saddr ${STRANGER[family]} udp dport ${DISCARD_PORT} ${count} drop`,
    "}",
  ]);
  return { table: trialTable("arrived", family), lines: [...counters, ...hooks] };
}

function asNumber(mac: string): string {
  return `0x${mac.replaceAll(":", "")}`;
}
