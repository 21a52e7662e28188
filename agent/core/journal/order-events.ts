import { compareText } from "../../../base/index.ts";
import type { ClusterEvent } from "../model/index.ts";
import { correctTimes } from "./clock-steps.ts";

/**
 * The events of several nodes in one order, by the clock of the node that reports them. The events
 * of one node stay in their own order, and their times are corrected where its clock was wrong.
 */
export function orderEvents(byNode: readonly (readonly ClusterEvent[])[]): readonly ClusterEvent[] {
  const rests = correctTimes(byNode).map((events) => ({ events, next: 0 }));
  const total = byNode.reduce((sum, events) => sum + events.length, 0);
  const ordered: ClusterEvent[] = [];
  while (ordered.length < total) {
    const open = rests.filter(({ events, next }) => next < events.length);
    const first = open.reduce((a, b) => (isEarlier(b.events[b.next], a.events[a.next]) ? b : a));
    const event = first.events[first.next];
    if (event !== undefined) ordered.push(event);
    first.next += 1;
  }
  return ordered;
}

function isEarlier(a: ClusterEvent | undefined, b: ClusterEvent | undefined): boolean {
  if (a === undefined || b === undefined) return false;
  return (a.atWallMs - b.atWallMs || compareText(a.node, b.node)) < 0;
}
