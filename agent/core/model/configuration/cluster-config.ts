import type { WatchdogConfig } from "../heartbeat/watchdog.ts";
import type { WitnessConfig } from "../heartbeat/witness-record.ts";
import type { NodeName } from "../names.ts";

/** Transport of tokens: `udpu` is unicast, `udp` multicast (RHEL 6 cman's names). */
export type Transport = "udpu" | "udp";

/** One cluster member as configured; `addresses` holds one address a link, in link order. */
export interface ClusterNode {
  /** 1 or 2. */
  readonly id: number;
  readonly name: NodeName;
  readonly addresses: readonly string[];
}

/** Settings that are needed before the nodes can talk: the checked content of `cluster.yaml`. */
export interface ClusterConfig {
  readonly clusterName: string;
  readonly nodes: readonly ClusterNode[];
  readonly transport: Transport;
  /** Multicast group, only for transport `udp`; null otherwise. */
  readonly multicastGroup: string | null;
  /** UDP port of tokens; messages use the next one. */
  readonly port: number;
  readonly profile: (typeof PROFILES)[number];
  /** True when the file names a profile, and another token timeout as well; else left out. */
  readonly isProfileOverruled?: true;
  readonly tokenTimeoutMs: number;
  readonly quorum: QuorumConfig;
  /** The witness that decides between two nodes that do not hear each other; absent: none. */
  readonly witness?: WitnessConfig;
  /** The watchdog that resets a host that cannot stop its resources; absent: none. */
  readonly watchdog?: WatchdogConfig;
}

/** Vote counting as votequorum does it. */
export interface QuorumConfig {
  readonly isTwoNode: boolean;
  readonly votesExpected: number;
  readonly waitsForAll: boolean;
  /**
   * Time that a starting node waits for its peer before it may act alone; 0 as
   * CMAN_QUORUM_TIMEOUT=0. Null: forever.
   */
  readonly aloneAfterMs: number | null;
}

/** The timing profiles, from the fastest to the slowest. */
export const PROFILES = ["instant", "fast", "lan", "guest", "vm"] as const;

/** Token timeouts of the profiles, in milliseconds. */
export const PROFILE_TOKEN_MS = {
  instant: 200,
  fast: 200,
  lan: 1000,
  guest: 2100,
  vm: 5000,
} as const;

/**
 * The other times of the profile `guest`, in milliseconds. Without an early takeover it rides out a
 * pause of 1.5 s. A pause may begin just before a token is due, so only four fifths of the token
 * timeout are left for it: 1680 ms. None of these times is one that the peer relies on
 * (docs/develop/ownership.md#guest).
 */
export const GUEST_MS = {
  /** A lease of 2 s has to outlast this age, a timer's slack, the pause, and the margin. */
  renewAfter: 200,
  /** After a pause, the peer has this long to echo a token before its claim counts. */
  echo: 100,
  /** Between two queries of the witness during a split: a takeover may be late by one of them. */
  witnessPoll: 400,
  /** A lone start outlasts a pause of a running peer, and 2 s for a restart of its agent. */
  aloneAfter: PROFILE_TOKEN_MS.guest + 2000,
  /** The token timeout of the extended wait. It outlasts a pause of 2.5 s. */
  extendedWait: 3100,
  /** The lease is this much longer meanwhile, for the same reason. */
  extendedLease: 1000,
} as const;

/**
 * The times of an early takeover with `guest`, in milliseconds since the owner's last token
 * (docs/develop/ownership.md#an-early-takeover). Both nodes rely on them.
 */
export const EARLY_TAKEOVER_MS = {
  /** An owner whose tokens get no echo gives way to a claim, and has time to release. */
  giveWay: 1400,
  /** The standby takes over. That outlasts a pause of 1 s which begins as a token is due. */
  takeOver: 1480,
  /** The old connections are no longer forwarded, unless the former owner is back. */
  expiry: 3100,
} as const;

/** True for the token timeout of `guest`. Files give that number in place of the name. */
export function isGuest(tokenTimeoutMs: number): boolean {
  return tokenTimeoutMs === PROFILE_TOKEN_MS.guest;
}

/** `guest` for its own token timeout; else the slowest other profile within it, or `fast`. */
export function profileOf(tokenTimeoutMs: number): ClusterConfig["profile"] {
  if (isGuest(tokenTimeoutMs)) return "guest";
  if (tokenTimeoutMs >= PROFILE_TOKEN_MS.vm) return "vm";
  return tokenTimeoutMs >= PROFILE_TOKEN_MS.lan ? "lan" : "fast";
}

/** The shortest token timeout that a file may name. */
export const TOKEN_TIMEOUT_MIN_MS = 100;

/**
 * True for a token timeout as short as that of the profile `fast`, which also enables the other
 * shortcut: the wait for a lost peer ends as soon as both the peer and its addresses are silent
 * (docs/develop/ownership.md#one-unanswered-request-proves-nothing).
 */
export function isQuick(tokenTimeoutMs: number): boolean {
  return tokenTimeoutMs <= PROFILE_TOKEN_MS.fast;
}

/**
 * The times of the profile `instant`, in milliseconds. It is `fast` with more tokens, and a shorter
 * wait for a peer that falls silent on a link that has lost nothing
 * (docs/develop/ownership.md#instant).
 */
export const INSTANT_MS = {
  /** Between two tokens while all is well; half of it otherwise. */
  token: 16,
  /** Silence after which the peer's addresses are probed, and their owner gives way to a claim. */
  suspicion: 19,
  /** The wait of each probe. An answer that comes later still counts for the next one. */
  probe: 1,
  /** From the first probe to the claim, and from the claim to the takeover. */
  claim: 4,
} as const;

/** True when the profile `instant` is in force. */
export function isInstant(config: {
  readonly profile: string;
  readonly tokenTimeoutMs: number;
}): boolean {
  return config.profile === "instant" && config.tokenTimeoutMs === PROFILE_TOKEN_MS.instant;
}

/**
 * Number of tokens that are sent in one token timeout: while all is well, otherwise, and while this
 * node is about to take over from a peer that may hear it.
 */
export const TOKENS_PER_TIMEOUT = { calm: 5, restless: 10, claiming: 100 } as const;
