/**
 * The part of the agent's state about hosts that step aside. The DC decides, and both nodes have
 * the list.
 *
 *   waiting ──the peer is ready, and not aside──▶ leaving ──the peer has the addresses──▶ aside
 *   leaving ──old connections are left──▶ draining ──the drain has ended──▶ aside
 *   any of these ──the peer cannot serve, or the addresses stay or come back──▶ refused
 *   any of these ──ended, or no longer ordered──▶ over
 */
import type { Instant } from "../../../../base/index.ts";
import type { Aside } from "../../model/index.ts";
import type { RingState } from "./ring-part.ts";

/** A client of this node that waits for the progress of an order. */
export interface AsideAsker {
  readonly requestId: number;
  readonly id: string;
  readonly endsAt: Instant;
}

export interface AsidePart {
  /** Oldest first, which is the order in which they are served. */
  readonly asides: readonly Aside[];
  /** The list that was last sent to the peer, and in which ring. */
  readonly asidesTold: {
    readonly ring: RingState | null;
    readonly asides: readonly Aside[];
  } | null;
  readonly asideAskers: readonly AsideAsker[];
}

export const NOBODY_ASIDE: AsidePart = {
  asides: [],
  asidesTold: null,
  asideAskers: [],
};
