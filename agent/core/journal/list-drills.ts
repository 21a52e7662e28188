/** Drills, read from the events of both nodes. */
import type { ClusterEvent, NodeName } from "../model/index.ts";
import { numberOf } from "./operation-end.ts";

/** Longest duration of a drill whose end is unknown: moving back may wait for 10 minutes. */
const OPEN_MAX_MS = 660_000;

/** A failover that was tried on purpose. */
export interface PastDrill {
  readonly scenario: string;
  /** The node that was struck. */
  readonly node: NodeName;
  /** The user who began it. */
  readonly by: string;
  readonly fromWallMs: number;
  /** Null: it is not over, or its end is not known. */
  readonly untilWallMs: number | null;
  /** Longest time without service that was to be expected. */
  readonly promisedMs: number;
  /** Longest time without service; null: it was not measured to the end. */
  readonly outageMs: number | null;
  readonly lostRequests: number;
  /** Reason why it has no result; "": it has one. */
  readonly problem: string;
}

/** Lists the drills among ordered events, oldest first. */
export function listDrills(events: readonly ClusterEvent[]): readonly PastDrill[] {
  return events.filter(({ code }) => code === "drillBegun").map((begun) => read(begun, events));
}

/** The drill that was under way then; null: there was none. */
export function findDrill(events: readonly ClusterEvent[], atWallMs: number): PastDrill | null {
  const isThen = ({ fromWallMs, untilWallMs }: PastDrill): boolean =>
    fromWallMs <= atWallMs && atWallMs <= (untilWallMs ?? fromWallMs + OPEN_MAX_MS);
  return listDrills(events).find(isThen) ?? null;
}

function read(begun: ClusterEvent, events: readonly ClusterEvent[]): PastDrill {
  const { scenario = "", node = "", by = "", drill } = begun.fields;
  const ended = events.find(
    ({ code, fields }) => code === "drillEnded" && fields["drill"] === drill,
  );
  const isMeasured = ended?.fields["outageMs"] !== undefined;
  return {
    scenario,
    node,
    by,
    fromWallMs: begun.atWallMs,
    untilWallMs: ended?.atWallMs ?? null,
    promisedMs: numberOf(begun, "promisedMs"),
    outageMs: isMeasured ? numberOf(ended, "outageMs") : null,
    lostRequests: isMeasured ? numberOf(ended, "lostRequests") : 0,
    problem: ended?.fields["problem"] ?? (ended === undefined ? "its outcome is unknown" : ""),
  };
}
