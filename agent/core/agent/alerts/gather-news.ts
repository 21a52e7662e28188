/** Decides what people are told, from the events of both nodes and the status of the pair. */
import { earliest, type Instant } from "../../../../base/index.ts";
import { ratePair } from "../../inspection/index.ts";
import { findDrill, findOutages, outageFacts, wasCutOff } from "../../journal/index.ts";
import type { ClusterEvent, ClusterStatus } from "../../model/index.ts";
import { hasPeer, isDcHere } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";
import { describeStatus } from "../status/describe-status.ts";
import {
  type FollowedFindings,
  followFindings,
  type MailedNote,
  NO_FINDINGS,
} from "./follow-findings.ts";
import { awaitPeerNews, awaitTakeover, type HeldNews } from "./follow-loss.ts";
import { type FollowedOutage, followOutage, type OutageContext } from "./follow-outage.ts";
import { type FollowedRestart, followRestart } from "./follow-restart.ts";
import {
  describeLength,
  findEndedOutages,
  inOrder,
  isOfOutage,
  readNews,
  type SubjectNews,
  tellOutages,
  tellReturn,
} from "./read-news.ts";

/** Events from which interruptions are found. */
const RECENT_MAX = 1000;
/** The rating may lag behind the timeline by this much. */
const SEEN_WITHIN_MS = 10_000;

/** All that is remembered to make news. */
export interface NewsState {
  readonly recent: readonly ClusterEvent[];
  /** Ids of the events that ended outages which were already reported or ruled out. */
  readonly settled: readonly string[];
  readonly outage: FollowedOutage | null;
  /** Outages that began before this time are covered by the message about the last one's end. */
  readonly reportedUntilWallMs: number;
  /** News that waits for the end of a takeover, and for the peer's events after an absence. */
  readonly takeover: HeldNews | null;
  readonly absence: HeldNews | null;
  readonly restart: FollowedRestart | null;
  readonly findings: FollowedFindings;
  /** When there may be news without an event; null: never. */
  readonly wakeAt: Instant | null;
}

/** Nothing has happened yet. */
export const NO_NEWS: NewsState = {
  recent: [],
  settled: [],
  outage: null,
  reportedUntilWallMs: Number.MIN_SAFE_INTEGER,
  takeover: null,
  absence: null,
  restart: null,
  findings: NO_FINDINGS,
  wakeAt: null,
};

/** The state afterwards, the news to send, and the `findingMailed` events to log. */
export interface NewsStep {
  readonly state: NewsState;
  readonly news: readonly SubjectNews[];
  readonly notes: readonly MailedNote[];
}

/** Takes new events of either node, or none when only time has passed. */
export function gatherNews(
  before: NewsState,
  events: readonly ClusterEvent[],
  { agent, now }: { readonly agent: AgentState; readonly now: Instant },
): NewsStep {
  const { local, peer } = agent.identity;
  const recent = [...before.recent, ...events].slice(-RECENT_MAX);
  const status = describeStatus(agent, now);
  const { outages, settled } =
    events.length === 0
      ? { outages: [], settled: before.settled }
      : findEndedOutages(agent, { ...before, recent }, status.resources);
  const unreported = outages.filter(({ fromWallMs }) => fromWallMs > before.reportedUntilWallMs);
  const read = [
    ...events.flatMap((event) => readNews(agent, event, { recent, status })),
    ...(events.length === 0 ? [] : tellReturn(agent, { before: before.recent, recent })),
  ];
  const own = events.filter(({ node }) => node === local.name);
  const absence = awaitPeerNews(before.absence, read, { agent, own, recent, now });
  const all = absence.news;
  const context = contextOf(agent, { status, recent }, now);
  const { outage, news, wakeAt } = followOutage(
    before.outage,
    [...all.filter(isOfResources), ...tellOutages(unreported, recent, local.name)],
    context,
  );
  const ofNodes = followRestart(
    before.restart,
    all.filter((one) => one.node === local.name && !isOfResources(one)),
    {
      ...{ own, recent, peer: peer.name, now },
      isAwaited: agent.peerFacts?.stance === "keeps",
      isOutageTold: news.some(isOfOutage),
    },
  );
  const takeover = awaitTakeover(before.takeover, [...ofNodes.news, ...news], { own, now });
  const { rating, role, wallAheadMs } = context;
  const isOutage = rating.level === "not-served" || (outage?.reported ?? null) !== null;
  const ofFindings = followFindings(before.findings, events, {
    ...{ status, rating, now, wallAheadMs, isFirst: role !== "other" },
    isEclipsed: isOutage || findDrill(recent, now + wallAheadMs) !== null,
  });
  const servedAt = outage === null && before.outage?.reported ? before.outage.servedAt : null;
  const reportedUntilWallMs =
    servedAt === null ? before.reportedUntilWallMs : servedAt + agent.wallAheadMs;
  const waits = { takeover: takeover.waiting, absence: absence.waiting, restart: ofNodes.restart };
  const dues = [
    wakeAt,
    ofFindings.wakeAt,
    ...Object.values(waits).map((one) => one?.dueAt ?? null),
  ];
  const followed = { outage, ...waits, findings: ofFindings.findings };
  return {
    state: { recent, settled, reportedUntilWallMs, ...followed, wakeAt: earliest(dues) },
    news: [...takeover.news, ...ofFindings.news],
    notes: ofFindings.notes,
  };
}

function isOfResources({ subject }: SubjectNews): boolean {
  return subject === "resources";
}

function contextOf(
  agent: AgentState,
  { status, recent }: { status: ClusterStatus; recent: readonly ClusterEvent[] },
  now: Instant,
): OutageContext {
  const { identity, peerFacts, wallAheadMs } = agent;
  const isAlone = !hasPeer(agent) || (peerFacts?.release ?? identity.release) !== identity.release;
  const measure = (seen: { fromWallMs: number; untilWallMs: number }): string | null => {
    const all = findOutages(inOrder(agent, recent), outageFacts(agent.cib, status.resources));
    const ended = all.filter(
      ({ untilWallMs }) => untilWallMs !== null && untilWallMs >= seen.fromWallMs,
    );
    // After a disk has hung, the recent events may show only a part of the outage.
    const isWhole =
      ended.some(({ fromWallMs }) => fromWallMs <= seen.fromWallMs + SEEN_WITHIN_MS) &&
      ended.some(({ untilWallMs }) => (untilWallMs ?? 0) >= seen.untilWallMs - SEEN_WITHIN_MS);
    return isWhole ? describeLength(ended) : null;
  };
  const isOverruled = (atWallMs: number): boolean => {
    const { addresses = [] } = outageFacts(agent.cib, []);
    return wasCutOff(inOrder(agent, recent), addresses, { node: identity.local.name, atWallMs });
  };
  const role = isAlone ? "alone" : isDcHere(agent) ? "dc" : "other";
  const { departure } = agent.serviceWatch;
  const isMoveTried = Boolean(departure?.hold) && departure?.result === null;
  const node = identity.local.name;
  return {
    rating: ratePair(status),
    isMoveTried,
    node,
    role,
    now,
    wallAheadMs,
    measure,
    isOverruled,
  };
}
