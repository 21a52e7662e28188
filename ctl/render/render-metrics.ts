/** The metrics of a cluster, in the text format of Prometheus. */
import { RATING_LEVELS, ratePair } from "../../agent/core/inspection/index.ts";
import { isPlanned } from "../../agent/core/journal/index.ts";
import {
  CLIENT_CONDITIONS,
  type ClusterStatus,
  FINDING_CODES,
  type HeartbeatCounters,
  type PeriodTotals,
  type ReadinessStatus,
} from "../../agent/core/model/index.ts";
import type { BackendList } from "./render-backends.ts";
import { startedAtMs } from "./status/status-sections.ts";

// The text form of metrics that Prometheus reads (exposition format 0.0.4).

type Sample = readonly [labels: Readonly<Record<string, string>>, value: number];

/** One metric: its name with its unit at the end, and what it means. */
interface Metric<Facts> {
  readonly name: string;
  readonly type: "gauge" | "counter";
  readonly help: string;
  /** Returns no samples when the value is unknown. */
  readonly read: (facts: Facts) => readonly Sample[];
}

/** The text for Prometheus; a metric without a value is left out. */
export function renderMetrics<Facts>(metrics: readonly Metric<Facts>[], facts: Facts): string {
  const lines = metrics.flatMap(({ name, type, help, read }) => {
    const samples = read(facts).map(([labels, value]) => `${name}${renderLabels(labels)} ${value}`);
    if (samples.length === 0) return [];
    return [`# HELP ${name} ${help}`, `# TYPE ${name} ${type}`, ...samples];
  });
  return `${lines.join("\n")}\n`;
}

function renderLabels(labels: Sample[0]): string {
  const pairs = Object.entries(labels).map(([name, value]) => `${name}="${escapeLabel(value)}"`);
  return pairs.length === 0 ? "" : `{${pairs.join(",")}}`;
}

function escapeLabel(value: string): string {
  return value.replaceAll("\\", "\\\\").replaceAll('"', '\\"').replaceAll("\n", "\\n");
}

// The metrics of a cluster. Names and units follow the conventions of Prometheus.

export interface ClusterFacts {
  readonly status: ClusterStatus;
  /** The certificates that this node uses, with their expiry in wall-clock milliseconds. */
  readonly certificates: readonly {
    readonly file: string;
    readonly endsAtMs: number;
    readonly lifetimeMs: number;
  }[];
  /** Absent while the status knows of no backend that is down. */
  readonly backends?: BackendList;
  /** The sums of the whole record; absent: the agent has not told them in time. */
  readonly totals?: PeriodTotals;
}

/** Null: the agent of this host does not answer. */
type Facts = ClusterFacts | null;

/** Counters of the status that are about something other than refused packets. */
const OTHER_COUNTERS: ReadonlySet<string> = new Set<keyof HeartbeatCounters | "eventsDropped">([
  "sent",
  "accepted",
  "tokensLost",
  "roundTripMs",
  "delayMs",
  "pauses",
  "leaseMarginMs",
  "eventsDropped",
]);

const LEVELS = ["served", "degraded", "failing", "unknown", "maintenance"] as const;
const GROUP_STATES = ["ok", "failing", "maintenance", "unknown"] as const;
const ANSWERS = ["good", "bad"] as const;

/** All metrics, in the order in which they are printed. */
export const CLUSTER_METRICS: readonly Metric<Facts>[] = [
  {
    name: "lb_cluster_up",
    type: "gauge",
    help: "1: lb-agent on this host answers. 0: it does not, and nothing else is known.",
    read: (facts) => [[{}, Number(facts !== null)]],
  },
  gauge(
    "clients_unserved",
    "1: clients are not served, and no operator has disabled the service.",
    (status) => [[{}, Number(ratePair(status).level === "not-served")]],
  ),
  gauge(
    "rating",
    "1 for the rating of the pair: protected, at-risk, not-served, unknown or disabled.",
    (status) => {
      const rating = ratePair(status);
      return RATING_LEVELS.map((level) => [{ level }, Number(level === rating.level)]);
    },
  ),
  gauge(
    "clients",
    "1 for what real clients get: served, degraded, failing, unknown or maintenance.",
    ({ clients }) =>
      clients ? LEVELS.map((level) => [{ level }, +(level === clients.level)]) : [],
  ),
  gauge(
    "clients_condition",
    "1 for how many real clients fail: outage (most), partial (a large share), unreached " +
      "(none has ever got through) or fine.",
    ({ clients }) =>
      clients?.condition
        ? CLIENT_CONDITIONS.map((condition) => [{ condition }, +(condition === clients.condition)])
        : [],
  ),
  gauge(
    "backend_group",
    "1 for the state of a group of backends: ok, failing, maintenance or unknown.",
    ({ clients }) =>
      (clients?.backends ?? []).flatMap(({ resource, name: group, state: own }) =>
        GROUP_STATES.map((state): Sample => [{ resource, group, state }, +(state === own)]),
      ),
  ),
  gauge(
    "backend_down",
    "1: the backend is enabled, and is down for this node. Other backends have no value.",
    (_status, { backends }) =>
      (backends?.backends ?? []).flatMap(({ resource, group, name: backend, hosts }) =>
        hosts
          .filter(({ state, health }) => state === "enabled" && health === "down")
          .map(({ node }): Sample => [{ resource, group, backend, node }, 1]),
      ),
  ),
  gauge(
    "client_answers",
    "Answers to real clients in the last minute, as the servers record them: good or bad.",
    ({ clients }) => (clients ? ANSWERS.map((result) => [{ result }, clients[result]]) : []),
  ),
  gauge("info", "Always 1. Name of the cluster, and this node with its release.", (status) => [
    [{ name: status.clusterName, node: status.localNode, release: status.release }, 1],
  ]),
  gauge("quorate", "1: this node has quorum, and may start resources.", ({ quorum }) => [
    [{}, Number(quorum.isQuorate)],
  ]),
  gauge("node_online", "1: the node is a member of the cluster.", ({ nodes }) =>
    nodes.map(({ name, isOnline }) => [{ node: name }, Number(isOnline)]),
  ),
  gauge(
    "node_ready",
    "1: the node could start everything that it may have to take over or start again. " +
      "0: it could not, or that is not known.",
    ({ readiness }) => readiness.map((one) => [{ node: one.node }, Number(isReady(one))]),
  ),
  gauge("resource_active", "1: the resource is active on the node.", ({ nodes, resources }) =>
    resources.flatMap((resource) =>
      nodes.map(
        ({ name }): Sample => [
          { resource: resource.id, node: name },
          Number(resource.nodes.includes(name)),
        ],
      ),
    ),
  ),
  gauge(
    "resource_started_timestamp_seconds",
    "Time at which the resource was started where it is active: after a failover, that of the " +
      "failover.",
    listStarts,
  ),
  gauge(
    "resource_failcount",
    "Failures of the resource on the node that have not been cleaned up; 1000000: it may not " +
      "run there.",
    ({ failcounts }) => failcounts.map(({ resource, node, count }) => [{ resource, node }, count]),
  ),
  gauge("findings", "Number of findings, by the codes in docs/reference/codes.md.", countFindings),
  gauge(
    "last_interruption_timestamp_seconds",
    "Start time of the last service interruption.",
    ({ lastInterruption: last }) => (last ? [[{}, last.fromWallMs / 1000]] : []),
  ),
  gauge(
    "last_interruption_duration_seconds",
    "Duration of the last service interruption; it grows until service is restored.",
    ({ lastInterruption: last, nowWallMs }) =>
      last ? [[{}, ((last.untilWallMs || nowWallMs) - last.fromWallMs) / 1000]] : [],
  ),
  gauge(
    "last_interruption_unsure_seconds",
    "Part of that duration in which clients may have been served.",
    ({ lastInterruption: last }) => (last ? [[{}, last.unsureMs / 1000]] : []),
  ),
  gauge(
    "last_interruption_planned",
    "1: the last interruption was requested, as in a drill.",
    ({ lastInterruption: last }) => (last ? [[{}, Number(isPlanned(last))]] : []),
  ),
  total("outages_total", "Outages on record.", "outageCount"),
  total("outage_seconds_total", "Their length, as an upper bound.", "outageMs", 1000),
  total("served_seconds_total", "Recorded time in which clients were served.", "servedMs", 1000),
  total(
    "without_standby_seconds_total",
    "Recorded time in which no standby was ready to take over.",
    "withoutStandbyMs",
    1000,
  ),
  total("failed_requests_total", "Errors that clients got during outages.", "failedRequests"),
  total(
    "reset_connections_total",
    "Connections of clients that a takeover or the end of a drain has reset.",
    "resetConnections",
  ),
  gauge(
    "ring_sequence",
    "Number of the ring. It grows whenever a node leaves, is lost or joins.",
    ({ ring }) => (ring === "" ? [] : [[{}, Number(ring.slice(ring.lastIndexOf(".") + 1))]]),
  ),
  gauge("link_up", "1: heartbeats pass on this link between the nodes.", ({ links }) =>
    links.map(({ link, isUp }) => [{ link: String(link) }, Number(isUp)]),
  ),
  counter("tokens_sent_total", "Heartbeats that this node has sent.", ({ counters }) =>
    measured(counters, "sent"),
  ),
  counter(
    "tokens_lost_total",
    "Heartbeats from the other node that have not arrived here.",
    ({ counters }) => measured(counters, "tokensLost"),
  ),
  gauge(
    "token_round_trip_seconds",
    "Longest heartbeat round trip in the last minute or two.",
    ({ counters }) => measured(counters, "roundTripMs", 1000),
  ),
  gauge(
    "heartbeat_delay_seconds",
    "Longest scheduling delay of lb-heartbeat in the last minute or two.",
    ({ counters }) => measured(counters, "delayMs", 1000),
  ),
  counter(
    "pauses_total",
    "Number of times this host or its agent stalled for longer than it may hold an address.",
    ({ counters }) => measured(counters, "pauses"),
  ),
  gauge(
    "lease_margin_seconds",
    "Shortest time left on an address lease at renewal, in the last minute or two. Below 0.1 " +
      "(0.3 with a token timeout under 1 s) the node gives the address up.",
    ({ counters }) => measured(counters, "leaseMarginMs", 1000),
  ),
  counter(
    "packets_refused_total",
    "Packets and calls that this node did not accept, by cause.",
    ({ counters }) =>
      Object.entries(counters)
        .filter(([cause]) => !OTHER_COUNTERS.has(cause))
        .map(([cause, count]) => [{ cause }, Number(count)]),
  ),
  gauge(
    "certificate_expiry_timestamp_seconds",
    "Time at which a certificate that a server uses on this node expires.",
    (_status, { certificates }) =>
      certificates.map(({ file, endsAtMs }) => [{ file }, endsAtMs / 1000]),
  ),
  gauge(
    "certificate_lifetime_seconds",
    "Whole period of validity of a certificate that a server uses on this node.",
    (_status, { certificates }) =>
      certificates.map(({ file, lifetimeMs }) => [{ file }, lifetimeMs / 1000]),
  ),
];

type Read = (status: ClusterStatus, facts: ClusterFacts) => readonly Sample[];

function gauge(name: string, help: string, read: Read): Metric<Facts> {
  return describe("gauge", name, help, read);
}

function counter(name: string, help: string, read: Read): Metric<Facts> {
  return describe("counter", name, help, read);
}

/** A counter that is one of the sums of `lbctl timeline --summary`, divided by `per`. */
function total(name: string, help: string, sum: keyof PeriodTotals, per = 1): Metric<Facts> {
  return counter(name, help, (_status, { totals }) => (totals ? [[{}, totals[sum] / per]] : []));
}

function describe(type: Metric<Facts>["type"], name: string, help: string, read: Read) {
  const readKnown = (facts: Facts) => (facts === null ? [] : read(facts.status, facts));
  return { name: `lb_cluster_${name}`, type, help, read: readKnown };
}

/** A counter of the heartbeats, divided by `per`; nothing before they have reported. */
function measured(
  counters: ClusterStatus["counters"],
  name: keyof HeartbeatCounters,
  per = 1,
): readonly Sample[] {
  const value = counters[name];
  return value === undefined ? [] : [[{}, Number(value) / per]];
}

/** Every code gets a value, even 0, because an alert needs a series that already exists. */
function countFindings(status: ClusterStatus): readonly Sample[] {
  const codes = status.findings.map(({ code }) => code);
  return [...FINDING_CODES].map(([code, { affects }]) => [
    { code, affects },
    codes.filter((one) => one === code).length,
  ]);
}

function isReady({ state, findings }: ReadinessStatus): boolean {
  if (state !== "active") return state === "ready";
  return findings.every(({ severity }) => severity !== "blocks");
}

function listStarts(status: ClusterStatus): readonly Sample[] {
  return status.resources.flatMap(({ id, nodes }) =>
    nodes.flatMap((node): readonly Sample[] => {
      const atMs = startedAtMs(status, id, [node]);
      return atMs === 0 ? [] : [[{ resource: id, node }, atMs / 1000]];
    }),
  );
}
