/** The first lines of `lbctl status`: does the service run, and what if its node fails now? */

import {
  describeAbsence,
  findLostOwner,
  type Rating,
  ratePair,
} from "../../../agent/core/inspection/index.ts";
import { describeCause } from "../../../agent/core/journal/index.ts";
import {
  type ClusterStatus,
  type Finding,
  type Interruption,
  isAboutClients,
  listServingNodes,
  listStartedNodes,
  type ReadinessStatus,
  type ResourceStatus,
} from "../../../agent/core/model/index.ts";
import { nameFirst, visibleLine } from "../../../base/index.ts";
import { listWords } from "../../list-words.ts";
import { renderDay, renderLasted, renderTime } from "../history/render-timeline.ts";
import { counted } from "../listing-parts.ts";
import { fitText, type ShownLine, type Tone } from "../shown-line.ts";
import { causesOf, startedAtMs } from "./status-sections.ts";

/** One less than a screen has: `lbctl mon` keeps a column for its marks. */
const COLUMNS_MAX = 79;
/** Two names of this length fit beside the longest two states. */
const NAME_MAX = 16;
/** The serving host and a failing part may take this much, beside a ready standby. */
const PART_COLUMNS_MAX = 55;
/** Most resources that are named; beyond that only their number is shown. */
const NAMED_MAX = 2;
/** Clocks of two nodes that use a time server differ by less than this. */
const CLOCK_ERROR_MS = 60_000;

const PARTLY = "clients-partly-served";

/** The verdict; its texts are whole sentences. */
export interface Verdict {
  /** The first line: the service, then the standby. It fits a screen of 80 columns. */
  readonly state: string;
  /** An interruption that goes on; "": none. */
  readonly ongoing: string;
  /** Otherwise the last one; "": none is known. */
  readonly past: string;
  readonly tone: Tone;
  readonly rating: Rating["level"];
}

/** One sentence of the first line. `detail` follows if there is room; the warnings have it too. */
interface Clause {
  readonly state: string;
  readonly detail?: string;
  /** A shorter detail, for a line that lacks the room. */
  readonly hint?: string;
  /** The whole sentence in fewer words, with its detail. */
  readonly brief?: string;
}

/** A status, with what every clause needs of it. */
interface Seen {
  readonly status: ClusterStatus;
  readonly rating: Rating;
  readonly findings: readonly Finding[];
  /** The resources that should run. */
  readonly wanted: readonly ResourceStatus[];
  /** The interruption that goes on; null: none. */
  readonly open: Interruption | null;
  /** True when names have to be short. */
  readonly isTight: boolean;
}

/** The first line, and one about the last interruption. */
export function renderVerdict(status: ClusterStatus): readonly ShownLine[] {
  const { state, ongoing, past, tone } = judgeStatus(status);
  const more = ongoing === "" ? { text: past } : { text: ongoing, tone };
  return [{ text: state, tone }, ...(more.text === "" ? [] : [more])];
}

export function judgeStatus(status: ClusterStatus): Verdict {
  const wanted = status.resources
    .filter((one) => !one.isDisabled && !one.isOrphan && !one.agent.startsWith("stonith:"))
    .map((one) => ({ ...one, nodes: listStartedNodes(one) }));
  const findings = causesOf(status);
  const { lastInterruption: last = null } = status;
  const isOver = last !== null && last.untilWallMs !== 0;
  const rating = ratePair(status);
  const isUnserved = rating.level === "not-served" || findings.some(isAboutClients);
  const isWatched = isUnserved && last?.cause?.code === "clientsUnserved";
  const isOpen = last !== null && !isOver && (isWatched || !hasComeBack(last, wanted));
  const seen = { status, rating, findings, wanted, open: isOpen ? last : null, isTight: false };
  return {
    state: fitLine(seen),
    ongoing: isOpen ? describeInterruption(last, status) : "",
    // It would be taken for the present one.
    past:
      isOver && !isUnserved && status.pending.length === 0
        ? describeInterruption(last, status)
        : "",
    tone: toneOf(seen),
    rating: rating.level,
  };
}

function toneOf(seen: Seen): Tone {
  const { level } = seen.rating;
  if (level === "not-served") return "bad";
  if (level === "disabled") return "warning";
  // Most clients are served while a part fails.
  const stakes = seen.findings.map(({ code, affects }) => (code === PARTLY ? "failover" : affects));
  const isBad =
    stakes.includes("service") || (describeExpired(seen) ?? describeLost(seen)) !== null;
  // A starting or disabled resource is not a finding, but clients may still miss it.
  const isMissed = seen.open !== null || seen.wanted.some(({ nodes }) => nodes.length === 0);
  return isBad ? "bad" : isMissed || stakes.includes("failover") ? "warning" : "good";
}

/** The fullest form that fits. The cause of what is wrong is the last detail to go. */
function fitLine(seen: Seen): string {
  const whole = (clause: Clause | null) => clause && `${clause.state}${clause.detail ?? ""}.`;
  const bare = (clause: Clause | null) => clause && `${clause.state}.`;
  const hinted = (clause: Clause | null) => clause && `${clause.state}${clause.hint ?? ""}.`;
  const [wide = [], tight = []] = [false, true].map((isTight) => {
    const trouble = describeTrouble({ ...seen, isTight });
    const service = trouble ?? describeServing({ ...seen, isTight });
    const standby = describeStandby({ ...seen, isTight });
    const causes =
      trouble === null
        ? [whole, hinted].map((form) => [bare(service), form(standby)])
        : [[whole(service), bare(standby)], ...(trouble.detail ? [[whole(service)]] : [])];
    const hints = [[hinted(service), hinted(standby)]];
    const isDown = seen.rating.level === "not-served";
    if (isDown) {
      const forms = [service.brief ?? [], service.hint ? `${hinted(service)}` : []].flat();
      const short = isTight ? forms.map((form) => [form]) : [];
      return [[whole(service), bare(standby)], [whole(service)], ...short, [bare(service)]];
    }
    return [[whole(service), whole(standby)], ...causes, ...hints, [bare(service), bare(standby)]];
  });
  // Short names come before a line without its cause.
  const forms = [
    ...wide.slice(0, -1),
    ...tight.slice(0, -1),
    ...wide.slice(-1),
    ...tight.slice(-1),
  ];
  const lines = forms.map((form) => visibleLine(form.filter((one) => one !== null).join(" ")));
  const fitted = lines.map((line) => fitText(line, COLUMNS_MAX));
  return fitted.find((line, at) => line === lines[at]) ?? fitted.at(-1) ?? "";
}

/** The worst thing that clients meet; null: they are served. */
function describeTrouble(seen: Seen): Clause | null {
  return (
    describeUnserved(seen) ??
    describeLost(seen) ??
    describeStopped(seen) ??
    describeExpired(seen) ??
    describeUnreached(seen) ??
    describeAiling(seen) ??
    describeMissed(seen)
  );
}

function describeUnreached({ findings }: Seen): Clause | null {
  const found = findings.find(({ code }) => code === "port-never-reached");
  if (found) return { state: "NO CLIENT GETS THROUGH", detail: `: ${found.summary}` };
  const silent = findings.find(({ code }) => code === "address-never-answered");
  return silent ? { state: "CLIENTS MAY NOT GET THROUGH", detail: `: ${silent.summary}` } : null;
}

/** An interruption that goes on although all that should run does: somebody has stopped a part. */
function describeMissed(seen: Seen): Clause | null {
  if (seen.open === null) return null;
  const { resources: ids } = seen.open;
  const off = seen.status.resources.filter(({ isDisabled }) => isDisabled).map(({ id }) => id);
  const state = ids.every((id) => off.includes(id))
    ? `${nameSome(seen, ids)} ${ids.length === 1 ? "is" : "are"} DISABLED`
    : `Clients are without ${nameSome(seen, ids)}`;
  const detail = seen.wanted.length === 0 ? "" : `. The rest runs on ${nameServing(seen)}`;
  return { state, detail };
}

/** Only the rating says that clients are not served. */
function describeUnserved(seen: Seen): Clause | null {
  const { level, basis, summary } = seen.rating;
  const state = "CLIENTS ARE NOT SERVED";
  if (level === "not-served") {
    const down = basis === "resources" ? (describeStopped(seen) ?? describeAiling(seen)) : null;
    if (down === null) return { state, detail: `: ${summary}` };
    const ids = seen.wanted.flatMap(({ id, nodes }) => (nodes.length === 0 ? id : []));
    const brief = ids.length === 1 && `${state}: ${nameSome(seen, ids)}${down.detail ?? ""}.`;
    return { ...down, state: `${state}: ${down.state}`, ...(brief && { brief }) };
  }
  const found = seen.findings.find(isAboutClients);
  if (found === undefined) return null;
  if (level === "disabled") return { state: "The service is DISABLED", detail: `: ${summary}` };
  return { state: "CLIENTS MAY NOT BE SERVED", detail: `: ${found.summary}` };
}

function describeExpired(seen: Seen): Clause | null {
  const serving = listRunning(seen);
  const found = seen.status.readiness.find(
    ({ node, findings }) =>
      serving.includes(node) && findings.some(({ code }) => code === "certificate-expired"),
  );
  if (found === undefined) return null;
  const detail = `: a certificate on ${nameOf(seen, found.node)} has expired`;
  return { state: "CLIENTS ARE REFUSED", detail };
}

/** A node that had the service, and cannot be taken to serve any more. */
function describeLost(seen: Seen): Clause | null {
  const owner = findLostOwner({ ...seen.status, findings: seen.findings });
  const lost = seen.status.nodes.find(({ name }) => name === owner);
  if (lost === undefined) return null;
  const detail = lost.state === "UNCLEAN" ? ": it has to be fenced first" : "";
  return { state: `${nameOf(seen, lost.name)} was serving and is LOST`, detail };
}

function describeStopped(seen: Seen): Clause | null {
  const { status, findings } = seen;
  const stopped = seen.wanted.filter(({ nodes }) => nodes.length === 0);
  const [first] = stopped;
  if (first === undefined) return null;
  const names = nameSome(
    seen,
    stopped.map(({ id }) => id),
  );
  const is = stopped.length === 1 ? "is" : "are";
  const [cause] = WHY_NOTHING_RUNS.flatMap((why) => findings.filter(({ code }) => code === why));
  // This comes before pending actions: they wait too, and the peer may run the resource.
  const unheard = status.nodes.find(({ name, state }) =>
    cause?.code === "waits-for-peer"
      ? name !== status.localNode
      : state === "held" || state === "UNCLEAN",
  );
  if (unheard !== undefined) {
    const what = unheard.state === "UNCLEAN" ? "to fence" : "for";
    return {
      state: `${names} ${is} NOT RUNNING on ${nameOf(seen, status.localNode)}`,
      detail: `: waiting ${what} ${nameOf(seen, unheard.name)}`,
    };
  }
  const [work] = status.pending;
  if (work !== undefined && cause?.code !== "witness-withholds")
    return { state: `${names} ${is} not running yet`, detail: `: ${work}` };
  const why = cause?.summary ?? (first.why || first.reason);
  const isForbidden =
    status.readiness.length > 0 &&
    status.readiness.every(({ findings }) =>
      findings.some(({ code, resource }) => code === "forbidden" && resource === first.id),
    );
  const hint = STOP_HINTS[cause?.code ?? (isForbidden ? "forbidden" : "")] ?? "";
  return { state: `${names} ${is} STOPPED`, detail: why === "" ? "" : `: ${why}`, hint };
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

const STOP_HINTS: Readonly<Record<string, string>> = {
  forbidden: ": not allowed on either host",
  "witness-withholds": ": the witness forbids a start",
  "no-fence-device": ": there is no fence device",
};

/** States of a host, by the code of their finding. */
const HOST_AILMENTS: Readonly<Record<string, string>> = {
  "host-resets": "is being RESET by its watchdog",
  "own-link-down": "is CUT OFF from clients: its link is down",
  "own-network-silent": "may be CUT OFF: nobody answers it",
};

/** States of a resource that runs, by the code of their finding. */
const AILMENTS: Readonly<Record<string, string>> = {
  "failed-resource": "has FAILED",
  "blocked-resource": "is BLOCKED",
  "degraded-resource": "is DEGRADED",
  "slow-server": "is SLOW to answer",
};

/** Everything runs, and a finding says that the service suffers all the same. */
function describeAiling(seen: Seen): Clause | null {
  const found = seen.findings.find(
    ({ affects, code }) =>
      affects === "service" && !["stopped-resource", "peer-away", PARTLY].includes(code),
  );
  if (found === undefined || seen.wanted.length === 0) return null;
  const { code, resource, node, summary } = found;
  const ofHost = node === "" ? undefined : HOST_AILMENTS[code];
  if (ofHost !== undefined) return { state: `${nameOf(seen, node)} ${ofHost}` };
  const ailment = AILMENTS[code];
  if (ailment === undefined || resource === "")
    return { state: "The service is IN DANGER", detail: `: ${summary}` };
  const where = node === "" ? "" : ` on ${nameOf(seen, node)}`;
  return { state: `${nameOf(seen, resource)} ${ailment}`, detail: where };
}

function describeServing(seen: Seen): Clause {
  const { status, wanted } = seen;
  const off = status.resources.filter(({ isDisabled }) => isDisabled).map(({ id }) => id);
  if (wanted.length === 0) {
    return {
      state: off.length > 0 ? "Every resource is disabled" : "Nothing is configured to run",
    };
  }
  const state = `Serving on ${nameServing(seen)}`;
  const part = seen.findings.find(({ code }) => code === PARTLY);
  if (part !== undefined) {
    // Both hosts stay in the line, even if the name of the part does not fit.
    const isLong = seen.isTight && `${state}${part.summary}`.length > PART_COLUMNS_MAX;
    const [name] = status.clients?.parts ?? [];
    const short = name === undefined ? "some clients fail" : `${fitText(name, NAME_MAX + 8)} fails`;
    return { state: `${state}, but ${isLong ? short : part.summary}` };
  }
  const closed = status.readiness
    .flatMap(({ findings }) => findings)
    .find(
      ({ code, node, resource }) =>
        code === "port-missing" &&
        wanted.some(({ id, nodes }) => id === resource && nodes.includes(node)),
    );
  if (closed !== undefined) return { state: `${state}, but ${closed.summary}` };
  if (off.length > 0) return { state, detail: `, with ${nameSome(seen, off)} disabled` };
  const [addresses = [], others = []] = [true, false].map((isAddress) =>
    listSingles(seen)
      .filter(({ address }) => Boolean(address) === isAddress)
      .map(({ id, nodes }) => startedAtMs(status, id, nodes)),
  );
  if (isShared(seen)) return { state: `Serving on ${nameWithAddresses(seen)}` };
  // An address that was added later has not interrupted the service.
  const starts = [...others, ...(addresses.length > 0 ? [Math.min(...addresses)] : [])];
  // A node whose clock is ahead reports a start in the future.
  const isUnknown = starts.some((at) => at === 0 || at > status.nowWallMs + CLOCK_ERROR_MS);
  return { state, detail: isUnknown ? "" : ` since ${renderMoment(Math.max(...starts), status)}` };
}

/** The resources that say where the service is: a clone runs on the standby, too. */
function listSingles({ wanted }: Seen): readonly ResourceStatus[] {
  const singles = wanted.filter(({ clone, isUnique }) => clone === "" || isUnique);
  return singles.length > 0 ? singles : wanted;
}

function listRunning(seen: Seen): readonly string[] {
  return [...new Set(listSingles(seen).flatMap(({ nodes }) => nodes))].sort();
}

/** In a cluster without an address, the nodes that run the resources. */
function listServing(seen: Seen): readonly string[] {
  const serving = listServingNodes({ resources: seen.wanted, findings: seen.findings });
  return serving.length > 0 ? serving : listRunning(seen);
}

function nameServing(seen: Seen): string {
  return listWords(listServing(seen).map((node) => nameOf(seen, node)));
}

/** True when each node serves an address of its own, so that neither is the standby. */
function isShared({ wanted, findings }: Seen): boolean {
  return listServingNodes({ resources: wanted, findings }).length > 1;
}

/** `ip1 (192.0.2.10) and ip2 (2 addresses)`. */
function nameWithAddresses(seen: Seen): string {
  if (seen.isTight) return nameServing(seen);
  const named = listServing(seen).map((node) => {
    const own = seen.wanted.filter(({ address, nodes }) => address && nodes.includes(node));
    const [{ id = "", address = "" } = {}] = own;
    const one = address.length > NAME_MAX ? id : address;
    return `${node} (${own.length === 1 ? one : `${own.length} addresses`})`;
  });
  return listWords(named);
}

/** The node that would have to take over; of two, the one that could not. Null: there is none. */
function describeStandby(seen: Seen): Clause | null {
  const standbys = seen.status.readiness.filter(
    ({ state, node }) => state !== "active" && listServing(seen).some((one) => one !== node),
  );
  const worst = standbys.find(({ state }) => state !== "ready") ?? standbys[0];
  if (worst === undefined) return null;
  if (seen.findings.some(({ code, node }) => code in HOST_AILMENTS && node === worst.node)) {
    return { state: "NO FAILOVER" };
  }
  const name = nameOf(seen, worst.node);
  const own = seen.status.nodes.find((one) => one.name === worst.node);
  if (own?.state === "held")
    return { state: `${name} is unreachable`, detail: ", and may be running" };
  const absence = own === undefined ? null : describeAbsence(own);
  if (own === undefined || absence === null) return describeReadiness(seen, worst);
  const { isOnline, sinceWallMs = 0 } = own;
  const where = isOnline ? absence : "offline";
  const since = `has been ${where} since ${renderMoment(sinceWallMs, seen.status)}`;
  return { state: "NO FAILOVER", detail: `: ${name} ${sinceWallMs === 0 ? `is ${where}` : since}` };
}

function describeReadiness(seen: Seen, { node, state, reason, findings }: ReadinessStatus): Clause {
  const name = nameOf(seen, node);
  const blocker = findings.find(({ severity }) => severity === "blocks");
  const why = reason || (blocker === undefined ? "" : `${blocker.resource}: ${blocker.summary}`);
  const detail = why === "" ? "" : `: ${why}`;
  const hint = blocker === undefined ? "" : hintAt(seen, blocker);
  if (state === "notReady") return { state: `${name} is NOT READY`, detail, hint };
  if (describeLost(seen) !== null) return { state: `${name} has not taken over` };
  if (state !== "ready") return { state: `${name} may not be ready`, detail };
  const dangers = seen.findings.filter(({ affects }) => affects === "failover");
  if (dangers.some(({ code }) => code === "peer-away")) {
    return { state: `${name} has lost contact`, detail: ` with ${nameServing(seen)}` };
  }
  const slow = dangers.find((one) => one.code === "slow-start" && one.node === node);
  if (slow !== undefined)
    return { state: `${name} is still starting`, detail: ` ${slow.resource}` };
  const missing = dangers.find(({ code }) => code === "data-missing");
  if (missing !== undefined) return describeMissingData(seen, node, missing);
  if (isShared(seen)) {
    const warnings = dangers.length === 0 ? "" : `, with ${counted(dangers.length, "warning")}`;
    return { state: `Both are ready${warnings}` };
  }
  return { state: `${name} is ready${describeWarnings(seen, node, dangers)}` };
}

/** A standby without the data is still ready. After a move, the serving host is the one without. */
function describeMissingData(seen: Seen, standby: string, { node, paths = [] }: Finding): Clause {
  const ofOther = seen.isTight ? "data is missing" : `${node} lacks data`;
  const lack = node === standby ? "lacks data" : ofOther;
  return {
    state: `${nameOf(seen, standby)} is ready, but ${lack}`,
    detail: `: ${nameFirst(paths, 1)}`,
  };
}

/** Counts the warnings about the serving host apart from those that concern the standby. */
function describeWarnings(seen: Seen, standby: string, dangers: readonly Finding[]): string {
  const others = dangers.filter(({ node }) => node !== "" && node !== standby);
  const ownCount = dangers.length - others.length;
  const own = ownCount === 0 ? "" : `, with ${counted(ownCount, "warning")}`;
  const [other] = others;
  if (other === undefined) return own;
  if (seen.isTight) return `; ${counted(dangers.length, "warning")} in all`;
  return `${own}; ${other.node} has ${counted(others.length, "warning")}`;
}

/** What keeps a standby from being ready, in few words. */
function hintAt(seen: Seen, { code, resource }: Finding): string {
  const name = nameOf(seen, resource);
  const hints: Readonly<Record<string, string>> = {
    forbidden: `${name} may not run there`,
    "unmanaged-resource": `${name} is not managed`,
    "blocked-resource": `${name} is blocked`,
    "port-closed": "a port is closed",
    "revision-missing": `it lacks a revision of ${name}`,
    "standby-cannot-serve": `${name} would not serve clients`,
    "port-missing": "it lacks a port that clients use",
    "backend-on-peer": "its backend is on the other host",
    "witness-silent": "the witness does not answer",
    "witness-withholds": "the witness would not allow it",
    "watchdog-trouble": "a watchdog does not work",
  };
  return `: ${hints[code] ?? `${name} fails its check`}`;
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

/** With times of day, not ages: they stay true on a page that is not redrawn. */
function describeInterruption(interruption: Interruption, status: ClusterStatus): string {
  const { fromWallMs, untilWallMs, unsureMs, resources, cause } = interruption;
  const words = describeCause(interruption, status.nowWallMs);
  const why = words === null ? "." : `: ${words}.`;
  const at = renderMoment(fromWallMs, status);
  if (untilWallMs === 0) {
    const what = cause?.code === "clientsUnserved" ? "service" : listWords(resources);
    return `Clients have been without ${what} since ${at}${why}`;
  }
  const duration = renderLasted({ ms: untilWallMs - fromWallMs, unsureMs }, cause);
  return `Last interruption: ${at}, for ${duration}${why}`;
}

/** `07:15`, with the date unless it is today. */
function renderMoment(wallMs: number, { nowWallMs }: ClusterStatus): string {
  const at = new Date(wallMs);
  const isToday = renderDay(at) === renderDay(new Date(nowWallMs));
  return `${isToday ? "" : `${renderDay(at).slice("Thu ".length)} `}${renderTime(at).slice(0, 5)}`;
}

function nameSome(seen: Seen, ids: readonly string[]): string {
  const isMany = ids.length > (seen.isTight ? 1 : NAMED_MAX);
  return isMany ? `${ids.length} resources` : listWords(ids.map((id) => nameOf(seen, id)));
}

/** A long name loses its domain, then its middle: two names differ at one of their ends. */
function nameOf({ isTight }: Seen, name: string): string {
  if (!isTight || name.length <= NAME_MAX) return name;
  const [host = name] = name.split(".");
  return host.length <= NAME_MAX ? host : `${host.slice(0, 9)}…${host.slice(10 - NAME_MAX)}`;
}
