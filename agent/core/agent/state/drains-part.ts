/**
 * The part of the agent's state about connection draining. Each node decides for its own kernel.
 *
 *   old host: draining ──no connection left, the limit, an order, a failure──▶ reset, ended
 *                └──the address comes back──▶ ended, and the connections go on
 *   new host: forwarding ──the peer does not drain, or is lost──▶ ended
 *
 * Around an early takeover, the forwarding comes first: see `drains/await-silent-peer.ts`.
 */
import type { Instant } from "../../../../base/index.ts";
import type {
  DrainFacts,
  DrainReport,
  MeasuredDrain,
  PacketCount,
  ResourceId,
} from "../../model/index.ts";

/** The evidence on whether forwarded packets reach this host: see `drains/judge-delivery.ts`. */
export interface Delivery {
  /** The last counts of the peer and of this host; null: not known. */
  readonly forwarded: number | null;
  readonly arrived: number | null;
  /** The peer's reports of further packets since the last one arrived. */
  readonly loss: {
    readonly firstAt: Instant;
    readonly lastAt: Instant;
    readonly reports: number;
  } | null;
  readonly hasFailed: boolean;
}

export const NO_DELIVERY: Delivery = {
  forwarded: null,
  arrived: null,
  loss: null,
  hasFailed: false,
};

export interface OwnDrain extends MeasuredDrain {
  readonly delivery: Delivery;
  readonly beganAt: Instant;
  /** The last step that has looked at it, and the last time at which either host stood still. */
  readonly seenAt: Instant;
  readonly stalledAt: Instant;
  /** Since when the peer is not known to forward its packets. */
  readonly unforwardedAt: Instant | null;
  /** `unwanted`: an operator has asked for its end. `ending`: the shell has the order. */
  readonly phase: "running" | "unwanted" | "ending";
}

/** Forwarding to a peer that has fallen silent, until it drains or is given up. */
export interface SilentPeer {
  readonly resources: readonly ResourceId[];
  readonly expiresAt: Instant;
  /** True once its tokens have arrived again. */
  readonly isBack: boolean;
}

export interface DrainsPart {
  readonly drains: Pick<DrainFacts, "forwarding" | "ports" | "pools"> &
    Pick<DrainReport, "cut" | "problem" | "wasUnforwarded"> & {
      readonly draining: readonly OwnDrain[];
      /** The packets that this host has forwarded. */
      readonly counts: readonly PacketCount[];
      /** The addresses whose forwarding was told to stop. */
      readonly stopped: readonly ResourceId[];
      /** Since when this node forwards without a peer. */
      readonly aloneAt: Instant | null;
      readonly silentPeer: SilentPeer | null;
      /** Those of the peer's `awaitsDrain` for which a drain was ordered here. */
      readonly lost: readonly ResourceId[];
      /** The peer's ports that this host keeps off. */
      readonly reserved: readonly number[];
      /** The peer's last report, and this node's. */
      readonly there: DrainReport;
      readonly told: DrainReport;
    };
}

const NOTHING = { draining: [], forwarding: [], ports: [], cut: 0, problem: "" } as const;

export const NO_DRAIN_REPORT: DrainReport = { ...NOTHING, connections: 0, endsAt: 0 };

export const NO_DRAINS: DrainsPart = {
  drains: {
    ...NOTHING,
    pools: [],
    counts: [],
    stopped: [],
    aloneAt: null,
    silentPeer: null,
    lost: [],
    reserved: [],
    there: NO_DRAIN_REPORT,
    told: NO_DRAIN_REPORT,
  },
};
