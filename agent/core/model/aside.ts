/** Orders by which a host steps aside: for a while the addresses prefer the other one. */
import { COUNT, choice, object, TEXT, type ValueOf } from "./configuration/shape.ts";

/** What a host steps aside for, in words. */
const ASIDE_CAUSES = {
  "unit-restart": "a restart of its server by systemd",
  deployment: "a deployment",
  "rolling-restart": "a rolling restart",
  standby: "standby",
} as const;

/** Longest `forMs` and `waitMs` of an order; more is cut. */
export const ASIDE_MAX_MS = 600_000;
/** Longest time for which connections may finish; more is cut. */
export const DRAIN_MAX_MS = 3_600_000;

/** Tells the steps of a handover for how many milliseconds connections may finish. */
export const DRAIN_META = "CRM_meta_drain_ms";

/** The shape of orders. */
export const ASIDE_ORDER = object({
  // An order with a known id renews or ends that one, so it may be repeated at any time.
  id: TEXT,
  node: TEXT,
  cause: choice(["unit-restart", "deployment", "rolling-restart", "standby"]),
  by: TEXT,
  // Time for which the node stays aside after the last order; 0 ends it.
  forMs: COUNT,
  // Longest wait for a peer that has stepped aside itself.
  waitMs: COUNT,
  // Time for which the node keeps the connections that it has.
  drainMs: COUNT,
});

/** Asks that a node gives its addresses to the other one, and does not get them back meanwhile. */
export type AsideOrder = ValueOf<typeof ASIDE_ORDER>;

/** The shape of the answers. */
export const ASIDE_PROGRESS = object({
  phase: choice(["waiting", "leaving", "draining", "aside", "refused", "over"]),
  // Why it waits, or was refused.
  reason: choice([
    "",
    "peer-away",
    "peer-older",
    "peer-not-ready",
    "peer-aside",
    "address-stays",
    "cannot-drain",
    "too-many",
  ]),
  // The same for people.
  text: TEXT,
  // While it drains: those that are left. Afterwards: those that were cut.
  connections: COUNT,
});

/** How far an order has got. */
export type AsideProgress = ValueOf<typeof ASIDE_PROGRESS>;

/** True when the asker has nothing more to wait for. */
export function isAsideSettled({ phase }: Pick<AsideProgress, "phase">): boolean {
  return phase === "aside" || phase === "refused" || phase === "over";
}

/** `steps aside for a deployment`. A newer release may have more causes. */
export function tellAside(cause: string): string {
  const [, words = cause] = Object.entries(ASIDE_CAUSES).find(([code]) => code === cause) ?? [];
  return `steps aside for ${words}`;
}

/** An order as the cluster has it. In messages its times count from the moment of sending. */
export interface Aside extends AsideProgress {
  readonly order: AsideOrder;
  /** The beginning of its phase; in a drain, of the move. */
  readonly sinceAt: number;
  /** The last time that it was ordered. */
  readonly askedAt: number;
}
