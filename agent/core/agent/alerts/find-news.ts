/** News for people, derived from the events of both nodes. */
import type { Instant } from "../../../../base/index.ts";
import {
  findDrill,
  findFailover,
  findOutages,
  joinSpans,
  type Outage,
  orderEvents,
  outageFacts,
  readOperation,
  renderLength,
  wordsOf,
} from "../../journal/index.ts";
import type { AlertSubject, ClusterEvent, EventCode, News } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { describeStatus } from "../status/describe-status.ts";

export interface SubjectNews extends News {
  readonly subject: AlertSubject;
}

const NEWS: Partial<Record<EventCode, AlertSubject>> = {
  agentFailed: "nodes",
  clientsInDoubt: "resources",
  clientsUnserved: "resources",
  fencingEnded: "fencing",
  hostResets: "fencing",
  leaseLost: "resources",
  meetingStalled: "nodes",
  moveChecked: "resources",
  operationFinished: "resources",
  readinessChanged: "nodes",
  ringChanged: "nodes",
  serviceLeaves: "resources",
  strayAddress: "resources",
  takeoverWithheld: "nodes",
};

/** Two nodes that tell of one restart do so within this time, by their own clocks. */
const SAME_MS = 5000;

/** Root causes of interruptions that were intended. */
const WANTED: readonly EventCode[] = [
  "asideEnded",
  "cibCommitted",
  "commandGiven",
  "restarting",
  "stepsAside",
  "stopping",
  "unitBack",
];

export function readNews(state: AgentState, event: ClusterEvent): readonly SubjectNews[] {
  const subject = NEWS[event.code];
  const text = wordsOf(event);
  if (subject === undefined || text === null) return [];
  if (event.code === "operationFinished" && readOperation(event)?.isFailure !== true) return [];
  // Both nodes see the meeting: only the DC reports it.
  const isShared = event.code === "ringChanged" && event.fields["reason"] === "joined";
  if (isShared && state.dc !== state.identity.local.name) return [];
  const { atWallMs, node, code } = event;
  return [{ subject, atWallMs, node, code, text }];
}

/** True when a node has heard that the agent of its peer is gone, for whatever reason. */
export function isPeerUnwell({ code, fields }: ClusterEvent): boolean {
  return code === "ringChanged" && fields["reason"] === "peerUnwell";
}

/** The news, with the right words for an agent that was gone only because it restarted. */
export function withRestarts(
  news: readonly News[],
  recent: readonly ClusterEvent[],
): readonly News[] {
  return news.map((one) => {
    const isOf = ({ node, atWallMs }: ClusterEvent) =>
      node === one.node && atWallMs === one.atWallMs;
    if (one.code !== "ringChanged" || !recent.filter(isOf).some(isPeerUnwell)) return one;
    const restart = recent.find(
      ({ code, node, atWallMs }) =>
        code === "restarting" && node !== one.node && Math.abs(atWallMs - one.atWallMs) < SAME_MS,
    );
    return restart ? { ...one, text: `the agent of ${restart.node} restarts` } : one;
  });
}

/**
 * Finds the unintended outages that ended on this node and are not in `settled` yet. Also returns
 * the new `settled`: the ids of the events that ended outages.
 */
export function findEndedOutages(
  state: AgentState,
  known: { readonly recent: readonly ClusterEvent[]; readonly settled: readonly string[] },
  now: Instant,
): { readonly outages: readonly Outage[]; readonly settled: readonly string[] } {
  if (known.recent.length === 0) return { outages: [], settled: [] };
  const { local, peer } = state.identity;
  const events = orderEvents(
    [local, peer].map(({ name }) => known.recent.filter(({ node }) => node === name)),
  );
  const { resources } = describeStatus(state, now);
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
  // A drill moves the service without a command, there and back.
  const isOfDrill = ({ code, atWallMs }: ClusterEvent): boolean =>
    code === "transitionStarted" && findDrill(events, atWallMs) !== null;
  return {
    outages: [...causes].flatMap(([outage, cause]) =>
      cause !== undefined && (WANTED.includes(cause.code) || isOfDrill(cause)) ? [] : [outage],
    ),
    settled: ended
      .filter((outage) => isSettled(outage) || causes.has(outage))
      .map(({ endedBy }) => endedBy ?? ""),
  };
}

/** The news of these outages: those that ended together are one. */
export function tellOutages(outages: readonly Outage[], node: string): readonly SubjectNews[] {
  if (outages.length === 0) return [];
  const { fromWallMs, untilWallMs, unsureMs } = joinSpans(outages);
  const until = untilWallMs ?? fromWallMs;
  const names = [...new Set(outages.map(({ resource }) => resource))].join(", ");
  const text = `clients were without ${names} for ${renderLength(until - fromWallMs, unsureMs)}`;
  return [{ subject: "resources", atWallMs: until, node, code: "outage", text }];
}
