/**
 * Decides which alerts go out, from events that the agent has kept anyway. Every recipient has its
 * own queue, its line:
 *
 *   waiting ──no call is running, it is not too soon───────▶ called ──▶ ended
 *      ▲                                                                  │
 *      └────────────── news that did not arrive: again, later ────────────┘
 *
 * When too many messages wait, the oldest are only counted. None of this is part of the agent's
 * state: replays, rehearsals and simulations send nothing.
 */
import { earliest, type Instant } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import {
  type AlertFacts,
  describeRestart,
  findDrill,
  findFailover,
  findOutages,
  joinSpans,
  membersOf,
  type Outage,
  orderEvents,
  outageFacts,
  readFacts,
  readOperation,
  renderLength,
  wordsOf,
} from "../../journal/index.ts";
import {
  ALERT_AGENTS,
  type Alert,
  type AlertCall,
  type AlertMessage,
  type AlertRecipient,
  type AlertSubject,
  type ClusterEvent,
  type EventCode,
  type Finding,
  findingOf,
  type News,
  type PlanCauseKind,
  parsePlanCause,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { describeStatus } from "../status/describe-status.ts";

/** Events from which interruptions are found. */
const RECENT_MAX = 1000;
/** Calls that run at once, of all recipients together. */
const CALLS_MAX = 4;
/** Most messages that wait for one recipient, and most news items in one; the newest are kept. */
const WAITING_MAX = 50;
/** Most calls to one recipient in a period; later news waits. A mail a minute would go unread. */
const PACES = {
  facts: { most: 100, withinMs: 60_000 },
  news: { most: 6, withinMs: 600_000 },
} as const;
/** News that did not arrive is sent again, after a delay that doubles with each failure. */
const RETRY_MS = { first: 30_000, last: 3_600_000 } as const;

/** A restart of the peer's agent looks like a failure, until its own events arrive and tell. */
const RESTART_MS = 10_000;

/** Number of consecutive failed calls that make a finding. */
const SILENT_AFTER = 3;

interface Line {
  readonly waiting: readonly AlertMessage[];
  /** Messages that were left out since the last call. */
  readonly joined: number;
  /** Null: no call is running. */
  readonly called: AlertCall | null;
  /** Times of the last calls. */
  readonly calledAt: readonly Instant[];
  readonly notBefore: Instant;
  /** Calls that have failed one after the other, and the reason of the last one. */
  readonly failures: number;
  readonly problem: string;
}

/** All that is remembered for alerts. */
export interface AlertsState {
  /** Members of the ring that was told last. */
  readonly members: readonly string[];
  readonly recent: readonly ClusterEvent[];
  /** Ids of the events that ended outages which were already reported or ruled out. */
  readonly settled: readonly string[];
  readonly sequence: number;
  /** By the id of the recipient, or of an alert without one. */
  readonly lines: ReadonlyMap<string, Line>;
}

/** The input from which alerts are decided. */
export type AlertsEvent =
  /** Events of either node have been kept. */
  | { readonly kind: "happened"; readonly events: readonly ClusterEvent[] }
  /** A call has ended; "": it succeeded. */
  | { readonly kind: "ended"; readonly line: string; readonly problem: string }
  | { readonly kind: "timePassed" };

/** The new state, the calls to make, and when to look again; null: only when something happens. */
export interface AlertsStep {
  readonly alerts: AlertsState;
  readonly calls: readonly AlertCall[];
  readonly wakeAt: Instant | null;
}

/** Nothing has happened yet. */
export const NO_ALERTS: AlertsState = {
  members: [],
  recent: [],
  settled: [],
  sequence: 0,
  lines: new Map(),
};

const EMPTY_LINE: Line = {
  waiting: [],
  joined: 0,
  called: null,
  calledAt: [],
  notBefore: 0,
  failures: 0,
  problem: "",
};

/** Takes an event. Pure; the caller makes the calls and reports their results. */
export function stepAlerts(
  alerts: AlertsState,
  event: AlertsEvent,
  { agent, now }: { readonly agent: AgentState; readonly now: Instant },
): AlertsStep {
  const bearers = listBearers(agent.cib.alerts ?? []);
  const taken =
    event.kind === "happened"
      ? takeEvents(alerts, event.events, { agent, now, bearers })
      : event.kind === "ended"
        ? endCall(alerts, event, now)
        : alerts;
  return makeCalls(taken, bearers, now);
}

/** The id of the line that a call belongs to. */
export function lineOf({ alert, recipient }: Pick<AlertCall, "alert" | "recipient">): string {
  return recipient?.id ?? alert.id;
}

interface Bearer {
  readonly alert: Alert;
  readonly recipient: AlertRecipient | null;
}

/** All recipients to notify; an alert without recipients is still called. */
function listBearers(alerts: readonly Alert[]): readonly Bearer[] {
  return alerts.flatMap((alert) => {
    const recipients = alert.recipients.length === 0 ? [null] : alert.recipients;
    return recipients
      .filter((recipient) => readBoolean({ ...alert.meta, ...recipient?.meta }, "enabled", true))
      .filter((recipient) => recipient !== null || !isOwn(alert))
      .map((recipient) => ({ alert, recipient }));
  });
}

/** True for a built-in alert agent, which receives news. */
function isOwn({ path }: Alert): boolean {
  return ALERT_AGENTS.some((each) => each === path);
}

function takeEvents(
  alerts: AlertsState,
  events: readonly ClusterEvent[],
  { agent, now, bearers }: { agent: AgentState; now: Instant; bearers: readonly Bearer[] },
): AlertsState {
  const { config, local } = agent.identity;
  const own = events.filter(({ node }) => node === local.name);
  let { members } = alerts;
  const facts = own.flatMap((event) => {
    const found = readFacts(event, { nodes: config.nodes, members });
    if (event.code === "ringChanged") members = membersOf(event);
    return found;
  });
  const hasNews = bearers.some(({ alert }) => isOwn(alert));
  const recent = hasNews ? [...alerts.recent, ...events].slice(-RECENT_MAX) : [];
  const { outages, settled } = findEndedOutages(agent, { ...alerts, recent }, now);
  const news = [
    ...own.flatMap((event) => readNews(agent, event)),
    ...tellOutages(outages, local.name),
  ];
  const lines = new Map(alerts.lines);
  const mayBeRestart = own.some(isPeerUnwell);
  for (const bearer of bearers) {
    const id = lineOf(bearer);
    const more = messagesFor(bearer.alert, facts, news, alerts.sequence);
    const line = more.length > 0 ? wait(lines.get(id) ?? EMPTY_LINE, more) : lines.get(id);
    if (line === undefined) continue;
    const heldUntil = mayBeRestart && isOwn(bearer.alert) ? now + RESTART_MS : 0;
    const waiting = line.waiting.map((message) =>
      message.kind === "news" ? { ...message, news: withRestarts(message.news, recent) } : message,
    );
    lines.set(id, { ...line, waiting, notBefore: Math.max(line.notBefore, heldUntil) });
  }
  return { members, recent, settled, sequence: alerts.sequence + facts.length, lines };
}

/** The messages of one alert, as far as it wants them. */
function messagesFor(
  alert: Alert,
  facts: readonly AlertFacts[],
  news: readonly SubjectNews[],
  sequence: number,
): readonly AlertMessage[] {
  const isWanted = ({ subject }: { readonly subject: AlertSubject }): boolean =>
    alert.select?.includes(subject) ?? subject !== "attributes";
  if (isOwn(alert)) {
    const wanted = news.filter(isWanted).map(({ subject: _, ...rest }) => rest);
    return wanted.length === 0 ? [] : [{ kind: "news", news: wanted }];
  }
  return facts.flatMap((each, index): readonly AlertMessage[] => {
    const { attribute_name: name } = each.facts;
    const isNamed = name === undefined || (alert.attributes?.includes(name) ?? true);
    if (!isWanted(each) || !isNamed) return [];
    const facts = { ...each.facts, node_sequence: String(sequence + index + 1) };
    return [{ kind: "facts", atWallMs: each.atWallMs, facts }];
  });
}

function wait(line: Line, more: readonly AlertMessage[]): Line {
  const waiting = [...line.waiting, ...more];
  const joined = line.joined + Math.max(0, waiting.length - WAITING_MAX);
  return { ...line, waiting: waiting.slice(-WAITING_MAX), joined };
}

function endCall(
  alerts: AlertsState,
  { line: id, problem }: { readonly line: string; readonly problem: string },
  now: Instant,
): AlertsState {
  const line = alerts.lines.get(id);
  if (line === undefined) return alerts;
  const { called, failures } = line;
  const isOk = problem === "";
  const again = !isOk && called?.message.kind === "news" ? [called.message] : [];
  const restMs = Math.min(RETRY_MS.first * 2 ** failures, RETRY_MS.last);
  const next: Line = {
    ...line,
    called: null,
    waiting: [...again, ...line.waiting],
    joined: line.joined + (again.length === 0 ? 0 : (called?.joined ?? 0)),
    notBefore: again.length === 0 ? now : now + restMs,
    failures: isOk ? 0 : failures + 1,
    problem,
  };
  return { ...alerts, lines: new Map(alerts.lines).set(id, next) };
}

function makeCalls(alerts: AlertsState, bearers: readonly Bearer[], now: Instant): AlertsStep {
  const calls: AlertCall[] = [];
  const dues: Instant[] = [];
  const lines = new Map<string, Line>();
  let running = [...alerts.lines.values()].filter(({ called }) => called !== null).length;
  for (const bearer of bearers) {
    const id = lineOf(bearer);
    const line = alerts.lines.get(id);
    if (line === undefined) continue;
    lines.set(id, line);
    const next = takeNext(line, bearer.alert);
    if (next === null || line.called !== null || running >= CALLS_MAX) continue;
    const { most, withinMs } = PACES[next.message.kind];
    const calledAt = line.calledAt.filter((at) => now - at < withinMs);
    const [first = now] = calledAt;
    const dueAt = Math.max(line.notBefore, calledAt.length < most ? now : first + withinMs);
    if (dueAt > now) {
      dues.push(dueAt);
      continue;
    }
    const called = { ...bearer, message: next.message, joined: next.joined };
    const { waiting } = next;
    lines.set(id, { ...line, waiting, joined: 0, called, calledAt: [...calledAt, now] });
    calls.push(called);
    running += 1;
  }
  return { alerts: { ...alerts, lines }, calls, wakeAt: earliest(dues) };
}

/** The next message, and what waits after it; all waiting news goes out together. */
function takeNext(
  { waiting, joined }: Line,
  alert: Alert,
): (Pick<AlertCall, "message" | "joined"> & Pick<Line, "waiting">) | null {
  if (!isOwn(alert)) {
    const [message, ...rest] = waiting.filter(({ kind }) => kind === "facts");
    return message === undefined ? null : { message, joined, waiting: rest };
  }
  const all = waiting.flatMap((message) => (message.kind === "news" ? message.news : []));
  const news = all.slice(-WAITING_MAX);
  const message = { kind: "news", news } as const;
  return news.length === 0
    ? null
    : { message, joined: joined + all.length - news.length, waiting: [] };
}

/** Calls that test an alert, or with "" all of them: as if this node had just joined. */
export function listCalls(agent: AgentState, id: string, wallMs: number): readonly AlertCall[] {
  const { name: node, id: nodeid } = agent.identity.local;
  const about = { kind: "node", node, nodeid: String(nodeid), desc: "member" };
  const facts = { ...about, node_sequence: "0" };
  const news = [{ atWallMs: wallMs, node, code: "test", text: "this is a test" }];
  const wanted = (agent.cib.alerts ?? []).filter((alert) => id === "" || alert.id === id);
  return listBearers(wanted).map((bearer) => ({
    ...bearer,
    message: isOwn(bearer.alert)
      ? { kind: "news", news }
      : { kind: "facts", atWallMs: wallMs, facts },
    joined: 0,
  }));
}

/** Recipients that can no longer be reached. */
export function listSilent({ lines }: AlertsState): readonly Finding[] {
  return [...lines].flatMap(([id, { failures, problem }]) => {
    if (failures < SILENT_AFTER) return [];
    const text = `Alerts do not reach ${id}, ${failures} times in a row: ${problem}`;
    const lookAt = "lbctl alert test";
    return [findingOf("alert-fails", { summary: `alerts fail: ${id}`, text, lookAt })];
  });
}

// News for people, derived from the events of both nodes.

interface SubjectNews extends News {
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

function readNews(state: AgentState, event: ClusterEvent): readonly SubjectNews[] {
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
function isPeerUnwell({ code, fields }: ClusterEvent): boolean {
  return code === "ringChanged" && fields["reason"] === "peerUnwell";
}

/** The news, with the right words for an agent that was gone only because it restarted. */
function withRestarts(news: readonly News[], recent: readonly ClusterEvent[]): readonly News[] {
  return news.map((one) => {
    const isOf = ({ node, atWallMs }: ClusterEvent) =>
      node === one.node && atWallMs === one.atWallMs;
    const event = one.code === "ringChanged" ? recent.filter(isOf).find(isPeerUnwell) : undefined;
    const text = event && describeRestart(event, recent);
    return text ? { ...one, text } : one;
  });
}

/**
 * Finds the unintended outages that ended on this node and are not in `settled` yet. Also returns
 * the new `settled`: the ids of the events that ended outages.
 */
function findEndedOutages(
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
      cause !== undefined && (isWanted(cause) || isOfDrill(cause)) ? [] : [outage],
    ),
    settled: ended
      .filter((outage) => isSettled(outage) || causes.has(outage))
      .map(({ endedBy }) => endedBy ?? ""),
  };
}

/** The news of these outages: those that ended together are one. */
function tellOutages(outages: readonly Outage[], node: string): readonly SubjectNews[] {
  if (outages.length === 0) return [];
  const { fromWallMs, untilWallMs, unsureMs } = joinSpans(outages);
  const until = untilWallMs ?? fromWallMs;
  const names = [...new Set(outages.map(({ resource }) => resource))].join(", ");
  const text = `clients were without ${names} for ${renderLength(until - fromWallMs, unsureMs)}`;
  return [{ subject: "resources", atWallMs: until, node, code: "outage", text }];
}
