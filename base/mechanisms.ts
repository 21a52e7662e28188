/** The mechanisms that each host tries out on itself: docs/reference/self-test.md. */

/** By mechanism: the program that it depends on, and what is lost if it fails. */
export const MECHANISMS = {
  lease: { program: "ip", loss: "this host cannot take an address" },
  "announce-arp": {
    program: "arping",
    loss: "a failover sends no gratuitous ARP, so some clients follow late",
  },
  "announce-ndp": { program: "ndptool", loss: "IPv6 clients may follow a failover late" },
  ping: { program: "ping", loss: "a failover that has to ping the other host does not happen" },
  handover: { program: "nft", loss: "planned moves cut open connections" },
  tunnel: { program: "ip", loss: "planned moves between subnets cut open connections" },
  notices: { program: "nft", loss: "split brain is not detected" },
  hold: { program: "nft", loss: "clients are refused while a server restarts" },
  reset: { program: "nft", loss: "idle clients hang after a crash" },
  "close-sockets": { program: "ss", loss: "idle clients may hang when a drain ends" },
  watch: { program: "nft", loss: "the service watch misses blocked ports" },
  "probe-port": { program: "nft", loss: "TCP health probes pass on a host whose agent hangs" },
  units: { program: "systemctl", loss: "servers cannot be started or stopped" },
  "time-limit": { program: "timeout", loss: "track scripts and some ARP probes fail" },
  "low-priority": { program: "nice", loss: "alerts and reports fail" },
  realtime: { program: "chrt", loss: "heartbeats and renewals of the address may be late or fail" },
  lock: { program: "flock", loss: "deployments fail" },
} as const;

/** The name of one mechanism. */
export type Mechanism = keyof typeof MECHANISMS;

/** True for a mechanism of this release: a newer peer may report more. */
export function isMechanism(name: unknown): name is Mechanism {
  return typeof name === "string" && Object.hasOwn(MECHANISMS, name);
}

/** The features of nftables that older hosts lack, each with what a host loses without it. */
export const NFT_FEATURES = {
  "set-delete": {
    name: '"delete @set"',
    loss: "a drain frees the port of a closed connection 10 ms later",
  },
  "netdev-dup": {
    name: '"dup to" in netdev tables',
    loss: "a drain does not forward ICMP, so old connections stall if their path MTU shrinks",
  },
  typeof: {
    name: '"typeof"',
    loss: "while a server restarts, a client that reuses its port within a minute is refused",
  },
} as const;

/** The name of one optional feature. */
export type NftFeature = keyof typeof NFT_FEATURES;

/** The result of trying one mechanism. Only `works` supports a promise. */
export interface MechanismResult {
  readonly mechanism: Mechanism;
  readonly outcome: "works" | "fails" | "untried";
  /** Why it failed or was not tried; "" if it works. */
  readonly problem: string;
  /** The optional features without which it works here. A newer peer may name others. */
  readonly lacks?: readonly string[];
  /** True if its program is not installed. */
  readonly isMissing?: boolean;
  /** True if the trial has run out of time, as it may on an overloaded host. */
  readonly isLate?: boolean;
  /** The command that most likely fixes a failure. */
  readonly fix?: string;
}
