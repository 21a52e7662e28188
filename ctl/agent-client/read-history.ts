/** The events of both nodes, from the agent of this host. */
import {
  findOutages,
  type Outage,
  orderEvents,
  outageFacts,
} from "../../agent/core/journal/index.ts";
import type { ClusterEvent } from "../../agent/core/model/index.ts";
import type { AgentClient } from "./connect.ts";

/** The events and outages of a period. */
export interface History {
  /** In one order. */
  readonly events: readonly ClusterEvent[];
  readonly outages: readonly Outage[];
}

/** Reads what has happened since a moment, wall-clock milliseconds. */
export async function readHistory(agent: AgentClient, sinceMs: number): Promise<History> {
  const [status, cib] = await Promise.all([agent.getStatus(), agent.getCib()]);
  const names = status.nodes.map(({ name }) => name);
  const lists = await Promise.all(
    names.map((node) => readEvents(agent, { node, sinceMs, after: "" })),
  );
  // A clock that was wrong may have dated earlier events into this time.
  const events = orderEvents(lists).filter(({ atWallMs }) => atWallMs >= sinceMs);
  return { events, outages: findOutages(events, outageFacts(cib, status.resources)) };
}

/** Reads the events of one node since a moment that come after the one with the id `after`. */
export async function readEvents(
  agent: AgentClient,
  from: { readonly node: string; readonly sinceMs: number; readonly after: string },
): Promise<readonly ClusterEvent[]> {
  const events: ClusterEvent[] = [];
  for (;;) {
    const after = events.at(-1)?.id ?? from.after;
    const page = await agent.listEvents(from.node, from.sinceMs, after);
    events.push(...page.events);
    if (!page.hasMore || page.events.length === 0) return events;
  }
}
