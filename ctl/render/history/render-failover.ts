/**
 * One interruption of the service in three sentences: what failed, what was decided, how long. A
 * fourth one says what became of a lost host and its connections.
 */

import {
  causeOf,
  causeWordsOf,
  deedOf,
  describeConnections,
  describeFate,
  type Failover,
  isCommand,
  isPartialBegin,
  listMissed,
  numberOf,
  type PastDrill,
  personOf,
  readOperation,
  renderSeconds,
  typedOn,
  wordsOf,
} from "../../../agent/core/journal/index.ts";
import type { ClusterEvent } from "../../../agent/core/model/index.ts";
import { listWords } from "../../list-words.ts";
import { counted } from "../listing-parts.ts";
import { type Losses, listLosses } from "./render-summary.ts";
import { renderDay, renderLasted, renderTime } from "./render-timeline.ts";

const SAME_TIME_MS = 5000;

/** The sentences, one a line; the first one says if it was a drill. */
export function renderFailover(
  failover: Failover,
  nowMs: number,
  drill: PastDrill | null = null,
): string {
  const cause = drill === null ? renderCause(failover) : renderDrill(drill);
  const reason = drill === null ? renderFailureReason(failover) : ", because of the drill";
  const lines = [cause, renderDecision(failover, reason), renderOutage(failover, nowMs)];
  return [...lines, ...(drill === null ? renderLostHost(failover, nowMs) : [])].join("\n");
}

/** Who was hit: what was counted, and an estimate of the requests that reached no server. */
export function renderLosses(failover: Failover, losses: Losses, nowMs: number): readonly string[] {
  const { chain, fromWallMs, untilWallMs } = failover;
  const known = listLosses(losses);
  const lines = known.length === 0 ? [] : [`Counted: ${listWords(known)}.`];
  const perMinute = chain.map((event) => numberOf(event, "answersLastMinute")).find(Boolean);
  if (perMinute === undefined || losses.failedRequests !== null) return lines;
  const missed = Math.ceil((perMinute * ((untilWallMs ?? nowMs) - fromWallMs)) / 60_000);
  const before = `The site had answered ${counted(perMinute, "request")} in the minute before`;
  return [...lines, `${before}. At that rate, about ${missed} failed or had to wait.`];
}

function renderLostHost({ lostHost }: Failover, nowMs: number): readonly string[] {
  if (lostHost === null) return [];
  const fate = describeFate(lostHost) ?? `${lostHost.node} has not reported why it fell silent`;
  const connections = describeConnections(lostHost, nowMs);
  return [connections === null ? `${fate}.` : `${fate}; ${connections}.`];
}

function renderDrill({ scenario, node, by, fromWallMs }: PastDrill): string {
  const at = renderMoment(fromWallMs);
  return `This was a drill: ${personOf({ by })} began ${scenario} of ${node} ${at}.`;
}

function renderCause(failover: Failover): string {
  const { chain, fromWallMs } = failover;
  const [first] = chain;
  const at = renderMoment(fromWallMs);
  if (first === undefined) return `${joinNames(listMissed(failover))} stopped ${at}.`;
  const { code, fields, node } = first;
  // A drain can put minutes between a command and the interruption.
  const typedAt = fromWallMs - first.atWallMs > SAME_TIME_MS ? renderMoment(first.atWallMs) : at;
  if (isCommand(first)) return `Nothing had failed: ${renderTyped(first)} ${typedAt}.`;
  if (isUnserved(failover)) return `A fault began ${at}, or soon after: ${causeOf(fields)}.`;
  if (code === "ringChanged" && fields["reason"] === "tokenLost") {
    const silence = renderSeconds(numberOf(first, "silentForMs"));
    const { peer = `the peer of ${node}` } = fields;
    return `${peer} stopped answering ${at}: no heartbeat arrived for ${silence}.`;
  }
  // After a pause of both hosts, the first event is about the one that has taken over.
  if (code === "paused" && failover.lostHost !== null && failover.lostHost.node !== node) {
    return `${failover.lostHost.node} stopped answering ${at}, or later while ${node} was paused.`;
  }
  if (readOperation(first)?.isFailure === true) {
    const { resource = "", reason = fields["outcome"] ?? "" } = fields;
    return `${resource} failed on ${node} ${at}: ${reason}.`;
  }
  const words = causeWordsOf(first) ?? `${node}: ${code}`;
  return `At ${renderTime(new Date(fromWallMs))} on ${renderDay(new Date(fromWallMs))}, ${words}.`;
}

function renderMoment(wallMs: number): string {
  const at = new Date(wallMs);
  return `at ${renderTime(at)} on ${renderDay(at)}`;
}

function renderTyped(event: ClusterEvent): string {
  return `${deedOf(event.fields)} on ${typedOn(event)}`;
}

/** Names the command, unless it began the chain: then the first sentence has named it. */
function renderCommand(event: ClusterEvent, first: ClusterEvent | undefined): string {
  return event === first ? "of that command" : renderTyped(event);
}

/** The reason why the cluster acted, if a resource failed; "" for other causes. */
function renderFailureReason({ chain: [first], outages }: Failover): string {
  if (first === undefined || readOperation(first)?.isFailure !== true) return "";
  const { resource = "" } = first.fields;
  const isOnly = outages.every((outage) => outage.resource === resource);
  return `, because ${isOnly ? "it" : resource} had failed`;
}

function renderDecision(failover: Failover, reason: string): string {
  const { outages, chain, untilWallMs } = failover;
  if (isUnserved(failover)) return renderWatchDecision(failover);
  const isUnmoved = untilWallMs !== null && chain.every((event) => readOperation(event) === null);
  if (isUnmoved && chain[0]?.code !== "unitBack")
    return `Nothing was moved, and ${outages[0]?.node} went on serving afterwards.`;
  if (untilWallMs !== null) return renderRecovery(failover, reason);
  const back = outages.filter((outage) => outage.untilWallMs !== null);
  const recovery =
    back.length === 0 ? [] : [renderRecovery({ ...failover, outages: back }, reason)];
  return [...recovery, renderMissing(failover)].join(" ");
}

/** True when the resources ran, and the service watch saw that they did not serve. */
function isUnserved({ chain: [first] }: Failover): boolean {
  return first?.code === "clientsUnserved" || isPartialBegin(first);
}

function renderWatchDecision({ chain, outages, untilWallMs }: Failover): string {
  const from = outages[0]?.node ?? "";
  if (untilWallMs === null) return "The fault persists. For the present state, run: lbctl status";
  if (chain.at(-1)?.fields["before"] === "partial") return "The fault ended.";
  const served = chain.findLast(({ code }) => code === "clientsServed");
  const start = chain.findLast((event) => readOperation(event)?.isActive === true);
  const to = served?.fields["node"] ?? start?.node;
  if (to === undefined) return "The end of the fault is unknown, because a node left or joined.";
  if (to === from) return `The fault ended, and ${from} went on serving.`;
  const isVerdict = chain.some(({ code }) => code === "serviceLeaves");
  const why = isVerdict ? `, because ${to} passed its health checks` : "";
  return `The cluster moved the service from ${from} to ${to}${why}.`;
}

/** The sentence for resources that are still down: the start that failed, or why takeover waits. */
function renderMissing(failover: Failover): string {
  const { chain } = failover;
  const held = chain.findLast(({ code }) => code === "takeoverWithheld");
  const tried = chain.findLast((event) => readOperation(event)?.operation === "start");
  const isTried = tried !== undefined && readOperation(tried)?.isFailure === true;
  const why = isTried
    ? `: on ${tried.node} ${wordsOf(tried)}`
    : held === undefined
      ? ""
      : `: ${held.node} did not take over, because ${held.fields["reason"] ?? ""}`;
  return `Nothing has started ${joinNames(listMissed(failover))} again${why}.`;
}

function renderRecovery({ chain, outages }: Failover, reason: string): string {
  const names = joinNames(outages.map(({ resource }) => resource));
  const starts = chain.filter((event) => readOperation(event)?.isActive === true);
  const targets = [...new Set(starts.map(({ node }) => node))];
  const from = [...new Set(outages.map(({ node }) => node))];
  const allowed = chain.find(({ code }) => code === "takeoverAllowed");
  const fenced = chain.find(({ code }) => code === "fencingEnded");
  const held = chain.findLast(({ code }) => code === "takeoverWithheld");
  const { reason: hold = "" } = held?.fields ?? {};
  const to = targets.join(" and ");
  if (fenced !== undefined) {
    return `${to} took over ${names}, because ${fenced.fields["target"]} was fenced.`;
  }
  if (allowed !== undefined) {
    const ring = chain.find(({ code }) => code === "ringChanged");
    const { peer = "the other node" } = allowed.fields;
    const hasLeft = ring?.fields["reason"] === "goodbye";
    const why = hasLeft ? `${peer} had left` : `nothing answered for the addresses of ${peer}`;
    const late = held === undefined ? "" : `. Before that it was held back, because ${hold}`;
    return `${to} took over ${names}, because ${why}${late}.`;
  }
  const isSame = from.join() === targets.join();
  const asked = chain.find(isCommand);
  const why = asked === undefined ? reason : `, because ${renderCommand(asked, chain[0])}`;
  return isSame
    ? `The cluster started ${names} again on ${to}${why}.`
    : `The cluster moved ${names} from ${from.join(" and ")} to ${to}${why}.`;
}

function renderOutage(failover: Failover, nowMs: number): string {
  const { fromWallMs, untilWallMs, unsureMs, chain } = failover;
  const duration = renderLasted({ ms: (untilWallMs ?? nowMs) - fromWallMs, unsureMs }, chain[0]);
  const state = isUnserved(failover) ? "service" : joinNames(listMissed(failover));
  const who = isPartialBegin(chain[0]) ? "Some clients" : "Clients";
  if (untilWallMs === null) return `${who} have been without ${state} for ${duration} so far.`;
  const until = renderTime(new Date(untilWallMs));
  return `${who} were without ${state} for ${duration}, until ${until}.`;
}

function joinNames(resources: readonly string[]): string {
  return listWords([...new Set(resources)]);
}
