/**
 * Turns the rating of the pair into one message at the start of an outage, and one at its end.
 *
 *   none ──the rating is bad, or may become so──▶ suspected ──it stays bad──▶ reported
 *     ▲                                               │                          │
 *     └───────────── clients are served ──────────────┴── and stay so ───────────┘
 *
 * Both nodes follow an outage, and one of them reports it. News about resources waits meanwhile,
 * and goes out with these two messages: it is about their cause or their cure.
 */
import type { Instant } from "../../../../base/index.ts";
import type { Rating } from "../../inspection/index.ts";
import { renderSeconds } from "../../journal/index.ts";
import type { SubjectNews } from "./read-news.ts";

/** A fault that the pair repairs sooner gets one message, afterwards. */
const CONFIRMED_MS = 3000;
/** A takeover may wait for a witness, a watchdog or a fence device. */
const LOST_MS = 20_000;
/** Clients have to be served this long before an outage is over. Readiness is checked every 5 s. */
const SERVED_MS = 7000;
/** The time between two ratings, while a decision is near and while an outage just goes on. */
const AGAIN_MS = { near: 1000, lasting: 3000 } as const;
const HELD_MAX = 30;

/** An outage that is suspected or reported. */
export interface FollowedOutage {
  readonly sinceAt: Instant;
  /** The first bad rating, and the last one; null: there was none yet. */
  readonly bad: { readonly fromAt: Instant; readonly untilAt: Instant } | null;
  /** What was reported, by either node; null: nothing yet. */
  readonly reported: Rating["level"] | null;
  readonly wasSentHere: boolean;
  /** Null: clients are not served, or that is not known. */
  readonly servedAt: Instant | null;
  /** News of both nodes that waits for the next message. */
  readonly held: readonly SubjectNews[];
}

/** What a step needs to know of the pair. */
export interface OutageContext {
  readonly rating: Rating;
  /** True while the service watch does not know yet whether its move has helped. */
  readonly isMoveTried: boolean;
  readonly node: string;
  /** `alone`: the other node is away, or has another release. `dc`: this node reports for both. */
  readonly role: "alone" | "dc" | "other";
  readonly now: Instant;
  readonly wallAheadMs: number;
  /** The length of the outage with these bad ratings, by the timeline; null: it does not know. */
  readonly measure: (seen: { fromWallMs: number; untilWallMs: number }) => string | null;
  /** True if the timeline shows that this node was cut off then, and saw nothing of the clients. */
  readonly isOverruled: (atWallMs: number) => boolean;
}

/** The outage afterwards, the news to send now, and when to rate the pair again. */
export interface OutageStep {
  readonly outage: FollowedOutage | null;
  readonly news: readonly SubjectNews[];
  readonly wakeAt: Instant | null;
}

/** Takes the present rating, and new `news` about the resources of both nodes. */
export function followOutage(
  before: FollowedOutage | null,
  news: readonly SubjectNews[],
  context: OutageContext,
): OutageStep {
  const { rating, now } = context;
  const isSuspect = isBad(rating) || rating.basis === "under-way" || context.isMoveTried;
  if (before === null && !isSuspect) return release(news, context);
  const known = before ?? { ...NOTHING_KNOWN, sinceAt: now };
  const bad = isBad(rating) ? { fromAt: known.bad?.fromAt ?? now, untilAt: now } : known.bad;
  const outage = { ...known, bad, held: hold(known, news, context) };
  if (isNewsOfStart(outage, context)) return reportStart(outage, context);
  if (outage.reported !== null) return followReported(outage, context);
  if (!isSuspect) return release(outage.held, context);
  // Other news must not wait for a move that never ends.
  const isLong = now - outage.sinceAt > LOST_MS + AGAIN_MS.lasting;
  if (!isLong) return { outage, news: [], wakeAt: now + AGAIN_MS.near };
  const { news: own } = release(outage.held, context);
  return { outage: { ...outage, held: [] }, news: own, wakeAt: now + AGAIN_MS.lasting };
}

const NOTHING_KNOWN = { bad: null, reported: null, wasSentHere: false, servedAt: null, held: [] };

function isBad({ level, basis }: Rating): boolean {
  return level === "not-served" || basis === "owner-lost";
}

/** Without an outage, each node sends its own news. */
function release(news: readonly SubjectNews[], { node }: OutageContext): OutageStep {
  return { outage: null, news: news.filter((one) => one.node === node), wakeAt: null };
}

/** A start that fails again and again is listed once. */
function hold(outage: FollowedOutage, news: readonly SubjectNews[], context: OutageContext) {
  // A node that returns brings all its old events.
  const fromWallMs = outage.sinceAt + context.wallAheadMs - LOST_MS;
  const fresh = news.filter((one) => one.node === context.node || one.atWallMs >= fromWallMs);
  const all = [...outage.held, ...fresh].map((one) => [`${one.node} ${one.text}`, one] as const);
  return [...new Map(all).values()].sort((a, b) => a.atWallMs - b.atWallMs).slice(-HELD_MAX);
}

function isNewsOfStart(outage: FollowedOutage, { rating, role, now }: OutageContext): boolean {
  const { bad, reported, wasSentHere } = outage;
  if (bad === null || !isBad(rating)) return false;
  const isCertain = rating.level === "not-served";
  if (reported === null) return now - bad.fromAt >= (isCertain ? CONFIRMED_MS : LOST_MS);
  // The other node may have been lost before its message was out.
  return (isCertain && reported !== "not-served") || (!wasSentHere && role === "alone");
}

function reportStart(outage: FollowedOutage, context: OutageContext): OutageStep {
  const { rating, role, now } = context;
  const wasSentHere = outage.wasSentHere || role !== "other";
  const verb = rating.level === "not-served" ? "are not" : "may not be";
  const text = `clients ${verb} served: ${rating.summary}`;
  const start = newsOf("clientsUnserved", text, outage.bad?.fromAt ?? now, context);
  return {
    outage: { ...outage, reported: rating.level, wasSentHere, servedAt: null, held: [] },
    news: wasSentHere ? [...withoutReports(outage.held), start] : [],
    wakeAt: now + AGAIN_MS.lasting,
  };
}

function followReported(outage: FollowedOutage, context: OutageContext): OutageStep {
  const { rating, role, now } = context;
  const isOver = rating.level !== "not-served" && rating.level !== "unknown";
  if (!isOver) {
    return { outage: { ...outage, servedAt: null }, news: [], wakeAt: now + AGAIN_MS.lasting };
  }
  const servedAt = outage.servedAt ?? now;
  if (now - servedAt < SERVED_MS)
    return { outage: { ...outage, servedAt }, news: [], wakeAt: now + AGAIN_MS.near };
  const end = newsOf("outage", describeEnd(outage, context), servedAt, context);
  const isTold = outage.wasSentHere || role === "alone";
  return { outage: null, news: isTold ? [...withoutReports(outage.held), end] : [], wakeAt: null };
}

function describeEnd({ bad, sinceAt, reported }: FollowedOutage, context: OutageContext): string {
  const { rating, measure, wallAheadMs } = context;
  if (rating.level === "disabled") return `the outage is no longer reported: ${rating.summary}`;
  const { fromAt, untilAt } = bad ?? { fromAt: sinceAt, untilAt: sinceAt };
  if ([fromAt, untilAt].every((at) => context.isOverruled(at + wallAheadMs)))
    return `clients are served; ${context.node} was cut off, and saw only itself`;
  const seen = reported === "not-served" ? `at least ${renderSeconds(untilAt - fromAt)}` : null;
  const span = { fromWallMs: fromAt + wallAheadMs, untilWallMs: untilAt + wallAheadMs };
  const length = measure(span) ?? seen;
  return length === null ? "clients are served" : `clients are served again, after ${length}`;
}

/** The message about the end replaces the timeline's reports of single resources. */
function withoutReports(news: readonly SubjectNews[]): readonly SubjectNews[] {
  return news.filter(({ code }) => code !== "outage");
}

function newsOf(code: string, text: string, at: Instant, context: OutageContext): SubjectNews {
  const { node, wallAheadMs } = context;
  return { subject: "resources", atWallMs: at + wallAheadMs, node, code, text };
}
