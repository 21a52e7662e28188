/**
 * The members of the JSON that commands print with `--output-format json`.
 * docs/reference/json.md is made from these tables. In a table with a `Texts` type, a member
 * without a text does not compile.
 */
import type { Failover } from "../../agent/core/journal/index.ts";
import type { ClusterEvent, SummaryOutage } from "../../agent/core/model/index.ts";
import type { Activity } from "../../ctl/commands/active-host/judge-activity.ts";
import type { printedFinding } from "../../ctl/commands/asking/simulate-commands.ts";
import type { ReportedFinding } from "../../ctl/doctor/doctor-finding.ts";
import type { Examination } from "../../ctl/doctor/render-doctor.ts";
import type { Interruption, ProbeSummary } from "../../ctl/drill/probe-page.ts";
import type { PastFailover } from "../../ctl/drill/render-drill.ts";
import type { DrillReport } from "../../ctl/drill/run-drill.ts";
import type { Losses, ShownSummary } from "../../ctl/render/history/render-summary.ts";
import type { BackendList, BackendOnHost, ShownBackend } from "../../ctl/render/render-backends.ts";
import type {
  DescribedSimulation,
  DescribedStep,
  ExplainedCluster,
  Explanation,
  FoundExplanation,
  PlannedEffects,
} from "../../ctl/what-if/index.ts";

type Texts<Facts> = Readonly<Record<keyof Facts & string, string>>;

/** The object that a command prints. */
export interface PrintedObject {
  /** The command, or the option of several commands. */
  readonly of: string;
  /** Texts by member; `steps[].before`: a member of each entry of a list. */
  readonly members: Readonly<Record<string, string>>;
}

export function listPrintedObjects(): readonly PrintedObject[] {
  return [
    { of: "lbctl is-active", members: ACTIVITY },
    {
      of: "lbctl backend",
      members: withEntries(
        withEntries(BACKEND_LIST, "backends", BACKEND),
        "backends[].hosts",
        BACKEND_ON_HOST,
      ),
    },
    { of: "lbctl simulate", members: withEntries(SIMULATION, "steps", STEP) },
    { of: "lbctl verify", members: withEntries(VERIFICATION, "findings", FINDING) },
    { of: "lbctl explain", members: EXPLANATION },
    { of: "lbctl explain --last-failover", members: FAILOVER },
    { of: "lbctl timeline", members: withEntries(TIMELINE, "events", EVENT) },
    { of: "lbctl timeline --summary", members: withEntries(SUMMARY, "outages", SUMMARY_OUTAGE) },
    { of: "lbctl doctor", members: withEntries(EXAMINATION, "findings", DOCTOR_FINDING) },
    { of: "lbctl config history", members: entriesOf(KEPT) },
    { of: "lbctl drill run", members: DRILL },
    { of: "lbctl drill probe", members: withEntries(PROBE, "interruptions", INTERRUPTION) },
    { of: "lbctl drill history", members: entriesOf(PAST_FAILOVER) },
    { of: "--plan", members: PLAN },
  ];
}

/** The members, with those of the entries of `list` inserted after it. */
function withEntries(
  members: PrintedObject["members"],
  list: string,
  entry: PrintedObject["members"],
): PrintedObject["members"] {
  const inside = Object.entries(entry).map(([name, text]) => [`${list}[].${name}`, text] as const);
  return Object.fromEntries(
    Object.entries(members).flatMap((each) => (each[0] === list ? [each, ...inside] : [each])),
  );
}

/** The members of each entry, for a command that prints a list. */
function entriesOf(entry: PrintedObject["members"]): PrintedObject["members"] {
  return Object.fromEntries(Object.entries(entry).map(([name, text]) => [`[].${name}`, text]));
}

const ACTIVITY: Texts<Activity> = {
  state: "`active`, `inactive` or `unknown`",
  held: "the virtual IPs that this host holds, among those that were asked about",
  reason: "the rest of the printed line",
};

const SIMULATION: Texts<DescribedSimulation> = {
  file: "the file, or null for the live cluster",
  suppositions: "`{kind, node}` each: `down`, `lost`, `up`, `standby`",
  notes: "things in the file that are not understood: `kind`, `subject`, `text`, `line`",
  at: "the time of the first plan, ISO 8601, or null when a file names none",
  failuresFirst: "simulated failures that came before the first plan",
  failuresUnused: "simulated failures whose operation never ran",
  steps: "the plans, one after the other",
  after: "the state at the end, with the members of `steps[].before`",
  isAtRest: "false: the cluster would not be stable yet",
};

const STEP: Texts<DescribedStep> = {
  before:
    "`nodes` with `name` and `text`; `resources` with `id`, `roles` (nodes by role), `flags`, " +
    "and `flaggedOn` (nodes by flag, where not all copies have it)",
  decisions:
    "`what`, `resource`, `from`, `to`, `isBlocked`, `isHeld` (true: a setting keeps it as it is)," +
    " `reason`",
  actions: "`id`, `node`, `task`, `after` (ids of the actions before it)",
  happenings:
    "in order: `action` (its id), `outcome` (`done`, `failed`, `skipped`), `status`, " +
    "`skippedFor` (`waits`: what it waits for failed; `planEnded`: a failure, or what a " +
    "probe found, ended the plan before its turn)",
  placements: "the node of each resource",
  scores: "with `--scores`: the scores of each resource by node",
  promotions: "with `--scores`: `node` and `score` of each instance that can be promoted",
};

const VERIFICATION = {
  file: "the file, or null for the live cluster",
  errors: "number of errors",
  warnings: "number of warnings",
  findings: "one for each thing that is wrong or dangerous",
  advice: "optional improvements, one sentence each; they do not change the exit status",
};

const FINDING: Texts<ReturnType<typeof printedFinding>> = {
  severity: "`error` or `warning`",
  code:
    "one of the [codes](codes.md), or of " +
    "[`verify` itself](preview-and-undo.md#is-the-configuration-right)",
  path: 'name or path of the thing, such as `resource "web"`',
  found: "the value found, or an empty string",
  expected: "the value expected there, or what is wrong",
};

const EXPLANATION: Texts<
  Explanation & Pick<FoundExplanation, "recheckAtWallMs"> & { readonly cluster: ExplainedCluster }
> = {
  resource: "its id",
  kind: "`primitive`, `group`, `clone`, or `orphan`: no longer in the configuration",
  activeOn: "nodes where it is active",
  summary: "one sentence",
  heldBy: "reasons why it is left alone, kept stopped or blocked",
  alsoHeldBy: "those of them that `summary` lacks",
  waitsFor: "events that have to come before an action that is due",
  places:
    "each node: `node`, `isHere`, `isChosen`, `isPossible`, `sentence`, `speaksFor`, " +
    "`speaksAgainst`, `remedies`",
  promotion:
    "null, or for an instance of a promotable clone: `node`, `isPromoted`, `score`, `sentence`, " +
    "`speaksFor`, `speaksAgainst`, `remedies`",
  remedies: "`command` and `effect`; without a command `effect` says what has to happen",
  parts: "the same members for each member of a group, or instance of a clone",
  cluster: "reasons that hold for the whole cluster: `matters`, `underWay`, `remedies`",
  recheckAtWallMs: "when time alone changes something, or null",
};

const LOSSES: Texts<Losses> = {
  failedRequests: "the [errors that clients got](timeline.md#who-was-hit); null: none were counted",
  resetConnections: "the same for their connections",
};

const FAILOVER: Texts<Failover & Losses & { readonly sentences: readonly string[] }> = {
  sentences: "the text; without an interruption there is one sentence, and no other member",
  outages: "the members of `outages` of `lbctl timeline`",
  fromWallMs: "the last moment at which all was well",
  untilWallMs: "when all was well again, or null",
  unsureMs: "the part of that time in which clients may have been served",
  chain: "the events that belong to it, from the first cause on",
  lostHost:
    "null, or [what became of the host](timeline.md#a-crash-or-a-pause) that was taken over",
  ...LOSSES,
};

const SUMMARY: Texts<ShownSummary> = {
  fromWallMs: "the beginning of the [period](timeline.md#the-summary-of-a-period)",
  untilWallMs: "its end, which is never in the future",
  headline: "the two shares in words",
  servedShare: "from 0 to 1, of the recorded time; null: nothing is recorded",
  recordedShare: "from 0 to 1, of the period",
  servedMs: "the time in which clients were served",
  outageMs: "the time of all outages",
  unknownMs: "the time that is not recorded; these three add up to the period",
  plannedMs: "the part of `outageMs` that a command or a drill has caused",
  partialMs: "the part of `outageMs` in which only some clients failed",
  withoutStandbyMs: "the recorded time in which no standby was ready",
  outageCount: "the number of outages",
  failedRequests: "the errors that were counted",
  resetConnections: "the connections that were reset, also outside of outages",
  outages: "all that reach into the period, oldest first",
};

const SUMMARY_OUTAGE: Texts<SummaryOutage> = {
  fromWallMs: "the last moment at which all was well",
  untilWallMs: "when all was well again, or null",
  outageMs: "its length within the period",
  unsureMs: "the part of that in which clients may have been served",
  resources: "what clients were without",
  cause: "in words",
  isPlanned: "true: a command or a drill has caused it",
  isPartial: "true: only some clients failed",
  ...LOSSES,
};

const TIMELINE = {
  events: "everything that both nodes did, in order",
  outages:
    "`resource`, `node` (the one that had it), `fromWallMs`, `untilWallMs` (null: still down), " +
    "`unsureMs`, " +
    "`shownBy` and `endedBy` (ids of events)",
  lines: "the lines of the text: `key` (each has its own), `atWallMs`, `who` and `text`",
};

const EVENT: Texts<ClusterEvent & { readonly cause: string | null }> = {
  id: "the node and a number that only grows",
  node: "the node that did it, or found it out",
  code: "stable; the `event` in the log",
  atWallMs: "by the clock of the node that is asked",
  atMonotonicMs: "the same moment on the monotonic clock of `node`",
  clockAheadMs: "how far the clock of `node` is ahead of `atWallMs`; 0 or left out: none",
  fields: "all its details, as strings",
  cause: "the id of the event behind it, or null",
};

const KEPT = {
  number: "names the configuration in `config diff` and `config restore`; newest first",
  atWallMs: "when it was made, or 0",
  by: "who made it",
  command: "the command that was typed, or an empty string",
};

type PlanExtra = "notes" | "isChanged" | "difference" | "dangers" | "text";

const PLAN: Texts<PlannedEffects & Record<PlanExtra, unknown>> = {
  notes: "warnings, and side effects on the configuration",
  isChanged: "for `cib import` and `config restore`: true if the configuration would change",
  difference: "for the same commands: the lines that would change, as a unified diff",
  effects:
    "effects of the change: `what`, `resource`, `from`, `to`, `usual` (`operation` and " +
    "`usualMs`), `reason`",
  anyway: "`effects` that would come without the change too",
  averted: "`effects` that the change would prevent",
  blocked: "decisions that could not be carried out then, with the members of `steps[].decisions`",
  usualTotalMs: "usual time until the last operation has ended, or null if unknown",
  comesToRest: "false: the cluster would never become stable",
  dangers:
    "warnings that clients would be left without service: something would run nowhere, or on a " +
    "node that is not ready, or would restart without a handover",
  text: "the plan as it is printed for people",
};

const EXAMINATION: Texts<Examination> = {
  name: "this host",
  release: "of `lbctl` on this host",
  settings: "this host's compared versions and settings",
  access: "who reaches this host's servers, for the other host to compare; its form may change",
  hosts: "the hosts that were examined",
  isHealthy: "false: something endangers the service or a failover",
  ways:
    "`{from, to, port, group, arrives, lossPercent, bytesMax}` each; `arrives` is null where the " +
    "other host was never heard. Empty: the agents run, and watch the links",
  newerDefaults: "always empty; an entry would have `setting`, `gain`, `price` and `command`",
  advice: "optional improvements, one sentence each; absent if no agent was asked",
  roundTrips: "`{local, peer, quickestMs, usualMs, longestMs}` for each link",
  findings: "the most urgent first",
};

const DOCTOR_FINDING: Texts<ReportedFinding> = {
  code: "one of the [codes](codes.md)",
  host: "the host that has it; empty if it lies between the hosts, or the text names it",
  affects: "`service`, `failover` or `nothing`",
  text: "the sentence for people",
  why: "why it matters",
  fix: "the command to run on that host; empty if none is known",
};

const DRILL: Texts<DrillReport> = {
  scenario: "`switchover`, `server-killed`, `agent-killed`, `heartbeat-cut` or `host-crash`",
  node: "the node that the drill targeted",
  from: "the node that measured",
  promisedMs: "the longest outage expected",
  movesService: "true: the service had to come back afterwards",
  url: "the page that was asked for",
  outageMs: "longest time without an answer, or null when none came again",
  requests: "number of requests",
  lostRequests: "those that were not answered",
  announcements: "announcements of addresses by the node that took over",
  wayBackMs: "longest time without an answer while the service came back, or null",
  isKept: "true: `outageMs` is within the promise, and the drill was carried out",
  problem: "why the drill did not finish; empty if it did",
};

const PROBE: Texts<ProbeSummary> = {
  url: "the page",
  fromWallMs: "when it began",
  untilWallMs: "when it ended",
  requests: "number of requests",
  lostRequests: "those that were not answered, or with a status from 500 on",
  interruptionCount: "number of times without service",
  interruptions: "the first thousand of them",
};

const INTERRUPTION: Texts<Interruption> = {
  fromWallMs: "the end of the last answer before it",
  outageMs: "time until the next answer, or null when it was not over",
  lostRequests: "requests that were lost in it",
  problem: "the first problem",
};

const PAST_FAILOVER: Texts<PastFailover> = {
  kind: "`drill` or `real`; with `--all` also `asked`, for an outage that a command has caused",
  what: "the scenario, or the resources that were away",
  node: "the node that failed or was targeted",
  by: "who started the drill; empty for a real failover",
  fromWallMs: "when it began",
  outageMs: "time without service, or null if unknown",
  promisedMs: "for a drill, the longest outage expected; otherwise null",
  problem: "why a drill ended early, or why `outageMs` is unknown; otherwise empty",
};

const BACKEND_LIST: Texts<BackendList> = {
  nodes:
    "both hosts: `name`, `isActive`, and the `problem` that keeps one from answering or obeying",
  backends: "one entry for each backend of each group; after an order, only those that got it",
};

const BACKEND: Texts<ShownBackend> = {
  name: "the name that the commands take, such as `shop/app1:8080`",
  resource: "the id of its server",
  server: "`httpd`, `nginx` or `haproxy`",
  group: "the name of its balancer, upstream or backend section",
  paths: "the paths that lead to that group, as far as the configuration tells",
  address: "`HOST:PORT`, or the path of a socket",
  control:
    "how its state is changed: `orders`, `files`, or `lines` if httpd needs some more lines first",
  weight: "its weight or load factor; null if it is in no group",
  isBackup: "true if it gets clients only when the others fail",
  reason: "the `--reason` of the order that has taken it out",
  place: "for nginx, `FILE:LINE` of its `server` line",
  obstacle:
    "why it [takes no order](../recipes/backends.md#setups-that-take-no-order); empty if it does",
  otherRoutes: "while it is out, the lines and backends that still lead to its address",
  hosts: "one entry for each host",
};

const BACKEND_ON_HOST: Texts<BackendOnHost> = {
  node: "the name of the host",
  state:
    "`enabled`, `draining`, `disabled`, `unknown`, or `stopped` if the server does not run there",
  health:
    "`up` if a health check has passed, `port-open` if only a connection has, " +
    "`down` or `unknown`",
  open:
    "its [open connections](../recipes/backends.md#open-connections) from this host; " +
    "null if they are not known",
  idleSeconds:
    "the least time since its last request from this host; " + "null if the server does not tell",
};
