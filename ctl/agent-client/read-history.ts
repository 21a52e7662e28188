/** The events of both nodes, from the agent of this host. */
import {
  findOutages,
  type Outage,
  orderEvents,
  outageFacts,
} from "../../agent/core/journal/index.ts";
import type { ClusterEvent } from "../../agent/core/model/index.ts";
import type { AgentClient } from "./connect.ts";

export interface History {
  /** The events of both nodes, merged into one sequence. */
  readonly events: readonly ClusterEvent[];
  readonly outages: readonly Outage[];
}

/** Reads the history since `sinceMs`, in wall-clock milliseconds. */
export async function readHistory(agent: AgentClient, sinceMs: number): Promise<History> {
  const [status, cib] = await Promise.all([agent.getStatus(), agent.getCib()]);
  const names = status.nodes.map(({ name }) => name);
  const lists = await Promise.all(
    names.map((node) => readEvents(agent, { node, sinceMs, after: "" })),
  );
  // A wrong clock may have dated older events into this period; ordering corrects their times.
  const events = orderEvents(lists).filter(({ atWallMs }) => atWallMs >= sinceMs);
  return { events, outages: findOutages(events, outageFacts(cib, status.resources)) };
}

/** Reads, page by page, a node's events since `sinceMs` that follow the event `after`. */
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
