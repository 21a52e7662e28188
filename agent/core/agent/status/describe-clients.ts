/** Findings about what clients get. Each cause has one, and its advice follows the evidence. */
import type { Instant } from "../../../../base/index.ts";
import {
  type BackendGroupStatus,
  type ClientStatus,
  describeServiceCause,
  explainNeverAnswered,
  type Finding,
  findingOf,
  inSentences,
  isPortClosed,
  lookAtServiceCause,
  type NodeName,
  type ProbeState,
  parseCountsDetail,
  subjectKey,
  type WatchedGroup,
  type WatchTarget,
} from "../../model/index.ts";
import {
  countLastMinute,
  type Fault,
  gradeOf,
  listAll,
  listMinutes,
  listNeverAnswered,
  listObservations,
  listReasonsToLeave,
  type View,
} from "../../service-watch/index.ts";
import {
  type ClientVerdict,
  conditionOf,
  findStartProblem,
  judgeClients,
} from "../queries/judge-clients.ts";
import { hasPeer } from "../queries/ring-members.ts";
import { isPeerSteady, watchMode } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Most degraded parts that are reported, and most names in one sentence. */
const DEGRADED_MAX = 3;
const NAMED_MAX = 2;
const BOTH = "both hosts";
/** Time after which the probes of a host that is back have a new result, also on a busy host. */
const PROBED_AGAIN_MS = 5000;

/** A verdict, with the views of its node and of the other one. */
interface Seen extends ClientVerdict {
  readonly own: View;
  readonly other: View;
  readonly groups: readonly WatchedGroup[];
}

/** The level of the clients, and their numbers. `isUnserved`: an address has no server. */
export function describeClients(
  state: AgentState,
  isUnserved: boolean,
  now: Instant,
): ClientStatus | null {
  const [worst] = judgeClients(state);
  const seen = worst && withViews(state, worst);
  if (!seen?.own.clients) return null;
  const { clients } = seen.own;
  const condition = isUnserved ? "outage" : conditionOf(seen.grade);
  return {
    node: seen.node,
    level: isUnserved ? "failing" : seen.level,
    ...countLastMinute(state.serviceWatch, clients, now),
    minutes: listMinutes(state.serviceWatch, now),
    unrecorded: clients.unrecorded,
    condition,
    parts: condition === "fine" ? [] : nameParts(seen.serious),
    backends: seen.groups.map((group) => describeGroup(seen, group)),
  };
}

/** The findings about the clients of both nodes. */
export function explainClients(state: AgentState, now: Instant): readonly Finding[] {
  return judgeClients(state).flatMap((verdict) => {
    const seen = withViews(state, verdict);
    const [first] = seen.faults;
    if (first === undefined) return [];
    if (seen.grade === "degraded") return explainDegraded(seen);
    if (seen.grade === "unreached") return explainUnreached(seen, first);
    if (isLeftFromSplit(state, seen, now)) return explainLeftOver(seen, first);
    const wouldMove =
      watchMode(state, now) === "warn" && listReasonsToLeave(seen.own, seen.other).length > 0;
    const fix = wouldMove ? "lbctl property set service-watch=move" : "";
    const sinceAt = Math.min(...seen.faults.map(({ probeState }) => probeState.sinceAt));
    const began = `(began ${renderAge(now - sinceAt)} ago)`;
    const problem = findStartProblem(state, first.probeState, seen.isHere);
    return seen.grade === "partial"
      ? { ...explainPartial(seen, first), fix }
      : { ...explainOutage(seen, first, { began, problem }), fix };
  });
}

/**
 * True just after the hosts have met, for a doubt from before that which the other host does not
 * share. The probes of a host that was cut off have all failed, and need a few answers to recover.
 */
function isLeftFromSplit(state: AgentState, { grade, faults, other }: Seen, now: Instant): boolean {
  const { beganAt } = state.meeting;
  if (grade !== "doubt" || !hasPeer(state) || now - beganAt >= PROBED_AGAIN_MS) return false;
  return faults.every(
    ({ probeState: { subject, sinceAt } }) =>
      sinceAt < beganAt && !isFailing(other, subjectKey(subject)),
  );
}

function explainLeftOver({ node }: Seen, { probeState }: Fault): Finding {
  const summary = `the probes of ${node} are being repeated`;
  const cause = describeServiceCause(probeState, node);
  const text = `While the hosts were apart, ${cause}. That probe is being repeated`;
  const { resource } = probeState.subject;
  return findingOf("service-degraded", { node, resource, summary, text });
}

/** What the watch has seen where no client is proven to fail. An alarm says more. */
export function explainUnproven(state: AgentState, now: Instant): readonly Finding[] {
  const isCalm = isPeerSteady(state) && state.drains.draining.length + state.asides.length === 0;
  return judgeClients(state).flatMap((verdict) => {
    if (conditionOf(verdict.grade) !== "fine") return [];
    const { node, own, other } = withViews(state, verdict);
    const silent = isCalm ? listNeverAnswered(own, other).map(({ subject }) => subject.name) : [];
    const seen = listObservations(own).slice(0, DEGRADED_MAX);
    return [
      ...(silent.length > 0 ? [explainNeverAnswered(node, [...new Set(silent)])] : []),
      ...seen.map((one) => explainWaiting(node, one, now)),
    ];
  });
}

function explainWaiting(node: NodeName, { subject, sinceAt }: ProbeState, now: Instant): Finding {
  const [{ resource, name, port }, age] = [subject, renderAge(now - sinceAt)];
  const what = name === "*" ? `to ${resource}` : `for ${name}`;
  const text =
    port === 0
      ? `No request ${what} has finished for ${age}`
      : `Connections to port ${port} have got no answer for ${age}. They may be blocked on purpose`;
  const summary =
    port === 0 ? `requests ${what} wait` : `connections to port ${port} get no answer`;
  return findingOf("clients-wait", { node, resource, summary, text });
}

/** `40 s`, `3 min`. */
export function renderAge(ms: number): string {
  const seconds = Math.round(ms / 1000);
  return seconds < 120 ? `${seconds} s` : `${Math.round(seconds / 60)} min`;
}

function explainOutage(seen: Seen, fault: Fault, words: { began: string; problem: string }) {
  const { node, grade } = seen;
  const { probeState } = fault;
  const { resource } = probeState.subject;
  const { began, problem } = words;
  const about = { node, resource, severity: grade === "outage" ? "blocks" : "warns" } as const;
  const state = `Clients ${grade === "outage" ? "are not" : "may not be"} served`;
  if (problem !== "") {
    const summary = `${resource} cannot start on ${node}`;
    const text = `${state}: ${summary} ${began}: ${problem}`;
    return findingOf("clients-not-served", { ...about, summary, text });
  }
  const cause = describeFault(seen, fault);
  return findingOf(isPortClosed(probeState) ? "clients-shut-out" : "clients-not-served", {
    ...about,
    summary: blameBackends(seen, fault) ?? cause,
    text: `${state}: ${cause} ${began}`,
    lookAt: adviseOn(seen, [fault]),
  });
}

/** A cause in few words, which fit into the first line; null: the backends may be well. */
function blameBackends(seen: Seen, fault: Fault): string | null {
  const { subject, outcome } = fault.probeState;
  if (!isOfBoth(seen, fault) || listGroupsOf(seen, subject).length === 0) return null;
  if (outcome === "stalled" || (outcome === "noAnswer" && subject.kind !== "page")) {
    return "the backends do not answer";
  }
  return outcome === "refused" && subject.kind === "members"
    ? "the backends refuse connections"
    : null;
}

function explainPartial(seen: Seen, first: Fault): Finding {
  const { node, faults } = seen;
  const { resource, kind, port } = first.probeState.subject;
  const counted = faults.filter(({ probeState }) => probeState.subject.kind === "answers");
  const [part] = counted;
  const isSingle = counted.length === 1 || nameParts(counted).length === 0;
  // The counts of a whole server point to no backends, and some may have been off all along.
  const ofParts = counted.filter(({ probeState }) => !parseCountsDetail(probeState.detail));
  const isShared = ofParts.length === counted.length && ofParts.every((one) => isOfBoth(seen, one));
  const host = isShared ? BOTH : node;
  const summary =
    part === undefined || first.probeState.outcome === "lossy"
      ? describeFault(seen, first)
      : isSingle
        ? describeServiceCause(part.probeState, host)
        : `${joinSome(nameParts(counted), "parts")} fail on ${host}`;
  const [cause] = ofParts.flatMap((one) => listCauses(seen, one.probeState.subject));
  const isDown = counted.some(({ probeState }) => probeState.detail === "100");
  const isNamed = nameParts(counted).length > 0;
  const retired =
    isDown && isNamed
      ? `If that is intended, remove it from ${resource}'s configuration`
      : kind === "wayIn"
        ? `If that is intended, add ${port} to the property service-watch-skip`
        : "";
  const why = cause ? `: ${describeServiceCause(cause, host === BOTH ? "either host" : host)}` : "";
  return findingOf("clients-partly-served", {
    ...{ node, resource, severity: "warns", summary },
    text: inSentences(`Some clients are not served: ${summary}${why}`, retired),
    lookAt: adviseOn(seen, faults),
  });
}

function explainUnreached({ node, faults }: Seen, first: Fault): Finding {
  const ports = faults.map(({ probeState }) => String(probeState.subject.port));
  const named = ports.length === 1 ? `port ${ports[0]}` : `ports ${ports.join(", ")}`;
  return findingOf("port-never-reached", {
    ...{ node, resource: first.probeState.subject.resource, severity: "warns" },
    summary: `a firewall seems to block ${named} on ${node}`,
    text:
      `Clients try ${named} on ${node}, and none has ever got through. ` +
      `Open ${ports.length === 1 ? "it" : "them"} in the firewall of both hosts`,
    lookAt: "lbctl doctor",
  });
}

/** Dead backends also break their pages, and the requests for them. Only the first is reported. */
function explainDegraded(seen: Seen): readonly Finding[] {
  const { node, faults } = seen;
  // Where clients fail, nothing tells which of several faults is to blame.
  const isMet = faults.some(
    ({ probeState: { impact, subject } }) => impact === "some" || subject.kind === "answers",
  );
  const unmet = isMet ? "" : ". No failed client request was counted";
  const groupsOf = ({ probeState }: Fault) => listGroupsOf(seen, probeState.subject);
  const causes = faults.filter((fault, at) =>
    faults.slice(0, at).every((one) => groupsOf(one).every((is) => !groupsOf(fault).includes(is))),
  );
  return causes.slice(0, DEGRADED_MAX).map((fault) => {
    const summary = describeFault(seen, fault);
    const { resource } = fault.probeState.subject;
    const [text, lookAt] = [`Degraded: ${summary}${unmet}`, adviseOn(seen, [fault])];
    return findingOf("service-degraded", { node, resource, summary, text, lookAt });
  });
}

function describeFault(seen: Seen, fault: Fault): string {
  const { probeState } = fault;
  const host = probeState.subject.kind === "members" ? "either host" : BOTH;
  const isLoss = probeState.outcome === "lossy";
  return describeServiceCause(
    probeState,
    isOfBoth(seen, fault) ? (isLoss ? BOTH : host) : seen.node,
  );
}

/** A fault of backends that both hosts see is in neither host's routes or firewall. */
function adviseOn(seen: Seen, faults: readonly Fault[]): string {
  const [first] = faults;
  if (first === undefined) return "";
  const { subject, outcome } = first.probeState;
  const groups = new Set(faults.flatMap((one) => listGroupsOf(seen, one.probeState.subject)));
  const broken = [...groups].filter((one) => describeGroup(seen, one).state === "failing");
  const backends = (broken.length > 0 ? broken : [...groups])
    .slice(0, DEGRADED_MAX)
    .map(nameMembers);
  const isBehind = !["lossy", "noName", "expired"].includes(outcome) && backends.length > 0;
  const ofHost = lookAtServiceCause(first.probeState);
  if (!isOfBoth(seen, first)) {
    const more =
      isBehind && subject.kind === "answers" ? `, and the backends ${backends.join(", ")}` : "";
    return `on ${seen.node}: ${ofHost}${more}`;
  }
  if (isBehind && !isPortClosed(first.probeState)) return `the backends ${backends.join(", ")}`;
  return subject.kind === "members" && outcome !== "lossy" && outcome !== "noName"
    ? `the backends of ${subject.name}`
    : `on ${BOTH}: ${ofHost}`;
}

function nameMembers({ members, count }: WatchedGroup): string {
  return members.join(", ") + (count > members.length ? ` and ${count - members.length} more` : "");
}

/**
 * Only the host with the address has clients. For their failures, the probes are compared. That
 * host sends none that has failed on the standby and could eject backends.
 */
function isOfBoth(seen: Seen, { probeState: { subject }, isShared }: Fault): boolean {
  if (subject.kind !== "answers") return isShared;
  const { own, other } = seen;
  const isUntried = (key: string): boolean =>
    !own.probeStates.has(key) && own.clients?.pages?.[key] !== "works";
  return listProbesOf(seen, subject).some(
    (key) => isFailing(other, key) && (isFailing(own, key) || isUntried(key)),
  );
}

/** The probes of backends that explain the failures of a part. A spare group explains none. */
function listCauses(seen: Seen, subject: WatchTarget): readonly ProbeState[] {
  const groups = listGroupsOf(seen, subject);
  const named = groups.filter(({ pages }) => pages.length > 0);
  return (named.length > 0 ? named : groups).flatMap((group) => {
    const known = seen.own.probeStates.get(keyOfGroup(group));
    return known !== undefined && gradeOf(known) === 2 ? known : [];
  });
}

function listProbesOf(seen: Seen, subject: WatchTarget): readonly string[] {
  return listGroupsOf(seen, subject).flatMap((group) => [keyOfGroup(group), ...group.pages]);
}

/** The groups of backends behind a subject. */
function listGroupsOf({ groups }: Seen, subject: WatchTarget): readonly WatchedGroup[] {
  const { kind, resource, name } = subject;
  return groups.filter((group) => {
    if (group.resource !== resource) return false;
    if (kind === "page") return group.pages.includes(subjectKey(subject));
    if (kind === "members") return group.name === name;
    return kind === "answers" && (name === "" || group.parts.includes(name === "*" ? "" : name));
  });
}

function describeGroup({ own, serious }: Seen, group: WatchedGroup): BackendGroupStatus {
  const { resource, name, members, count, parts, pages } = group;
  const known = own.probeStates.get(keyOfGroup(group));
  const isMet = serious.some(
    ({ probeState: { subject } }) =>
      subject.resource === resource &&
      (subject.kind === "answers"
        ? parts.includes(subject.name)
        : pages.includes(subjectKey(subject))),
  );
  const isUp =
    known !== undefined || listAll(own).some(({ subject }) => pages.includes(subjectKey(subject)));
  const state =
    known?.outcome === "maintenance"
      ? "maintenance"
      : isMet || isFailing(own, keyOfGroup(group))
        ? "failing"
        : isUp
          ? "ok"
          : "unknown";
  return { resource, name, members, count, state };
}

function isFailing({ probeStates, clients }: View, key: string): boolean {
  const known = probeStates.get(key);
  // Requests that hang, or may eject backends, are too few for a confirmed result.
  return clients?.pages?.[key] === "fails" || (known !== undefined && gradeOf(known) === 2);
}

function keyOfGroup({ resource, name }: WatchedGroup): string {
  return subjectKey({ kind: "members", resource, name, port: 0 });
}

function nameParts(faults: readonly Fault[]): readonly string[] {
  return faults.flatMap(({ probeState: { subject } }) =>
    subject.kind === "answers" && subject.name !== "" && subject.name !== "*" ? subject.name : [],
  );
}

function joinSome(names: readonly string[], plural: string): string {
  return names.length > NAMED_MAX ? `${names.length} ${plural}` : names.join(" and ");
}

/** Both hosts have the same backends, so this one's list also serves for the other's clients. */
function withViews({ serviceWatch }: AgentState, verdict: ClientVerdict): Seen {
  const { here, there, clients } = serviceWatch;
  const [own, other] = verdict.isHere ? [here, there] : [there, here];
  return { ...verdict, own, other, groups: clients?.groups ?? [] };
}
