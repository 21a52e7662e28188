/**
 * Decides when alerts go out. Every recipient has its own queue, its line:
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
import { type AlertFacts, membersOf, readFacts } from "../../journal/index.ts";
import {
  ALERT_AGENTS,
  type Alert,
  type AlertCall,
  type AlertMessage,
  type AlertRecipient,
  type AlertSubject,
  type ClusterEvent,
  type Finding,
  findingOf,
  type News,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { MailedNote } from "./follow-findings.ts";
import { gatherNews, type NewsState, NO_NEWS } from "./gather-news.ts";
import { isOfOutage, type SubjectNews } from "./read-news.ts";

/** Calls that run at once, of all recipients together. */
const CALLS_MAX = 4;
/** Most messages that wait for one recipient, and most news items in one; the newest are kept. */
const WAITING_MAX = 50;
/**
 * Most calls to one recipient in a period; later news waits. A mail a minute would go unread. Each
 * kind has its own allowance, so that lesser news cannot delay that of an outage. `start`: an
 * outage has begun. `report`: a short one is already over. `part`: many clients fail, or no longer.
 */
const PACES = {
  facts: { most: 100, withinMs: 60_000 },
  news: { most: 6, withinMs: 600_000 },
  start: { most: 6, withinMs: 600_000 },
  end: { most: 6, withinMs: 600_000 },
  part: { most: 12, withinMs: 600_000 },
  report: { most: 3, withinMs: 600_000 },
} as const;
/** News that did not arrive is sent again, after a delay that doubles with each failure. */
const RETRY_MS = { first: 30_000, last: 3_600_000, lastOfOutage: 60_000 } as const;
/** News of an outage is urgent for this long. A recipient may get what it answers with an error. */
const URGENT_MS = 3_600_000;

/** Number of consecutive failed calls that make a finding. */
const SILENT_AFTER = 3;

type Allowance = keyof typeof PACES;

interface Line {
  readonly waiting: readonly AlertMessage[];
  /** Messages that were left out since the last call. */
  readonly joined: number;
  /** Null: no call is running. */
  readonly called: AlertCall | null;
  /** The last calls, each with the allowance that it has used. */
  readonly calledAt: readonly { readonly at: Instant; readonly allowance: Allowance }[];
  /** True when the last news about clients that has arrived was the start of an outage. */
  readonly awaitsEnd: boolean;
  readonly notBefore: Instant;
  readonly urgentUntil: Instant;
  /** Calls that have failed one after the other, and the reason of the last one. */
  readonly failures: number;
  readonly problem: string;
}

/** All that is remembered for alerts. */
export interface AlertsState {
  /** Members of the ring that was told last. */
  readonly members: readonly string[];
  readonly news: NewsState;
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
  /** The fields of the `findingMailed` events to log, from which the other node learns of them. */
  readonly notes: readonly MailedNote[];
  /** True when somebody gets news. The pair should then be rated now and then without an event. */
  readonly isWatching: boolean;
}

/** Nothing has happened yet. */
export const NO_ALERTS: AlertsState = {
  members: [],
  news: NO_NEWS,
  sequence: 0,
  lines: new Map(),
};

const EMPTY_LINE: Line = {
  waiting: [],
  joined: 0,
  called: null,
  calledAt: [],
  awaitsEnd: false,
  notBefore: 0,
  urgentUntil: 0,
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
  const events = event.kind === "happened" ? event.events : [];
  const { alerts: taken, notes } =
    event.kind === "ended"
      ? { alerts: endCall(alerts, event, now), notes: [] }
      : takeEvents(alerts, events, { agent, now, bearers });
  return { ...makeCalls(taken, bearers, now), notes };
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
): Pick<AlertsStep, "alerts" | "notes"> {
  const { config, local } = agent.identity;
  const own = events.filter(({ node }) => node === local.name);
  let { members } = alerts;
  const facts = own.flatMap((event) => {
    const found = readFacts(event, { nodes: config.nodes, members });
    if (event.code === "ringChanged") members = membersOf(event);
    return found;
  });
  const { state, news, notes } = bearers.some(({ alert }) => isOwn(alert))
    ? gatherNews(alerts.news, events, { agent, now })
    : { state: NO_NEWS, news: [], notes: [] };
  const lines = new Map(alerts.lines);
  for (const bearer of bearers) {
    const id = lineOf(bearer);
    const more = messagesFor(bearer.alert, facts, news, alerts.sequence);
    if (more.length > 0) lines.set(id, wait(lines.get(id) ?? EMPTY_LINE, more, now));
  }
  const sequence = alerts.sequence + facts.length;
  return { alerts: { members, news: state, sequence, lines }, notes };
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

function wait(line: Line, more: readonly AlertMessage[], now: Instant): Line {
  const all = [...line.waiting, ...more];
  const waiting = keepNewest(all, (message) => newsIn([message]).some(isOfOutage));
  const joined = line.joined + all.length - waiting.length;
  if (!newsIn(more).some(isOfOutage)) return { ...line, waiting, joined };
  // A recipient that was out of reach an hour ago may be back.
  const isStart = newsIn(more).some(({ code }) => code === "clientsUnserved");
  const notBefore = isStart ? now : Math.min(line.notBefore, now + RETRY_MS.lastOfOutage);
  return { ...line, waiting, joined, notBefore, urgentUntil: now + URGENT_MS };
}

/** The newest items, among which the last important one always is. */
function keepNewest<Item>(all: readonly Item[], isImportant: (item: Item) => boolean) {
  const last = all.findLastIndex(isImportant);
  const isCut = last >= 0 && last < all.length - WAITING_MAX;
  return isCut
    ? [...all.slice(last, last + 1), ...all.slice(1 - WAITING_MAX)]
    : all.slice(-WAITING_MAX);
}

function newsIn(messages: readonly AlertMessage[]): readonly News[] {
  return messages.flatMap((message) => (message.kind === "news" ? message.news : []));
}

function isOfPart({ code, finding }: News): boolean {
  return code === "clientsInDoubt" && finding !== undefined;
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
  const last = newsIn(called === null ? [] : [called.message]).findLast(isOfOutage);
  const isUrgent = now < line.urgentUntil && newsIn([...again, ...line.waiting]).some(isOfOutage);
  const restMaxMs = isUrgent ? RETRY_MS.lastOfOutage : RETRY_MS.last;
  const restMs = Math.min(RETRY_MS.first * 2 ** failures, restMaxMs);
  const next: Line = {
    ...line,
    called: null,
    // A message that has not arrived fills no mailbox.
    calledAt: again.length === 0 ? line.calledAt : line.calledAt.slice(0, -1),
    awaitsEnd: isOk && last !== undefined ? last.code === "clientsUnserved" : line.awaitsEnd,
    waiting: [...again, ...line.waiting],
    joined: line.joined + (again.length === 0 ? 0 : (called?.joined ?? 0)),
    notBefore: again.length === 0 ? now : now + restMs,
    failures: isOk ? 0 : failures + 1,
    problem,
  };
  return { ...alerts, lines: new Map(alerts.lines).set(id, next) };
}

function makeCalls(
  alerts: AlertsState,
  bearers: readonly Bearer[],
  now: Instant,
): Omit<AlertsStep, "notes"> {
  const calls: AlertCall[] = [];
  const dues: Instant[] = alerts.news.wakeAt === null ? [] : [alerts.news.wakeAt];
  const lines = new Map<string, Line>();
  let running = [...alerts.lines.values()].filter(({ called }) => called !== null).length;
  for (const bearer of bearers) {
    const id = lineOf(bearer);
    const line = alerts.lines.get(id);
    if (line === undefined) continue;
    lines.set(id, line);
    const next = takeNext(line, bearer.alert);
    if (next === null || line.called !== null || running >= CALLS_MAX) continue;
    const { allowance, freeAt } = chooseAllowance(line, next.message, now);
    const dueAt = Math.max(line.notBefore, freeAt);
    if (dueAt > now) {
      dues.push(dueAt);
      continue;
    }
    const called = { ...bearer, message: next.message, joined: next.joined };
    const { waiting } = next;
    const calledAt = [...listCounted(line, now), { at: now, allowance }];
    lines.set(id, { ...line, waiting, joined: 0, called, calledAt });
    calls.push(called);
    running += 1;
  }
  const isWatching = bearers.some(({ alert }) => isOwn(alert));
  return { alerts: { ...alerts, lines }, calls, wakeAt: earliest(dues), isWatching };
}

function listCounted({ calledAt }: Line, now: Instant): Line["calledAt"] {
  return calledAt.filter(({ at, allowance }) => now - at < PACES[allowance].withinMs);
}

/** The allowance that a message uses, and the time from which that has room. */
function chooseAllowance(line: Line, message: AlertMessage, now: Instant) {
  const freeAt = (wanted: Allowance): Instant => {
    const { most, withinMs } = PACES[wanted];
    const used = listCounted(line, now).filter(({ allowance }) => allowance === wanted);
    return used.length < most ? now : (used.at(-most)?.at ?? now) + withinMs;
  };
  const use = (allowance: Allowance) => ({ allowance, freeAt: freeAt(allowance) });
  if (message.kind === "facts") return use("facts");
  const codes = message.news.map(({ code }) => code);
  if (codes.includes("clientsUnserved")) return use("start");
  if (!codes.includes("outage")) return use(message.news.some(isOfPart) ? "part" : "news");
  // Each start pays for its end. That waits only until a new start could follow it, so that the
  // last message about a flapping site never says that all is well.
  if (line.awaitsEnd) return { ...use("end"), freeAt: freeAt("start") };
  return use(freeAt("report") <= freeAt("news") ? "report" : "news");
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
  const all = newsIn(waiting);
  const news = keepNewest(all, isOfOutage);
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
