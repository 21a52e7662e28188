/** An interruption as the status and the summary show it. */
import type { ClusterEvent, EventCode, Interruption } from "../model/index.ts";
import { causeWordsOf } from "./event-words.ts";
import { type Failover, findDrill, listMissed } from "./find-failover.ts";
import { describeConnections, describeFate } from "./lost-host.ts";

/** Events that mark an interruption as requested. */
const ASKED_FOR: readonly EventCode[] = ["commandGiven", "cibCommitted", "drillBegun"];

/** The interruption of a failover among these events. A drill is the cause of all that it does. */
export function toInterruption(events: readonly ClusterEvent[], found: Failover): Interruption {
  const drill = findDrill(events, found.fromWallMs);
  const isBegin = ({ code, atWallMs }: ClusterEvent): boolean =>
    code === "drillBegun" && atWallMs === drill?.fromWallMs;
  return {
    resources: listMissed(found),
    fromWallMs: found.fromWallMs,
    untilWallMs: found.untilWallMs ?? 0,
    unsureMs: found.unsureMs,
    cause: (drill && events.find(isBegin)) ?? found.chain[0] ?? null,
    lostHost: found.lostHost,
  };
}

/** True if a command or a drill has caused it. */
export function isPlanned({ cause }: Interruption): boolean {
  return cause !== null && ASKED_FOR.includes(cause.code);
}

/** Its cause as a clause; null: unknown. A lost host that is back tells more than its peer. */
export function describeCause({ cause, lostHost }: Interruption, nowWallMs: number): string | null {
  const words = cause === null ? null : causeWordsOf(cause);
  if (!lostHost || (cause?.code !== "ringChanged" && cause?.code !== "paused")) return words;
  const fate = describeFate(lostHost) ?? `${lostHost.node} stopped answering`;
  const connections = describeConnections(lostHost, nowWallMs);
  return connections === null ? fate : `${fate}; ${connections}`;
}
