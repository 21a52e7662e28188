/**
 * Feeds the service watch, and acts on it: steers the probes, keeps the peer informed, logs what
 * clients get, and on the DC passes the verdict to the plan.
 * docs/develop/watch-and-rating.md#would-a-move-help.
 */

import { earlier, type Instant } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import {
  type AgentEffect,
  type Departure,
  newsForPeer,
  newsFromPeer,
  type OperationReport,
  type ResourceId,
  type ServiceNews,
  serviceCauseFields,
  subjectKey,
  type WatchTarget,
  withoutNumber,
} from "../../model/index.ts";
import {
  decideMove,
  forgetTold,
  listAll,
  noteAnswers,
  noteLinkDown,
  noteNews,
  reviewEvidence,
  type ServiceWatch,
  toAnswer,
  verdictDeadline,
  type WatchedHost,
} from "../../service-watch/index.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { listDeadNics } from "../queries/dead-nics.ts";
import { nodeAttributes } from "../queries/effective-values.ts";
import { findStartProblem } from "../queries/judge-clients.ts";
import { hasMetPeer, hasPeer, isDcHere, isMeetingOver } from "../queries/ring-members.ts";
import { judgeStandby } from "../queries/standby-verdict.ts";
import {
  holdsAddress,
  isOfDeleted,
  isOutdated,
  listWatchedIds,
  watchMode,
} from "../queries/watched-service.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { OpenOrder } from "../state/operations-part.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { logClients } from "./log-clients.ts";

/** After maintenance the monitors get this long to put right in place what was left stopped. */
const MONITORS_FIRST_MS = 3000;

/** A link counts as dead a moment after the peer would have been lost over it. */
const DEAD_LINK = { leastMs: 1000, moreMs: 500 } as const;

/** Takes in this node's own evidence. */
export function acceptAnswers(
  state: AgentState,
  news: Parameters<typeof noteAnswers>[1],
  now: Instant,
): AgentStep {
  return withoutEffects(withWatch(state, noteAnswers(state.serviceWatch, news, now)));
}

/** Takes in the changes of the peer's view. */
export function acceptServiceNews(state: AgentState, news: ServiceNews, now: Instant): AgentStep {
  if (!hasMetPeer(state)) return withoutEffects(state);
  const { serviceWatch: watch } = state;
  const current = newsFromPeer(news, watch.there.findings, now);
  return withoutEffects(withWatch(state, noteNews(watch, current, now)));
}

/** Connections wait for a server of this node, so its pages are in doubt. */
export function doubtPages(state: AgentState, resource: ResourceId, now: Instant): AgentStep {
  const page = listAll(state.serviceWatch.here).find(
    ({ subject }) => subject.kind === "page" && subject.resource === resource,
  );
  if (page === undefined) return withoutEffects(state);
  return acceptAnswers(
    state,
    { answers: [{ ...toAnswer(page.subject, "late"), impact: page.impact }] },
    now,
  );
}

/** An interface has lost or found its carrier. That counts if an address is configured on it. */
export function noteLinkChange(state: AgentState, nic: string, now: Instant): AgentState {
  if (!isWatching(state)) return state;
  const isLoss = listDeadNics(state, now).some((one) => one.nic === nic && one.downAt === now);
  const { serviceWatch: watch } = state;
  return withWatch(state, isLoss ? noteLinkDown(watch, nic, now) : { ...watch, dueAt: now });
}

/** A deep check fails here and passes on the peer, and no threshold would move the service. */
export function noteDeepFault(state: AgentState, resource: ResourceId, now: Instant): AgentState {
  if (!isWatching(state)) return state;
  // The operator has said that this page stands for clients.
  const answer = { ...toAnswer(deepCheckOf(resource), "failing"), impact: "most" } as const;
  return acceptAnswers(state, { answers: [answer] }, now).state;
}

/** The fault of a deep check ends when that check passes, or its server is stopped. */
export function noteOperation(
  state: AgentState,
  { open, report }: { readonly open: OpenOrder | undefined; readonly report: OperationReport },
  now: Instant,
): AgentStep {
  if (open === undefined || !isWatching(state)) return withoutEffects(state);
  const { resource, operation, checkLevel } = open.order;
  const deep = deepCheckOf(resource);
  const hasPassed = operation === "stop" || (checkLevel > 0 && report.deep === undefined);
  const isOver = hasPassed && state.serviceWatch.tracks.has(subjectKey(deep));
  return isOver
    ? acceptAnswers(state, { answers: [toAnswer(deep, "gone")] }, now)
    : withoutEffects(state);
}

/** Draws the conclusions. While all is well, there is nothing to do. */
export function settleServiceWatch(state: AgentState, now: Instant): AgentStep {
  const { dueAt, focus, departure } = state.serviceWatch;
  const isDue = dueAt !== null && dueAt <= now;
  const isUntold = !state.isWatchShared && hasPeer(state) && isMeetingOver(state);
  const isOpen = focus.length > 0 || Boolean(departure?.hold) || state.unserved !== null;
  const isVoid = departure !== null && isOfDeleted(state, departure.cause.subject);
  if (!isDue && !isUntold && !isOpen && !isVoid) return withoutEffects(state);
  return inTurn(state, [
    (next) => (isUntold ? shareAll(next, now) : withoutEffects(next)),
    (next) => (isDue || isUntold ? review(next, now) : withoutEffects(next)),
    (next) => logClients(next, now),
    (next) => judge(next, now),
  ]);
}

/** The next time at which the watch changes without an event; null: it stays as it is. */
export function serviceWatchDeadline({ serviceWatch }: AgentState, now: Instant): Instant | null {
  return earlier(serviceWatch.dueAt, verdictDeadline(serviceWatch.departure, now));
}

/** With an empty view, the next review tells the peer everything. */
function shareAll(state: AgentState, now: Instant): AgentStep {
  const shared = { ...withWatch(state, forgetTold(state.serviceWatch)), isWatchShared: true };
  const { departure } = state.serviceWatch;
  return departure !== null && isDcHere(state)
    ? shareVerdict(shared, departure, now)
    : withoutEffects(shared);
}

function review(state: AgentState, now: Instant): AgentStep {
  const { leastMs, moreMs } = DEAD_LINK;
  const afterMs = Math.max(leastMs, state.identity.config.tokenTimeoutMs) + moreMs;
  const dead = isWatching(state) && hasPeer(state) ? listDeadNics(state, now) : [];
  const deadLinks = dead.map(({ nic, downAt }) => ({ nic, at: downAt + afterMs }));
  const { watch, news } = reviewEvidence(state.serviceWatch, deadLinks, now);
  const { focus } = watch;
  const steering: readonly AgentEffect[] =
    focus === state.serviceWatch.focus ? [] : [{ kind: "focusWatch", focus }];
  const hasChanged =
    news.changed.length + news.gone.length > 0 || "clients" in news || "findings" in news;
  const isNews = state.isWatchShared && hasChanged;
  const told = newsForPeer(news, state.serviceWatch.here.findings, state.meeting.peerHello);
  return inTurn(withWatch(state, watch), [
    (next) => perform(next, ...steering),
    (next) => (isNews ? send(next, { kind: "serviceNews", ...told }, now) : withoutEffects(next)),
  ]);
}

function judge(state: AgentState, now: Instant): AgentStep {
  const before = state.serviceWatch.departure;
  if (!isDcHere(state)) return withoutEffects(state);
  const mayMove = watchMode(state, now) === "move";
  // Without the peer's view no verdict is made, but the last one still has to end.
  const isVoid = before !== null && isOfDeleted(state, before.cause.subject);
  if (mayMove && !state.isWatchShared && !before?.hold && !isVoid) return withoutEffects(state);
  const hosts = [describeHost(state, true), describeHost(state, false)] as const;
  const departure = mayMove && !isVoid ? decideMove(before, hosts, now) : null;
  if (departure === before) return withoutEffects(state);
  const isBegun = departure?.hold === "leaving" && before?.hold !== "leaving";
  const isHere = departure?.node === state.identity.local.name;
  if (isBegun && isOutdated(state, isHere, departure.cause.subject)) return withoutEffects(state);
  if (isBegun && isLeftToOperator(state, departure, now)) {
    const quietUntilAt = now + MONITORS_FIRST_MS;
    return withoutEffects(withWatch(state, { ...state.serviceWatch, quietUntilAt }));
  }
  if (isBegun && now < state.serviceWatch.quietUntilAt) return withoutEffects(state);
  const noted = withWatch(state, { ...state.serviceWatch, departure });
  const problem = departure && findStartProblem(state, departure.cause, isHere);
  const fields = departure && {
    node: departure.node,
    ...serviceCauseFields(departure.cause),
    ...(problem && { problem }),
  };
  const result =
    departure?.result !== before?.result && before?.hold === "away" && departure?.result;
  const lines = [
    ...(result && fields
      ? [log("info", "moveChecked", { ...fields, node: before.node, result })]
      : []),
    ...(isBegun && fields && !result ? [log("warning", "serviceLeaves", fields)] : []),
  ];
  const isPlanned = Boolean(departure?.hold) === Boolean(before?.hold) && !isBegun;
  return inTurn(isPlanned ? noted : withPlanDue(noted, "serviceWatch"), [
    (next) => perform(next, ...lines),
    (next) => shareVerdict(next, departure, now),
  ]);
}

/** True in maintenance, and while an address or the server at fault is unmanaged. */
function isLeftToOperator(state: AgentState, { node, cause }: Departure, now: Instant): boolean {
  if (readBoolean(nodeAttributes(state, node), "maintenance", false)) return true;
  const addresses = listWatchedIds(state);
  return [...listUnmanaged(state, now)].some(
    (id) => addresses.has(id) || withoutNumber(id) === cause.subject.resource,
  );
}

function shareVerdict(state: AgentState, verdict: Departure | null, now: Instant): AgentStep {
  const departure = verdict && { ...verdict, at: verdict.at - now };
  return send(state, { kind: "serviceNews", changed: [], gone: [], departure }, now);
}

/** The scheduler knows nothing of readiness: it would stop a server for one that cannot start. */
function describeHost(state: AgentState, isHere: boolean): WatchedHost {
  const { identity, inspections, serviceWatch } = state;
  const { name: node } = isHere ? identity.local : identity.peer;
  const isChecked = (isHere ? inspections.here : inspections.there) !== null;
  const attributes = nodeAttributes(state, node);
  const isOut = ["standby", "maintenance"].some((name) => readBoolean(attributes, name, false));
  return {
    node,
    view: isHere ? serviceWatch.here : serviceWatch.there,
    isServing: holdsAddress(state, isHere),
    isEligible: isChecked && judgeStandby(state, isHere).obstacle === null && !isOut,
  };
}

function deepCheckOf(resource: ResourceId): WatchTarget {
  return { kind: "deepCheck", resource, name: "", port: 0 };
}

/** False where the watch is off, or the cluster has no address. */
function isWatching({ serviceWatch }: AgentState): boolean {
  return serviceWatch.clients !== null;
}

function withWatch(state: AgentState, serviceWatch: ServiceWatch): AgentState {
  return { ...state, serviceWatch };
}
