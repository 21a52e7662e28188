import type { Instant } from "../../../../base/index.ts";
import { type Finding, findingOf, type NodeName, type ResourceId } from "../../model/index.ts";
import { historyOf } from "../queries/active.ts";
import { isForEveryNode } from "../queries/clone-instances.ts";
import { isFailingThere, isWell } from "../queries/hanging-copies.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** The monitor of a server that hangs has failed by then. */
const JUDGED_AFTER_MS = 15_000;
/** Nodes report it every second, so a report that is not repeated for this long has expired. */
const TOLD_FOR_MS = 5000;

/** A start of a server that has not ended by then is worth a warning. */
const SLOW_START_MS = 5000;

/** Slow servers of both nodes as of now, with the names of their nodes. */
export function listSlow(
  { slowServers, identity }: AgentState,
  now: Instant,
): readonly { readonly resource: ResourceId; readonly node: NodeName; readonly forMs: number }[] {
  return slowServers
    .filter(({ toldAt, isBeingStopped }) => !isBeingStopped && now - toldAt < TOLD_FOR_MS)
    .map(({ resource, isHere, forMs, toldAt }) => {
      const { name: node } = isHere ? identity.local : identity.peer;
      return { resource, node, forMs: forMs + (now - toldAt) };
    });
}

export function explainSlow(state: AgentState, now: Instant): readonly Finding[] {
  return listSlow(state, now).map(({ resource, node, forMs }) => {
    const history = historyOf(state, node === state.identity.local.name);
    const isBusy = forMs >= JUDGED_AFTER_MS && !isFailingThere(history, resource);
    const waited = `Connections have waited for ${Math.round(forMs / 1000)} s`;
    const what = isBusy
      ? `has more clients than it can serve. ${waited}`
      : `is busy or hangs. ${waited}. Its monitor finds out which`;
    return findingOf("slow-server", {
      node,
      resource,
      summary: `slow to answer: ${resource} on ${node}`,
      text: `${resource} on ${node} ${what}`,
      ...(isBusy ? { lookAt: `on ${node}: its limit of connections, and its load` } : {}),
    });
  });
}

/** Starts under way of copies whose twin on the other node works. */
export function listCopyStarts(
  state: AgentState,
): readonly { readonly resource: ResourceId; readonly node: NodeName; readonly at: Instant }[] {
  return [true, false].flatMap((isHere) => {
    const { node, resources } = historyOf(state, isHere);
    return resources.flatMap(({ resource, records }) => {
      const start = records.find(({ operation }) => operation === "start");
      if (start?.outcome.kind !== "pending" || !isForEveryNode(state.cib, resource)) return [];
      return isWell(historyOf(state, !isHere), resource)
        ? [{ resource, node, at: start.changedAt }]
        : [];
    });
  });
}

/** The plan has passed such a start by, so nothing else shows that its node cannot serve. */
export function explainSlowStarts(state: AgentState, now: Instant): readonly Finding[] {
  if (!hasPeer(state)) return [];
  return listCopyStarts(state)
    .filter(({ at }) => now - at >= SLOW_START_MS)
    .map(({ resource, node }) =>
      findingOf("slow-start", {
        node,
        resource,
        summary: `slow start: ${resource} on ${node}`,
        text: `The start of ${resource} on ${node} is slow or hangs, so ${node} cannot serve`,
        lookAt: `on ${node}: the log of ${resource}`,
      }),
    );
}
