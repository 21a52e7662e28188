/**
 * One cause gives one message: a check does not repeat a failed start, and what both nodes find is
 * reported by one of them. Both choose that node by the times of the same two events, so that a
 * late event can cause a second message, but never the loss of both.
 */
import type { Instant } from "../../../../base/index.ts";
import { readOperation } from "../../journal/index.ts";
import type { ClusterEvent } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { SubjectNews } from "./read-news.ts";

/** Each node checks itself every 30 s, so two findings this close may have one cause. */
const SAME_CAUSE_MS = 60_000;
/** The second node reports only what it has found this much earlier than the first one. */
const LEAD_MS = 2000;
/** It waits this long for the event of the first one. Good news waits on both nodes. */
const WAIT_MS = 4000;
const WAITING_MAX = 30;

/** News of this node's readiness that waits for that of the other node. */
export interface WaitingNews {
  readonly news: SubjectNews;
  readonly dueAt: Instant;
}

interface ReadinessContext {
  readonly agent: AgentState;
  /** The events of both nodes. */
  readonly recent: readonly ClusterEvent[];
  readonly now: Instant;
}

/** Takes the `news` of both nodes, and returns what of it, and of the waiting news, is due. */
export function followReadiness(
  before: readonly WaitingNews[],
  news: readonly SubjectNews[],
  context: ReadinessContext,
): { readonly waiting: readonly WaitingNews[]; readonly news: readonly SubjectNews[] } {
  const { agent, now } = context;
  const { local, peer } = agent.identity;
  const isOwn = ({ code, node }: SubjectNews) => code === "readinessChanged" && node === local.name;
  const fresh = news.filter(isOwn);
  const isBad = (one: SubjectNews): boolean => problemOf(one, context.recent) !== undefined;
  const isUrgent = local.id < peer.id && before.length === 0 && fresh.every(isBad);
  const dueAt = isUrgent ? now : now + WAIT_MS;
  const all = [...before, ...fresh.map((one) => ({ news: one, dueAt }))];
  const due = all.flatMap((one) => (one.dueAt <= now ? tellOnce(one.news, context) : []));
  return {
    waiting: all.filter((one) => one.dueAt > now).slice(-WAITING_MAX),
    news: [...news.filter((one) => !isOwn(one)), ...due],
  };
}

function tellOnce(news: SubjectNews, { agent, recent }: ReadinessContext): readonly SubjectNews[] {
  const { local, peer } = agent.identity;
  const near = recent.filter(({ atWallMs }) => Math.abs(atWallMs - news.atWallMs) < SAME_CAUSE_MS);
  const problem = problemOf(news, near);
  const other = near.findLast(({ code, node }) => code === news.code && node === peer.name);
  const leadMs = local.id < peer.id ? LEAD_MS : -LEAD_MS + 1;
  const isReported =
    other !== undefined &&
    other.fields["problem"] === problem &&
    other.atWallMs + leadMs <= news.atWallMs;
  if (problem !== undefined)
    return isReported || near.some((one) => isFailedStart(one, news.node, problem)) ? [] : [news];
  // The message about the fault may have named only this node.
  const resources = agent.inspections.there?.inspection.resources ?? [];
  const isPeerBroken = resources.some(({ findings }) =>
    findings.some(({ severity }) => severity === "blocks"),
  );
  if (isPeerBroken)
    return [{ ...news, text: `${news.text}, but ${peer.name} still fails its check` }];
  // A node that was ready much earlier has said that this one was not.
  const isTogether = other !== undefined && Math.abs(other.atWallMs - news.atWallMs) < LEAD_MS;
  return isReported && isTogether ? [] : [news];
}

/** Undefined: the node is ready again. */
function problemOf(news: SubjectNews, events: readonly ClusterEvent[]): string | undefined {
  return events.findLast(
    ({ code, node, atWallMs }) =>
      code === news.code && node === news.node && atWallMs === news.atWallMs,
  )?.fields["problem"];
}

function isFailedStart(event: ClusterEvent, node: string, problem: string): boolean {
  const end = readOperation(event);
  const isFailure = event.node === node && end?.operation === "start" && end.isFailure;
  return isFailure && problem === `${end.resource}: ${event.fields["reason"]}`;
}
