/**
 * Feeds the service watch, and acts on it: steers the questions, keeps the peer informed, logs what
 * clients get, and on the DC passes the verdict to the plan. docs/decisions/0033.
 */
import { earlier, type Instant } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import {
  type AgentEffect,
  type Departure,
  type OperationReport,
  type ResourceId,
  type ServiceAnswer,
  type ServiceNews,
  type Subject,
  serviceCauseFields,
  subjectKey,
  withoutNumber,
} from "../../model/index.ts";
import {
  decideMove,
  gradeOf,
  noteAnswers,
  noteLinkDown,
  noteNews,
  reviewEvidence,
  type ServiceWatch,
  verdictDeadline,
  type WatchedHost,
} from "../../service-watch/index.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { listDeadNics } from "../queries/dead-nics.ts";
import { nodeAttributes } from "../queries/effective-values.ts";
import { isDcHere, isMeetingOver } from "../queries/ring-members.ts";
import {
  awaitsAddress,
  hasClients,
  holdsAddress,
  isPeerWatching,
  listServiceFaults,
  listWatchedIds,
  watchMode,
} from "../queries/watched-service.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { OpenOrder } from "../state/operations-part.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";

/** After maintenance the monitors get this long to put right in place what was left stopped. */
const MONITORS_FIRST_MS = 3000;

/** Takes in answers to this node's questions. */
export function acceptAnswers(
  state: AgentState,
  answers: readonly ServiceAnswer[],
  now: Instant,
): AgentStep {
  return withoutEffects(withWatch(state, noteAnswers(state.serviceWatch, answers, now)));
}

/** Takes in the changes of the peer's view. */
export function acceptServiceNews(state: AgentState, news: ServiceNews, now: Instant): AgentStep {
  return withoutEffects(withWatch(state, noteNews(state.serviceWatch, news, now)));
}

/** Connections wait for a server of this node, so its pages are in doubt. */
export function doubtPages(state: AgentState, resource: ResourceId, now: Instant): AgentStep {
  const page = [...state.serviceWatch.here.values()].find(
    ({ subject }) => subject.kind === "page" && subject.resource === resource,
  );
  if (page === undefined) return withoutEffects(state);
  return acceptAnswers(state, [answerOf(page.subject, "late")], now);
}

/** An interface has lost its carrier. That counts if an address is configured on it. */
export function noteLinkLoss(state: AgentState, nic: string, now: Instant): AgentState {
  const isFresh = listDeadNics(state, now).some((one) => one.nic === nic && one.downAt === now);
  if (!isFresh || !isAsking(state)) return state;
  return withWatch(state, noteLinkDown(state.serviceWatch, nic, now));
}

/** A deep check fails here and passes on the peer, and no threshold would move the service. */
export function noteDeepFault(state: AgentState, resource: ResourceId, now: Instant): AgentState {
  if (!isAsking(state)) return state;
  return acceptAnswers(state, [answerOf(deepCheckOf(resource), "failing")], now).state;
}

/** The fault of a deep check ends when that check passes, or its server is stopped. */
export function noteOperation(
  state: AgentState,
  { open, report }: { readonly open: OpenOrder | undefined; readonly report: OperationReport },
  now: Instant,
): AgentStep {
  if (open === undefined || !isAsking(state)) return withoutEffects(state);
  const { resource, operation, checkLevel } = open.order;
  const deep = deepCheckOf(resource);
  const hasPassed = operation === "stop" || (checkLevel > 0 && report.deep === undefined);
  const isOver = hasPassed && state.serviceWatch.tracks.has(subjectKey(deep));
  return isOver ? acceptAnswers(state, [answerOf(deep, "gone")], now) : withoutEffects(state);
}

/** Draws the conclusions. While all is well, there is nothing to do. */
export function settleServiceWatch(state: AgentState, now: Instant): AgentStep {
  const { dueAt, focus, departure } = state.serviceWatch;
  const isDue = dueAt !== null && dueAt <= now;
  const isUntold = !state.isWatchShared && isPeerWatching(state) && isMeetingOver(state);
  const isOpen = focus.pace !== "calm" || Boolean(departure?.hold) || state.unserved !== null;
  if (!isDue && !isUntold && !isOpen) return withoutEffects(state);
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
  const shared = {
    ...withWatch(state, { ...state.serviceWatch, here: new Map() }),
    isWatchShared: true,
  };
  const { departure } = state.serviceWatch;
  return departure !== null && isDcHere(state)
    ? shareVerdict(shared, departure, now)
    : withoutEffects(shared);
}

function review(state: AgentState, now: Instant): AgentStep {
  const { watch, news } = reviewEvidence(state.serviceWatch, now);
  const { focus } = watch;
  const steering: readonly AgentEffect[] =
    focus === state.serviceWatch.focus ? [] : [{ kind: "focusWatch", focus }];
  const isNews = state.isWatchShared && news.changed.length + news.gone.length > 0;
  return inTurn(withWatch(state, watch), [
    (next) => perform(next, ...steering),
    (next) => (isNews ? send(next, { kind: "serviceNews", ...news }, now) : withoutEffects(next)),
  ]);
}

function judge(state: AgentState, now: Instant): AgentStep {
  const before = state.serviceWatch.departure;
  if (!isDcHere(state)) return withoutEffects(state);
  const mayMove = watchMode(state, now) === "move";
  // Without the peer's view no verdict is made, but the last one still has to end.
  if (mayMove && !state.isWatchShared && !before?.hold) return withoutEffects(state);
  const hosts = [describeHost(state, true), describeHost(state, false)] as const;
  const departure = mayMove ? decideMove(before, hosts, now) : null;
  if (departure === before) return withoutEffects(state);
  const isBegun = departure?.hold === "leaving" && before?.hold !== "leaving";
  if (isBegun && isLeftToOperator(state, departure, now)) {
    const quietUntilAt = now + MONITORS_FIRST_MS;
    return withoutEffects(withWatch(state, { ...state.serviceWatch, quietUntilAt }));
  }
  if (isBegun && now < state.serviceWatch.quietUntilAt) return withoutEffects(state);
  const noted = withWatch(state, { ...state.serviceWatch, departure });
  const fields = isBegun && { node: departure.node, ...serviceCauseFields(departure.cause) };
  const lines = fields ? [log("warning", "serviceLeaves", fields)] : [];
  const isPlanned = Boolean(departure?.hold) === Boolean(before?.hold);
  return inTurn(isPlanned ? noted : withPlanDue(noted), [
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
  const resources = (isHere ? inspections.here : inspections.there)?.inspection.resources;
  const isReady = resources?.every(({ findings }) =>
    findings.every((one) => one.severity !== "blocks"),
  );
  const attributes = nodeAttributes(state, node);
  const isOut = ["standby", "maintenance"].some((name) => readBoolean(attributes, name, false));
  return {
    node,
    view: isHere ? serviceWatch.here : serviceWatch.there,
    isServing: holdsAddress(state, isHere),
    isEligible: isReady === true && !isOut,
  };
}

/** Both nodes follow the outage, so that either can log its end. Only the DC logs. */
function logClients(state: AgentState, now: Instant): AgentStep {
  const { unserved: before, identity } = state;
  const [found] = [true, false].flatMap((isHere) => {
    const [fault] = hasClients(state, isHere) ? listServiceFaults(state, isHere) : [];
    const { name: node } = isHere ? identity.local : identity.peer;
    return fault === undefined ? [] : [{ node, cause: fault.standing }];
  });
  const tell = (next: AgentState, line: AgentEffect): AgentStep =>
    isDcHere(state) ? perform(next, line) : withoutEffects(next);
  if (before === null && found !== undefined) {
    const { sinceAt, goodAt } = found.cause;
    const served = goodAt === null ? {} : { servedMsAgo: now - goodAt };
    const fields = {
      node: found.node,
      ...serviceCauseFields(found.cause),
      failedMsAgo: now - sinceAt,
    };
    const line = log("error", "clientsUnserved", { ...fields, ...served });
    return tell({ ...state, unserved: found }, line);
  }
  if (before === null) return withoutEffects(state);
  const wasHere = before.node === identity.local.name;
  const hasMoved = !hasClients(state, wasHere);
  const isNowhere = hasMoved && (!hasClients(state, !wasHere) || awaitsAddress(state, !wasHere));
  if (found !== undefined) {
    // The fault that is left last tells when the outage ends.
    const isSame = found.node === before.node && found.cause === before.cause;
    return withoutEffects(isSame ? state : { ...state, unserved: found });
  }
  if (isNowhere) return withoutEffects(state);
  const { name: node } = hasMoved === wasHere ? identity.peer : identity.local;
  const servedAt = hasMoved ? now : recoveredAt(state, before.cause.subject);
  const seen = servedAt === null ? {} : { servedMsAgo: now - servedAt };
  return tell({ ...state, unserved: null }, log("info", "clientsServed", { node, ...seen }));
}

/** The time of the first good answer after a fault; null: the subject is no longer asked about. */
function recoveredAt({ serviceWatch }: AgentState, subject: Subject): Instant | null {
  const times = [serviceWatch.here, serviceWatch.there].flatMap((view) => {
    const standing = view.get(subjectKey(subject));
    const isFresh = standing !== undefined && standing.certainty !== "assumed";
    return isFresh && gradeOf(standing) < 2 ? [standing.sinceAt] : [];
  });
  return times.length === 0 ? null : Math.max(...times);
}

function answerOf(subject: Subject, outcome: ServiceAnswer["outcome"]): ServiceAnswer {
  return { subject, outcome, detail: "", askedMsAgo: 0, goodMsAgo: null };
}

function deepCheckOf(resource: ResourceId): Subject {
  return { kind: "deepCheck", resource, name: "", port: 0 };
}

/** False where the watch is off, or the cluster has no server and address to ask about. */
function isAsking({ serviceWatch }: AgentState): boolean {
  return serviceWatch.tracks.size > 0;
}

function withWatch(state: AgentState, serviceWatch: ServiceWatch): AgentState {
  return { ...state, serviceWatch };
}
