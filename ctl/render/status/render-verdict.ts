/** The first lines of `lbctl status`: does the service run, and what if its node fails now? */

import { describeAbsence } from "../../../agent/core/inspection/index.ts";
import { causeOf, deedOf, renderSeconds, wordsOf } from "../../../agent/core/journal/index.ts";
import {
  type ClusterStatus,
  type Interruption,
  isAboutClients,
  type ResourceStatus,
} from "../../../agent/core/model/index.ts";
import { groupBy } from "../../../base/index.ts";
import { listWords } from "../../list-words.ts";
import { renderDay, renderLasted, renderTime } from "../history/render-timeline.ts";
import type { ShownLine, Tone } from "../shown-line.ts";
import { findingsOf, startedAtMs } from "./status-sections.ts";

/** Most resources that are named; beyond that only their number is shown. */
const NAMED_MAX = 3;
const DAY_MS = 86_400_000;
/** Clocks of two nodes that use a time server differ by less than this. */
const CLOCK_ERROR_MS = 60_000;

/** One sentence; what is wrong comes first. */
export function renderVerdict(status: ClusterStatus): ShownLine {
  const { state, past, tone } = judgeStatus(status);
  return { text: `${state}${past}`, tone };
}

/** The verdict in parts. `past` tells of an interruption that is over, whose age changes. */
export function judgeStatus(status: ClusterStatus) {
  const wanted = status.resources
    .filter(
      ({ isDisabled, isOrphan, agent }) =>
        !isDisabled && !isOrphan && !agent.startsWith("stonith:"),
    )
    .map(withoutStarting);
  const stakes = findingsOf(status).map(({ affects }) => affects);
  // A starting or disabled resource is not a finding, but clients may still miss it.
  const interruption = status.lastInterruption ?? null;
  const isBack = interruption !== null && hasComeBack(interruption, wanted);
  const isOpen = interruption?.untilWallMs === 0 && !isBack;
  const isMissed = isOpen || wanted.some(({ nodes }) => nodes.length === 0);
  const isAmiss = stakes.includes("failover") || isMissed;
  const isUnclean = status.nodes.some(
    ({ name, state }) => state === "UNCLEAN" && wanted.some(({ nodes }) => nodes.includes(name)),
  );
  const isBad = stakes.includes("service") || isUnclean;
  const tone: Tone = isBad ? "bad" : isAmiss ? "warning" : "good";
  const unserved = describeUnserved(status);
  const parts = [
    ...unserved,
    ...describeStopped(status, wanted),
    ...describeRunning(status, wanted),
    ...(wanted.length === 0 ? ["Nothing is configured to run"] : describeStandby(status)),
  ];
  const last = (isBack || unserved.length > 0 ? [] : describeInterruption(status))
    .map((clause) => `; ${clause}`)
    .join("");
  return { state: parts.join("; ") + (isOpen ? last : ""), past: isOpen ? "" : last, tone };
}

/** The verdict of the service watch. A time of day stays true on a page that is not redrawn. */
function describeUnserved(status: ClusterStatus): readonly string[] {
  const { lastInterruption: last, nowWallMs } = status;
  const isOpen = last?.untilWallMs === 0 && last.cause?.code === "clientsUnserved";
  return findingsOf(status)
    .filter(isAboutClients)
    .map(({ summary, text }) => {
      const words = isOpen
        ? `${summary} (since ${renderMoment(last.fromWallMs, nowWallMs)})`
        : text;
      return `${words.slice(0, 1).toUpperCase()}${words.slice(1)}`;
    });
}

/** A start may take a minute and then fail: until it completes, clients are not served. */
function withoutStarting(resource: ResourceStatus): ResourceStatus {
  const starting = resource.places.filter(({ role }) => role === "Starting");
  const nodes = resource.nodes.filter((node) => starting.every((place) => place.node !== node));
  return { ...resource, nodes };
}

function describeStopped(
  status: ClusterStatus,
  wanted: readonly ResourceStatus[],
): readonly string[] {
  const stopped = wanted.filter(({ nodes }) => nodes.length === 0);
  const [first] = stopped;
  if (first === undefined) return [];
  const names = nameAll(stopped, wanted);
  const unknown = status.nodes.filter(({ state }) => state === "held" || state === "UNCLEAN");
  const [lost] = unknown;
  if (lost !== undefined) {
    return [`${status.localNode} does not run ${names}, and whether ${lost.name} does is unknown`];
  }
  const findings = findingsOf(status);
  const [cause] = WHY_NOTHING_RUNS.flatMap((why) => findings.filter(({ code }) => code === why));
  const [work] = status.pending;
  // This cause comes before pending actions: they wait too, and the peer may run the resource.
  if (cause?.code === "waits-for-peer") {
    return [`${status.localNode} does not run ${names}: ${cause.text}`];
  }
  if (work !== undefined) return [`No node runs ${names} yet: ${work}`];
  const reason = first.why || first.reason;
  return [`No node runs ${names}: ${cause?.text ?? (reason || "reason unknown")}`];
}

/** Findings that explain better than a resource's own reason why it is stopped; the best first. */
const WHY_NOTHING_RUNS: readonly string[] = [
  "waits-for-peer",
  "witness-withholds",
  "no-quorum",
  "both-standby",
  "switched-on",
  "no-fence-device",
];

function describeRunning(
  status: ClusterStatus,
  wanted: readonly ResourceStatus[],
): readonly string[] {
  const lost = listLost(status);
  const active = wanted
    .filter(({ nodes }) => nodes.length > 0)
    .map((one) => {
      const nodes = one.nodes.filter((node) => !lost.has(node));
      return nodes.length === 0 ? one : { ...one, nodes };
    });
  const places = groupBy(active, ({ nodes }) => nodes.join(" and "));
  const trouble = findingsOf(status).find(
    (one) =>
      one.affects === "service" &&
      !["stopped-resource", "peer-away"].includes(one.code) &&
      !isAboutClients(one),
  );
  const clauses = [...places].map(([place, ones]) => {
    if (lost.has(place)) {
      const were = `${nameAll(ones, wanted)} ${ones.length === 1 ? "was" : "were"}`;
      return `${were} on ${place}, which is lost and ${lost.get(place)}`;
    }
    const verb = ones.length === 1 ? "runs" : "run";
    return `${nameAll(ones, wanted)} ${verb} on ${place}${renderSince(status, ones)}`;
  });
  const isServed = active.length === wanted.length;
  // With nothing configured, there is no clause for "but" to follow.
  const hasBut = trouble !== undefined && isServed && clauses.length > 0;
  return hasBut ? [...clauses, `but ${trouble.text}`] : clauses;
}

/** The nodes that cannot be taken to serve any more, each with words that follow "is lost and". */
function listLost(status: ClusterStatus): ReadonlyMap<string, string> {
  const silent = findingsOf(status)
    .filter(({ code, affects }) => code === "peer-away" && affects === "service")
    .map(({ node }) => [node, "does not answer"] as const);
  const unclean = status.nodes
    .filter(({ state }) => state === "UNCLEAN")
    .map(({ name }) => [name, "has to be fenced first"] as const);
  return new Map([...silent, ...unclean]);
}

/** The time of the latest start among the resources; "" when the history lacks one of them. */
function renderSince(status: ClusterStatus, ones: readonly ResourceStatus[]) {
  const starts = ones.map(({ id, nodes }) => startedAtMs(status, id, nodes));
  // A node whose clock is ahead reports a start in the future.
  const isUnknown = starts.some((at) => at === 0 || at > status.nowWallMs + CLOCK_ERROR_MS);
  return isUnknown ? "" : ` since ${renderMoment(Math.max(...starts), status.nowWallMs)}`;
}

/** `07:15`, with the day unless it is today. */
function renderMoment(wallMs: number, nowWallMs: number): string {
  const at = new Date(wallMs);
  const isToday = renderDay(at) === renderDay(new Date(nowWallMs));
  return `${isToday ? "" : `${renderDay(at)} `}${renderTime(at).slice(0, 5)}`;
}

/** The nodes that would have to take over, and whether they could. */
function describeStandby(status: ClusterStatus): readonly string[] {
  const findings = findingsOf(status);
  const [danger] = findings.filter(({ affects }) => affects === "failover");
  const isApart = danger?.code === "peer-away";
  const apart = findings.find(({ code }) => ["no-agreement", "other-files"].includes(code));
  const standbys = status.readiness
    .filter(({ state }) => state !== "active")
    .filter(({ node }) => status.resources.some(({ nodes }) => nodes.some((one) => one !== node)));
  // A node that is not ready has a clause of its own.
  const more = standbys.some(({ state }) => state === "notReady") ? undefined : danger?.summary;
  const but = isApart ? "the nodes have lost each other" : more;
  return standbys.map(({ node, state, reason, ...checked }) => {
    const [blocker] = checked.findings.filter(({ severity }) => severity === "blocks");
    const found = blocker === undefined ? "" : `${blocker.resource}: ${blocker.summary}`;
    const own = status.nodes.find(({ name }) => name === node);
    if (own?.state === "held") return `${node} is not heard, and may be running`;
    const absence = own === undefined ? null : describeAbsence(own);
    const why = apart?.summary ?? (absence === null ? reason || found : `it is ${absence}`);
    if (state === "notReady" || apart !== undefined) return `${node} could NOT take over: ${why}`;
    if (listLost(status).size > 0) return `${node} has not taken over`;
    return state === "ready"
      ? `${node} is ready to take over${but === undefined ? "" : `, but ${but}`}`
      : `whether ${node} could take over is not known: ${why}`;
  });
}

/**
 * True when an interruption is reported as open although its resources run again. The agent updates
 * interruptions when it has time, so the end is known a moment later.
 */
function hasComeBack(
  { untilWallMs, resources }: Interruption,
  wanted: readonly ResourceStatus[],
): boolean {
  const running = wanted.filter(({ nodes, isFailed }) => nodes.length > 0 && !isFailed);
  const isRunning = (id: string): boolean =>
    running.some((one) => [one.id, one.group, one.clone].includes(id));
  return untilWallMs === 0 && resources.every(isRunning);
}

function describeInterruption({ lastInterruption, nowWallMs }: ClusterStatus): readonly string[] {
  if (lastInterruption === null || lastInterruption === undefined) return [];
  const { fromWallMs, untilWallMs, unsureMs, resources, cause } = lastInterruption;
  const why = renderCause(lastInterruption);
  if (untilWallMs === 0) {
    // A time of day, not an age: it stays true on a page that is not redrawn.
    const since = renderMoment(fromWallMs, nowWallMs);
    return [`clients have been without ${resources.join(" and ")} since ${since}${why}`];
  }
  const ago = renderAgo(Math.max(0, nowWallMs - untilWallMs));
  const duration = renderLasted({ ms: untilWallMs - fromWallMs, unsureMs }, cause);
  return [`last interruption ${ago} ago, for ${duration}${why}`];
}

function renderCause({ cause }: Interruption): string {
  if (cause?.fields["command"] !== undefined) return `: ${deedOf(cause.fields)}`;
  if (cause === null) return "";
  if (cause.code === "clientsUnserved") return `: ${causeOf(cause.fields)}`;
  const { silentForMs: _, ...fields } = cause.fields;
  const words = wordsOf({ ...cause, fields });
  if (words === null) return "";
  // These two events name their node themselves. All others are about the node that reports them.
  const where = ["ringChanged", "drillBegun"].includes(cause.code) ? "" : `on ${cause.node} `;
  return `: ${where}${words}`;
}

function renderAgo(ms: number): string {
  const days = Math.round(ms / DAY_MS);
  if (ms < 10_000) return `${Math.round(ms / 1000)} s`;
  return ms < 2 * DAY_MS ? renderSeconds(ms) : `${days} days`;
}

function nameAll(some: readonly ResourceStatus[], all: readonly ResourceStatus[]): string {
  if (some.length > NAMED_MAX) {
    return some.length === all.length ? `all ${all.length} resources` : `${some.length} resources`;
  }
  return listWords(some.map(({ id }) => id));
}
