/** Records what clients get. Both nodes follow it, so either can log an end. Only the DC logs. */
import type { Instant } from "../../../../base/index.ts";
import { type AgentEffect, serviceCauseFields, subjectKey } from "../../model/index.ts";
import {
  boundOutageStart,
  type Fault,
  gradeOf,
  isAnswering,
  isCountOfClients,
} from "../../service-watch/index.ts";
import {
  type ClientVerdict,
  conditionOf,
  findStartProblem,
  isOutageLasting,
  judgeClients,
} from "../queries/judge-clients.ts";
import { isDcHere } from "../queries/ring-members.ts";
import { awaitsAddress, hasClients } from "../queries/watched-service.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";

/**
 * A doubt about clients is logged once it has lasted, and the same one not again for a while. By
 * then their counts have shown whether it is an outage, which has messages of its own.
 */
const DOUBT = { afterMs: 20_000, againMs: 3_600_000, mostKept: 16 } as const;

type Unserved = NonNullable<AgentState["unserved"]>;

/** Logs the start and the end of an outage or a lesser trouble, and doubts that last. */
export function logClients(state: AgentState, now: Instant): AgentStep {
  const [worst] = judgeClients(state);
  const found = worst?.grade === "outage" && !worst.isLasting ? worst : undefined;
  return inTurn(state, [
    (next) => (found === undefined ? endOutage(next, worst, now) : followOutage(next, found, now)),
    (next) => logCondition(next, worst, now),
    (next) => logDoubt(next, worst, now),
  ]);
}

function followOutage(state: AgentState, verdict: ClientVerdict, now: Instant): AgentStep {
  const { unserved: before, serviceWatch } = state;
  const { node, isHere, faults, serious } = verdict;
  const [fault] = faults;
  if (fault === undefined) return withoutEffects(state);
  const cause = fault.probeState;
  const failed = serious.flatMap(({ probeState: { subject }, isShared }) =>
    subject.kind === "answers" ? [] : { subject, isShared },
  );
  // The fault that is left last tells when the outage ends. While the counts of clients still show
  // it, a later fault of something else does not replace the probes that explain them.
  const isOpen = failed.length === 0 || faults.some((one) => isCountOfClients(one.probeState));
  const earlier = before?.node === node && isOpen ? before.probes : [];
  const keys = failed.map(({ subject }) => subjectKey(subject));
  const probes = [
    ...earlier.filter(({ subject }) => !keys.includes(subjectKey(subject))),
    ...failed,
  ];
  const next = { ...state, unserved: { node, cause, probes, at: before?.at ?? now } };
  if (before !== null) return withoutEffects(next);
  const { here, there, turnedAt } = serviceWatch;
  const evidence = { reports: [here.clients, there.clients], turnedAt, probedAt: cause.sinceAt };
  const isCounted = cause.subject.kind === "answers" && cause.outcome !== "failing";
  const { servedAt, failedAt } = boundOutageStart({ ...evidence, isCounted }, now);
  const problem = findStartProblem(state, cause, isHere);
  const line = log("error", "clientsUnserved", {
    node,
    ...serviceCauseFields(cause),
    ...(problem !== "" && { problem }),
    clients: fault.impact,
    // An outage that passing probes have ended is no part of the next one.
    failedMsAgo: now - Math.max(failedAt, state.servedAgainAt ?? failedAt),
    servedMsAgo: now - Math.max(servedAt, state.servedAgainAt ?? servedAt),
  });
  return tell(next, line);
}

function endOutage(state: AgentState, worst: ClientVerdict | undefined, now: Instant): AgentStep {
  const { unserved: before, identity, serviceWatch } = state;
  if (before === null) return withoutEffects(state);
  const wasHere = before.node === identity.local.name;
  const hasMoved = !hasClients(state, wasHere);
  const isHere = hasMoved !== wasHere;
  const isNowhere = hasMoved && (!hasClients(state, isHere) || awaitsAddress(state, isHere));
  // A fault that comes and goes is over when the service has left it.
  const isLeaving = serviceWatch.departure?.hold === "leaving" && !hasMoved;
  if (isNowhere || isLeaving || isOutageLasting(state, isHere, worst?.grade === "doubt")) {
    return withoutEffects(state);
  }
  const { name: node } = isHere ? identity.local : identity.peer;
  const servedAt = hasMoved ? now : recoveredAt(state, before, isHere);
  const seen = servedAt === null ? {} : { servedMsAgo: now - servedAt };
  const served = { ...state, unserved: null, servedAgainAt: now };
  return tell(served, log("info", "clientsServed", { node, ...seen }));
}

/** The time of the first good answer after a fault; null: none has been seen. */
function recoveredAt({ serviceWatch }: AgentState, outage: Unserved, isHere: boolean) {
  const { here, there, turnedAt } = serviceWatch;
  const { subject } = outage.cause;
  if (isAnswering(isHere ? here : there, subject.resource) && turnedAt > outage.at) return turnedAt;
  const keys = outage.probes.map((one) => subjectKey(one.subject));
  const times = [here, there].flatMap(({ probeStates }) =>
    keys.flatMap((key) => {
      const one = probeStates.get(key);
      // Clients that have stopped trying a port have not been served there.
      if (one === undefined || one.certainty === "assumed" || one.outcome === "quiet") return [];
      return gradeOf(one) < 2 && one.outcome !== "unanswered" ? one.sinceAt : [];
    }),
  );
  return times.length === 0 ? null : Math.max(outage.at, ...times);
}

/** Logs that a large share of the clients has begun or ceased to fail, short of an outage. */
function logCondition(state: AgentState, worst: ClientVerdict | undefined, now: Instant) {
  const { serviceWatch: watch } = state;
  const [before, kind] = [watch.condition.kind, conditionOf(worst?.grade ?? null)];
  // During a move no node has clients for a moment.
  if (kind === before || (worst === undefined && watch.clients !== null)) {
    return withoutEffects(state);
  }
  const next = { ...state, serviceWatch: { ...watch, condition: { kind, at: now } } };
  if (kind === "outage" || (kind === "fine" && before === "outage")) return withoutEffects(next);
  const [fault] = kind === "fine" ? [] : (worst?.faults ?? []);
  const about = fault && worst && { node: worst.node, ...serviceCauseFields(fault.probeState) };
  const level = kind === "fine" ? "info" : "warning";
  return tell(next, log(level, "clientConditionChanged", { condition: kind, before, ...about }));
}

/** Logs a degraded part, and a fault that no client was seen to meet. Neither is an outage. */
function logDoubt(state: AgentState, worst: ClientVerdict | undefined, now: Instant): AgentStep {
  const { turnedAt, condition } = state.serviceWatch;
  const fault = worst && findNews(state, worst);
  const isCalm = condition.kind === "fine" && state.unserved === null;
  if (worst === undefined || fault === undefined || !isCalm || !isDcHere(state)) {
    return withoutEffects(state);
  }
  // The probes need a moment to confirm what the clients have shown.
  const sinceAt = Math.max(fault.probeState.sinceAt, turnedAt, condition.at);
  // Clients that meet it are about to be missed, also on a quiet site, and then it is an outage.
  const isNearOutage = worst.grade === "doubt" && fault.impact === "some";
  if (now - sinceAt < (isNearOutage ? 2 : 1) * DOUBT.afterMs) return withoutEffects(state);
  // What is left of an outage that has ended may only wait for its next probe.
  const { probeState } = fault;
  const isLeftOver = probeState.sinceAt < condition.at && !isCountOfClients(probeState);
  if (isLeftOver && probeState.certainty !== "proven") return withoutEffects(state);
  const level = worst.grade === "doubt" ? "unknown" : "degraded";
  const key = `${level} ${subjectKey(fault.probeState.subject)}`;
  const recent = state.doubtsLogged.filter(({ at }) => now - at < DOUBT.againMs);
  if (recent.length >= DOUBT.mostKept || recent.some((one) => one.key === key))
    return withoutEffects(state);
  const line = log("warning", "clientsInDoubt", {
    node: worst.node,
    clients: level,
    ...serviceCauseFields(fault.probeState),
  });
  return perform({ ...state, doubtsLogged: [...recent, { key, at: now }] }, line);
}

/**
 * The fault that is worth a message. A part that has never worked, or that nobody uses, is not: its
 * clients have to fail, unless the fault is this host's own and no client is counted.
 */
function findNews({ serviceWatch }: AgentState, { grade, level, faults }: ClientVerdict) {
  if (grade !== "degraded") return faults[0];
  const met = faults.find(({ impact }) => impact === "some");
  if (met === undefined) return faults.find(({ isShared }) => !isShared && level === "unknown");
  // The backends of that part say more than the share of its errors.
  const { resource, name } = met.probeState.subject;
  const groups = (serviceWatch.clients?.groups ?? []).filter(({ parts }) => parts.includes(name));
  const isCause = ({ probeState: { subject, wasBetter } }: Fault): boolean =>
    subject.resource === resource &&
    wasBetter &&
    groups.some((one) => one.name === subject.name || one.pages.includes(subjectKey(subject)));
  return faults.find(isCause) ?? met;
}

function tell(state: AgentState, line: AgentEffect): AgentStep {
  return isDcHere(state) ? perform(state, line) : withoutEffects(state);
}
