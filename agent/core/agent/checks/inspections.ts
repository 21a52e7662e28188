/** The part of the agent's state about inspections; `inspect.ts` changes it. */
import type { Instant } from "../../../../base/index.ts";
import type { HostFacts, Inspection } from "../../model/index.ts";
import { type Asker, withoutPeer } from "../asker.ts";

/** An inspection, and when it was made; wall-clock milliseconds of this node. */
export interface KnownInspection {
  readonly inspection: Inspection;
  readonly atWallMs: number;
}

/** A client that waits for an inspection that begins after its request. */
export interface OpenCheck {
  readonly askId: number;
  readonly asker: Asker;
  readonly endsAt: Instant;
}

/** The inspections of both nodes, and the requests that wait for them. */
export interface Inspections {
  readonly here: KnownInspection | null;
  /** The peer's inspection in this ring; null: none has arrived yet. */
  readonly there: KnownInspection | null;
  /** Load and free space of the hosts; null: not known. */
  readonly hostHere: HostFacts | null;
  readonly hostThere: HostFacts | null;
  /** The hardware addresses that the peer reported last, in this ring or an earlier one. */
  readonly peerMacs: readonly string[];
  /** Lead of the peer's wall clock over this node's; null: not known. */
  readonly peerAheadMs: number | null;
  /** The same according to its last message alone, which may have been delayed. */
  readonly toldAheadMs: number | null;
  /** True once `here` was sent to the peer in this ring. */
  readonly isShared: boolean;
  /** Time at which each difference was first seen, by kind and name. */
  readonly differsSince: ReadonlyMap<string, number>;
  /**
   * Clients that wait for texts of files, or for the trial of a monitor, by the id of the question.
   */
  readonly questions: ReadonlyMap<number, Asker>;
  /** Requests that wait for an inspection, the oldest first. */
  readonly checks: readonly OpenCheck[];
}

/** Nothing has been inspected yet. */
export const NOT_INSPECTED: Inspections = {
  here: null,
  there: null,
  hostHere: null,
  hostThere: null,
  peerMacs: [],
  peerAheadMs: null,
  toldAheadMs: null,
  isShared: false,
  differsSince: new Map(),
  questions: new Map(),
  checks: [],
};

/** The ring has ended: only what the peer reports in the next one counts. */
export function inspectionsAfterRing(inspections: Inspections): Inspections {
  const questions = [...inspections.questions].map(
    ([id, asker]) => [id, withoutPeer(asker)] as const,
  );
  return {
    ...inspections,
    there: null,
    hostThere: null,
    peerAheadMs: null,
    toldAheadMs: null,
    isShared: false,
    questions: new Map(questions),
    checks: inspections.checks.map((open) => ({ ...open, asker: withoutPeer(open.asker) })),
  };
}

/** This node's clock was set: the times move with it, so that the ages stay the same. */
export function inspectionsAfterClockSet(inspections: Inspections, byMs: number): Inspections {
  const { here, there, peerAheadMs, toldAheadMs, differsSince } = inspections;
  const moved = (known: KnownInspection | null): KnownInspection | null =>
    known && { ...known, atWallMs: known.atWallMs + byMs };
  return {
    ...inspections,
    here: moved(here),
    there: moved(there),
    peerAheadMs: peerAheadMs === null ? null : peerAheadMs - byMs,
    toldAheadMs: toldAheadMs === null ? null : toldAheadMs - byMs,
    differsSince: new Map([...differsSince].map(([key, sinceMs]) => [key, sinceMs + byMs])),
  };
}
