/** News for people, derived from the events of both nodes. */
import {
  causeWordsOf,
  describeConnections,
  describeFate,
  findDrill,
  findFailover,
  findLostHost,
  findOutages,
  joinSpans,
  type Outage,
  orderEvents,
  outageFacts,
  readOperation,
  renderLength,
  wordsOf,
} from "../../journal/index.ts";
import {
  type AlertSubject,
  type ClusterEvent,
  type ClusterStatus,
  type EventCode,
  type News,
  type PlanCauseKind,
  parsePlanCause,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";

/** News, with what an alert may select it by. */
export interface SubjectNews extends News {
  readonly subject: AlertSubject;
}

const NEWS: Partial<Record<EventCode, AlertSubject>> = {
  agentFailed: "nodes",
  clientsInDoubt: "resources",
  drillEnded: "resources",
  fencingEnded: "fencing",
  hostResets: "fencing",
  leaseLost: "resources",
  meetingStalled: "nodes",
  moveChecked: "resources",
  operationFinished: "resources",
  ringChanged: "nodes",
  serviceLeaves: "resources",
  strayAddress: "resources",
  takeoverWithheld: "nodes",
};

/** Root causes of interruptions that were intended. */
const WANTED: readonly EventCode[] = [
  "asideEnded",
  "cibCommitted",
  "commandGiven",
  "drainEnded",
  "restarting",
  "stepsAside",
  "stopping",
  "unitBack",
];

/** The same for a plan whose cause is no longer among the recent events, as after a long drain. */
const WANTED_PLANS: readonly PlanCauseKind[] = ["aside", "configuration", "shutdown"];

function isWanted({ code, fields }: ClusterEvent): boolean {
  const cause = code === "transitionStarted" ? parsePlanCause(fields) : null;
  return cause === null ? WANTED.includes(code) : WANTED_PLANS.includes(cause.kind);
}

/** The events that each drill causes on purpose. A drill that goes wrong is news itself. */
const OF_LOSS: readonly EventCode[] = ["ringChanged", "takeoverWithheld", "fencingEnded"];
const OF_DRILLS: Readonly<Record<string, readonly EventCode[]>> = {
  "server-killed": ["operationFinished"],
  "agent-killed": OF_LOSS,
  "heartbeat-cut": OF_LOSS,
  "host-crash": OF_LOSS,
};

/** The news of one event, if it is any. `recent`: the events of both nodes. */
export function readNews(
  state: AgentState,
  event: ClusterEvent,
  { recent, status }: { readonly recent: readonly ClusterEvent[]; readonly status: ClusterStatus },
): readonly SubjectNews[] {
  const subject = NEWS[event.code];
  const text = wordsOf(event);
  if (subject === undefined || text === null) return [];
  if (event.code === "operationFinished" && readOperation(event)?.isFailure !== true) return [];
  if (event.code === "drillEnded" && !event.fields["problem"]) return [];
  if (event.code === "takeoverWithheld" && hasServedThroughout(status, recent)) return [];
  const { scenario = "" } = findDrill(recent, event.atWallMs) ?? {};
  if (OF_DRILLS[scenario]?.includes(event.code)) return [];
  // Both nodes see the meeting: only the DC reports it.
  const isShared = event.code === "ringChanged" && event.fields["reason"] === "joined";
  if (isShared && state.dc !== state.identity.local.name) return [];
  // After a takeover `tellReturn` reports it, when the peer's events have arrived.
  if (isShared && isPeerAwaited(state, recent.slice(0, recent.indexOf(event)))) return [];
  const { atWallMs, node, code } = event;
  return [{ subject, atWallMs, node, code, text }];
}

/** The news that a host is back which this node has taken over from, with what had happened. */
export function tellReturn(
  state: AgentState,
  { before, recent }: Readonly<Record<"before" | "recent", readonly ClusterEvent[]>>,
): readonly SubjectNews[] {
  const lost = isPeerAwaited(state, before) ? findLastLost(state, recent) : null;
  if (lost === null || lost.connections === "unknown") return [];
  const { local } = state.identity;
  const meeting = recent.findLast((one) => one.node === local.name && one.code === "ringChanged");
  if (meeting === undefined || findDrill(recent, meeting.atWallMs) !== null) return [];
  const { atWallMs, node, code } = meeting;
  const clauses = [describeFate(lost), describeConnections(lost, atWallMs), wordsOf(meeting)];
  const text = clauses.filter((one) => one !== null).join("; ");
  return [{ subject: "nodes", atWallMs, node, code, text }];
}

/** True if this node has taken over, and its peer's events do not yet say what had happened. */
function isPeerAwaited(state: AgentState, events: readonly ClusterEvent[]): boolean {
  return findLastLost(state, events)?.connections === "unknown";
}

/** The peer, if this node has taken over from it after its last loss. */
function findLastLost(state: AgentState, events: readonly ClusterEvent[]) {
  const loss = events.findLast(
    ({ node, code, fields }) =>
      node === state.identity.local.name && code === "ringChanged" && fields["reason"] !== "joined",
  );
  return loss === undefined ? null : findLostHost(inOrder(state, events), loss);
}

/** True for a node that runs everything, and did so before its ring changed: no client waits. */
function hasServedThroughout(
  { readiness, localNode }: ClusterStatus,
  recent: readonly ClusterEvent[],
): boolean {
  const last = recent.findLast(
    (one) =>
      one.node === localNode &&
      (one.code === "ringChanged" || readOperation(one)?.operation === "start"),
  );
  const isActive = readiness.some(({ node, state }) => node === localNode && state === "active");
  return isActive && last?.code !== "operationFinished";
}

/**
 * Finds the unintended outages that ended on this node and are not in `settled` yet. Also returns
 * the new `settled`: the ids of the events that ended outages.
 */
export function findEndedOutages(
  state: AgentState,
  known: { readonly recent: readonly ClusterEvent[]; readonly settled: readonly string[] },
  resources: ClusterStatus["resources"],
): { readonly outages: readonly Outage[]; readonly settled: readonly string[] } {
  if (known.recent.length === 0) return { outages: [], settled: [] };
  const { local } = state.identity;
  const events = inOrder(state, known.recent);
  const ended = findOutages(events, outageFacts(state.cib, resources)).filter(
    ({ endedBy }) => events.find(({ id }) => id === endedBy)?.node === local.name,
  );
  const isSettled = ({ endedBy }: Outage): boolean => known.settled.includes(endedBy ?? "");
  const causes = new Map(
    ended
      .filter((outage) => !isSettled(outage))
      .map((outage) => [outage, findFailover(events, [outage])?.chain[0]]),
  );
  // A successful operation is no root cause: the peer's events with the real one are still to come.
  const open = [...causes].filter(
    ([, cause]) => cause && readOperation(cause)?.isFailure === false,
  );
  for (const [outage] of open) causes.delete(outage);
  // A drill breaks or moves the service without a command.
  const isOfDrill = ({ atWallMs }: ClusterEvent): boolean => findDrill(events, atWallMs) !== null;
  return {
    outages: [...causes].flatMap(([outage, cause]) =>
      cause !== undefined && (isWanted(cause) || isOfDrill(cause)) ? [] : [outage],
    ),
    settled: ended
      .filter((outage) => isSettled(outage) || causes.has(outage))
      .map(({ endedBy }) => endedBy ?? ""),
  };
}

/** True for the start or the end of an outage. */
export function isOfOutage({ code }: News): boolean {
  return code === "clientsUnserved" || code === "outage";
}

/** The events of both nodes as one sequence. */
export function inOrder(
  { identity: { local, peer } }: AgentState,
  events: readonly ClusterEvent[],
): readonly ClusterEvent[] {
  return orderEvents([local, peer].map(({ name }) => events.filter(({ node }) => node === name)));
}

/** The length of outages that belong together, all of which have ended. */
export function describeLength(outages: readonly Outage[]): string {
  const { fromWallMs, untilWallMs, unsureMs } = joinSpans(outages);
  return renderLength((untilWallMs ?? fromWallMs) - fromWallMs, unsureMs);
}

/** The news of these outages: those that ended together are one. */
export function tellOutages(
  outages: readonly Outage[],
  recent: readonly ClusterEvent[],
  node: string,
): readonly SubjectNews[] {
  if (outages.length === 0) return [];
  const { fromWallMs, untilWallMs } = joinSpans(outages);
  const length = describeLength(outages);
  // An outage that the service watch has seen is none of a resource: all of them ran.
  const seen = outages.map(({ shownBy }) =>
    recent.find(({ id, code }) => id === shownBy && code === "clientsUnserved"),
  );
  const names = [...new Set(outages.map(({ resource }) => resource))].join(", ");
  const [first] = seen;
  const text =
    first !== undefined && !seen.includes(undefined)
      ? `clients were not served for ${length}: ${causeWordsOf(first)}`
      : `clients were without ${names} for ${length}`;
  return [
    { subject: "resources", atWallMs: untilWallMs ?? fromWallMs, node, code: "outage", text },
  ];
}
