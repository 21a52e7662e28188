/** Events in a few plain words; the node is named beside them. */

import { tellCommit } from "../../../base/index.ts";
import {
  type ClusterEvent,
  describeDecision,
  describePart,
  describeServiceCause,
  type EventCode,
  inSentences,
  parsePlanCause,
  parseServiceCause,
  tellAside,
} from "../model/index.ts";
import { isHostPause } from "./paused-observers.ts";
import { isFoundStopped, isPartialBegin, numberOf, readOperation } from "./read-facts.ts";

/** Shorter run times of operations are not shown. */
const SHOWN_MIN_MS = 95;

/** The author of changes and fencings that no person asked for. */
export const CLUSTER = "the cluster";

type Fields = ClusterEvent["fields"];
type Words = (fields: Fields, event: ClusterEvent) => string | null;

/** Says nothing: the event is a detail of another one. */
const DETAIL: Words = () => null;

const WORDS: Readonly<Record<EventCode, Words>> = {
  addressAnnounced: DETAIL,
  agentFailed: ({ line = "" }) => `agent ended: ${line}`,
  agentStarted: ({ release = "" }) => `agent started (${release})`,
  asideEnded: ({ node = "" }) => `${node} may hold the addresses again`,
  asideRefused: ({ node = "", text = "" }) => `${node} cannot step aside: ${text}`,
  certificatesDeployed: tellCertificates,
  changeMadeAgain: ({ command = "a change" }) => `reapplied after the split: ${command}`,
  changeSetAside: ({ command = "a change" }) => `lost in the split: ${command}`,
  channelBroken: DETAIL,
  attributeChanged: DETAIL,
  cibAdopted: DETAIL,
  cibCommitted: tellPerson,
  cibSetAside: () => "configuration of this node set aside after a split",
  cibWriteFailed: ({ problem = "" }) => `configuration not written: ${problem}`,
  clientConditionChanged: (fields) => {
    const { condition, before } = fields;
    if (condition === "partial") return `some clients are not served: ${causeOf(fields)}`;
    if (condition === "unreached") return causeOf(fields);
    return before === "unreached"
      ? "the warning about a closed port has ended"
      : "all parts work again";
  },
  clientsInDoubt: (fields) =>
    `${fields["clients"] === "degraded" ? "degraded" : "no client seen"}: ${causeOf(fields)}`,
  clientsServed: ({ node = "", servedMsAgo }) =>
    servedMsAgo === undefined ? null : `clients are served again, by ${node}`,
  clientsUnserved: (fields) => `clients are not served: ${causeOf(fields)}`,
  commandGiven: tellPerson,
  commandRefused: tellRefusal,
  connectionsReset: ({ count = "" }) => `resets the connections that the other host had (${count})`,
  dcChanged: DETAIL,
  deepCheckJudged: DETAIL,
  deploymentBegun: (fields) => `${personOf(fields)} deploys ${tellRevision(fields)}`,
  deploymentEnded: ({ stop, node = "", ...fields }) =>
    stop === undefined
      ? `${personOf(fields)} deployed ${tellRevision(fields)}`
      : `${personOf(fields)} tried to deploy ${tellRevision(fields)}; ` +
        `it was taken back, because ${STOP_WORDS[stop] ?? "a step failed"} on ${node}`,
  driftChanged: DETAIL,
  drainBegun: ({ connections = "" }) => `draining: open connections finish here (${connections})`,
  drainEnded: ({ cut = "0", text = "" }) =>
    `draining has ended: ${text}${cut === "0" ? "" : `; connections cut: ${cut}`}`,
  drillBegun: ({ by = "", scenario = "", node = "" }) =>
    `drill by ${personOf({ by })}: ${scenario} of ${node}`,
  drillEnded: tellDrillEnd,
  failuresForgotten: ({ resource = "", isCauseGone }) =>
    isCauseGone === "true"
      ? `clears the failures of ${resource}: their cause has gone`
      : `clears the failures of ${resource}, to try again`,
  findingMailed: DETAIL,
  fencingBegun: ({ target = "", device = "" }) => `tries to fence ${target} with ${device}`,
  fencingEnded: ({ target = "", isOk, reason = "" }) =>
    isOk === "true" ? `${target} is fenced` : `${target} could not be fenced: ${reason}`,
  heartbeatExited: () => "heartbeat process ended",
  heartbeatWarning: ({ text = "" }) => text,
  hostResets: () => "is reset by its watchdog: it could not stop what it runs",
  guardDecided: ({ action = "", reason = "", decidedAt = "" }) =>
    describeDecision({ action, reason }) + (decidedAt && ` (at ${decidedAt})`),
  leaseLost: ({ ip = "", reason = "" }) => `lost the address ${ip}: ${reason}`,
  linkChanged: ({ nic = "", isUp }) => (isUp === "true" ? null : `link ${nic} is down`),
  meetingStalled: ({ problem = "" }) => `the nodes do not agree: ${problem}`,
  messageRefused: DETAIL,
  messageMalformed: ({ peer = "", problem = "" }) => `dropped from ${peer}: ${problem}`,
  moveChecked: ({ node = "", result }) =>
    result === "worse"
      ? `more requests fail than before: the service returns to ${node}`
      : result === "same"
        ? "the move has not helped clients"
        : null,
  operationAbandoned: DETAIL,
  operationFinished: tellOperation,
  operationRepaired: ({ resource = "", reason = "" }) => `${resource} repaired: ${reason}`,
  paused: ({ isAgentAlone }, event) =>
    `${isAgentAlone === "true" ? "agent" : "host"} was paused for ` +
    renderSeconds(numberOf(event, "gapMs")),
  peerHeld: DETAIL,
  quorumChanged: ({ isQuorate }) => (isQuorate === "true" ? null : "has no quorum"),
  readinessChanged: ({ isReady, problem = "" }) =>
    isReady === "true" ? "ready to take over again" : `not ready: ${problem}`,
  readinessWarned: ({ problem = "" }) => `warning: ${problem}`,
  partFailed: ({ part = "", problem = "" }) =>
    `internal error in ${describePart(part)}: ${problem}`,
  partRestarted: ({ part = "" }) => `starts ${describePart(part)} again`,
  resourcesCeded: ({ resources = "", peer = "" }) => `leaves ${resources} to ${peer}, which serves`,
  resourcesDropped: ({ resources = "" }) => `gives up ${resources}`,
  resourcesLeftActive: ({ resources = "" }) => `leaves ${resources} active, unmanaged`,
  restarting: () => "agent restarts, and its resources keep running",
  ringChanged: tellRing,
  serverSlow: ({ resource = "" }) => `${resource} leaves clients waiting`,
  serverTakesConnections: ({ resource = "" }) => `no more clients wait for ${resource}`,
  serviceLeaves: (fields) => `moving the service: ${causeOf(fields)}`,
  standbyJudged: DETAIL,
  stepsAside: ({ node = "", cause = "" }) => `${node} ${tellAside(cause)}`,
  stopping: () => "leaves the cluster",
  strayAddress: ({ ip = "" }) => `has ${ip}, which the cluster did not put there`,
  takeoverAllowed: ({ peer = "", reach }) =>
    `may take over from ${peer}${reach === "nobody" ? ", although no other machine answers" : ""}`,
  takeoverHeard: ({ peer = "" }) => `hears the network again, while ${peer} stays lost`,
  takeoverWithheld: ({ peer = "", isOver, reason = "", advice = "" }, event) =>
    isOver === "true"
      ? `no longer held back, after ${renderSeconds(numberOf(event, "forMs"))}`
      : inSentences(`does not take over from ${peer}: ${reason}`, advice),
  transitionAborted: DETAIL,
  transitionFinished: DETAIL,
  transitionStarted: tellPlan,
  unitBack: ({ resource = "", unit = "", isStopped }) =>
    isStopped === "true"
      ? `${resource} started again: the cluster runs ${unit}; standby keeps it stopped`
      : `${resource} restarted by systemd`,
  unitStops: ({ unit = "" }) => `systemd is asked to stop or restart ${unit}`,
  versionRefused: ({ text = "" }) => text,
  watchdogChanged: ({ problem = "" }) => (problem === "" ? null : `watchdog: ${problem}`),
  witnessChanged: ({ is = "" }) => WITNESS_WORDS[is] ?? null,
};

const STOP_WORDS: Readonly<Record<string, string>> = {
  testFailed: "the test failed",
  cannotLeave: "the address had to stay",
  memberDown: "a new backend did not answer",
  pageBroken: "a page broke",
  pageGone: "a page was gone",
  peerLost: "contact was lost with the agent",
  interrupted: "it was interrupted",
  cancelled: "the command was ended",
};

const WITNESS_WORDS: Readonly<Record<string, string>> = {
  won: "the witness decides for this node",
  lost: "the witness decides for the other node",
  answers: "the witness answers again",
  silent: "the witness does not answer",
  promised: "promises not to take over by the witness",
  released: "may take over by the witness again",
};

const DONE_WORDS: Readonly<Record<string, string>> = {
  start: "started",
  stop: "stopped",
  promote: "promoted",
  demote: "demoted",
  migrate_from: "moved here",
  reload: "reloaded",
  "reload-agent": "took new settings",
};

/** The words for an event; null: a detail that only the full timeline has. */
export function wordsOf(event: ClusterEvent): string | null {
  // An event of a newer release may have a code that is not known here.
  return Object.hasOwn(WORDS, event.code) ? WORDS[event.code](event.fields, event) : null;
}

/** The event that began an interruption, as a clause that names its node; null: it has no words. */
export function causeWordsOf(event: ClusterEvent): string | null {
  const { silentForMs: _, ...fields } = event.fields;
  const { code, node } = event;
  if (fields["command"] !== undefined) return deedOf(fields);
  if (code === "clientsUnserved") return causeOf(fields);
  if (isPartialBegin(event)) return wordsOf(event);
  // This event is the repair. The interruption began with the order to systemd.
  if (code === "unitBack") {
    const verb = fields["isStopped"] === "true" ? "stop" : "restart";
    return `systemd was asked to ${verb} ${fields["unit"] ?? fields["resource"]} on ${node}`;
  }
  if (code === "restarting") return `the address expired while the agent of ${node} restarted`;
  // The meeting shows that this node has had no clients while it was apart.
  if (code === "ringChanged" && fields["reason"] === "joined") return `${node} was cut off`;
  if (code === "stopping") return `${node} left the cluster`;
  if (isHostPause(event))
    return `${node} was paused for ${renderSeconds(numberOf(event, "gapMs"))}`;
  const ofPlan = code === "transitionStarted" ? tellPlanCause(fields) : null;
  if (ofPlan !== null) return ofPlan;
  const end = readOperation(event);
  if (end?.isFailure === true) {
    return `${end.resource} failed on ${node}: ${fields["reason"] || fields["outcome"]}`;
  }
  if (isFoundStopped(event))
    return `lb-agent started on ${node} and found ${end?.resource} stopped`;
  const words = wordsOf({ ...event, fields });
  // These two events name their node themselves.
  const isNamed = code === "ringChanged" || code === "drillBegun";
  return words === null || isNamed ? words : `${node}: ${words}`;
}

/** The event with all its fields. */
export function detailsOf({ code, fields }: ClusterEvent): string {
  const words = Object.entries(fields).map(([name, value]) => `${name}=${quoted(value)}`);
  return [code, ...words].join(" ");
}

/** `0.08 s`, `1.1 s`, `12 s`, `3 min`, `2 h`. */
export function renderSeconds(ms: number): string {
  if (ms >= 7_200_000) return `${Math.round(ms / 3_600_000)} h`;
  if (ms >= 120_000) return `${Math.round(ms / 60_000)} min`;
  const digits = ms >= 10_000 ? 0 : ms >= SHOWN_MIN_MS ? 1 : 2;
  return `${(ms / 1000).toFixed(digits)} s`;
}

/** The user and the terminal of whoever asked: `root (pts/0)`. */
export function personOf({ by = "", terminal }: Fields): string {
  const user = by.replace(/ via .*$/, "") || "somebody";
  return terminal === undefined ? user : `${user} (${terminal})`;
}

function tellRevision(fields: Fields): string {
  const { resource = "", revision = "", files = "", restores = "0" } = fields;
  const changed = `${files} ${files === "1" ? "file" : "files"} changed${tellOrigin(fields)}`;
  const what = restores === "0" ? changed : `back to revision ${restores}`;
  return `revision ${revision} of ${resource}: ${what}`;
}

function tellCertificates({ by, count = "1", about = "", hasFailed }: Fields): string {
  const what = count === "1" ? "a certificate" : `${count} certificates, the first`;
  const who = by === undefined ? "a renewal" : personOf({ by });
  const problem = hasFailed === "true" ? "; a server has not loaded it" : "";
  return `${who} deployed ${what}: ${about}${problem}`;
}

function tellOrigin({ commit, subject = "", hasUncommittedChanges }: Fields): string {
  if (commit === undefined) return "";
  return `, from ${tellCommit(commit, subject, hasUncommittedChanges === "true")}`;
}

/** A person's action, as a sentence: `root typed "lbctl …"`. The cluster itself types nothing. */
export function deedOf(fields: Fields): string {
  const { command = "a change of the configuration" } = fields;
  const who = personOf(fields);
  if (who === CLUSTER) return `${who} ${command}`;
  const outer = outerCommandOf(fields);
  return outer === null ? `${who} typed "${command}"` : `${who}'s ${outer} ran "${command}"`;
}

/** `lbctl init`, for a step that such a command has run by itself; null: it was typed. */
export function outerCommandOf(fields: Fields): string | null {
  // This is the first host's part of a join.
  if (fields["command"] === "lbctl init --await-join") return "lbctl join";
  return / via (lbctl .+) on \S+$/.exec(fields["by"] ?? "")?.[1] ?? null;
}

/** The node on which a command was typed; the event belongs to the node that carried it out. */
export function typedOn({ node, fields }: ClusterEvent): string {
  return / on (\S+)$/.exec(fields["by"] ?? "")?.[1] ?? node;
}

function tellPlan(fields: Fields): string | null {
  const { decisions = "" } = fields;
  if (decisions === "") return null;
  const cause = tellPlanCause(fields);
  // `lbctl mon` cuts a long line at its end, and the lines that follow show what was decided.
  return cause === null ? `decides: ${decisions}` : `${cause}; decides: ${decisions}`;
}

/** The cause of a plan as a clause; null: it has an event of its own, or is not known. */
function tellPlanCause(fields: Fields): string | null {
  const cause = parsePlanCause(fields);
  if (cause === null) return null;
  const { kind, name, node, value } = cause;
  if (kind === "clock") return "the clock was set";
  if (kind === "time") return "a timeout or a time rule took effect";
  if (kind === "path")
    return `the path to ${name} on ${node} ${value === "" ? "came back" : `went down (${value})`}`;
  if (kind !== "attribute") return null;
  return `attribute ${name} of ${node} ${value === "" ? "was removed" : `became ${value}`}`;
}

function tellDrillEnd({ scenario = "", outageMs, problem = "", staysFor }: Fields): string {
  const missed = Number(outageMs);
  const measured =
    missed === 0 ? "clients noticed nothing" : `clients missed ${renderSeconds(missed)}`;
  const soFar = outageMs === undefined ? "" : `. Until then, ${measured}`;
  const end = problem === "" ? `is over: ${measured}` : `ended early: ${problem}${soFar}`;
  const stays = staysFor === undefined ? "" : `. What has moved stays, because ${staysFor}`;
  return `drill ${scenario} ${end}${stays}`;
}

function tellPerson(fields: Fields): string {
  // A stop of the unit, by hand or with the host, comes as a signal and names no user.
  if (fields["by"] === "signal") return "lb-agent was stopped, by systemctl or with the host";
  const { command, what = "change of the configuration" } = fields;
  return `${personOf(fields)}: ${outerCommandOf(fields) ?? command ?? what}`;
}

function tellRefusal(fields: Fields): string {
  const { command = "", what = "", reason, leftOut } = fields;
  if (reason !== undefined) return `refused to ${personOf(fields)}: ${command || what} (${reason})`;
  const others = leftOut === undefined ? "" : `. ${leftOut} more were refused before`;
  return `refused to ${personOf(fields)}, who may only read: ${command}${others}`;
}

function tellRing(fields: Fields, event: ClusterEvent): string | null {
  const { members = "", reason = "", peer = "the other node" } = fields;
  if (reason === "joined") return `${members.replace(" ", " and ")} see each other`;
  if (reason === "started") return null;
  if (reason === "evicted" || reason === "peerTimedOut")
    return `${peer} lost contact with ${event.node}`;
  if (reason === "agentAway") return `${event.node} kept its addresses while its agent stalled`;
  if (reason === "goodbye") return `${peer} left the cluster`;
  if (reason === "peerRestarted") return `the agent of ${peer} restarted`;
  if (reason === "peerUnwell") return `the agent of ${peer} stopped responding`;
  const silence = renderSeconds(numberOf(event, "silentForMs"));
  const heard = fields["silentForMs"] === undefined ? "" : `, last heard ${silence} before`;
  return `${peer} stopped answering${heard}`;
}

function tellOperation({ reason = "" }: Fields, event: ClusterEvent): string | null {
  const end = readOperation(event);
  if (end === null) return null;
  const { resource, operation, isRecurring, isFailure } = end;
  const why = reason === "" ? (event.fields["outcome"] ?? "") : reason;
  if (isFailure) {
    return operation === "monitor" && isRecurring
      ? `${resource} failed: ${why}`
      : `${operation} of ${resource} failed: ${why}`;
  }
  if (event.fields["waitsForDisk"] === "true") return `${resource} waits for its disk: ${why}`;
  if (event.fields["wasShort"] === "true") return `${resource} is ${why}`;
  if (event.fields["wasProved"] === "true") return `${resource} has ended after its failed stop`;
  const done = DONE_WORDS[operation];
  if (done === undefined) return null;
  const ranForMs = numberOf(event, "ranForMs");
  return `${resource} ${done}${ranForMs < SHOWN_MIN_MS ? "" : ` after ${renderSeconds(ranForMs)}`}`;
}

function quoted(text: string): string {
  return /^[^\s"=]+$/.test(text) ? text : JSON.stringify(text);
}

/** The fault in an event of the service watch. */
export function causeOf(fields: Readonly<Record<string, string>>): string {
  const { resource, node, problem } = fields;
  if (problem !== undefined) return `${resource} cannot start on ${node}: ${problem}`;
  const cause = parseServiceCause(fields);
  return cause === null ? "cause unknown" : describeServiceCause(cause, fields["node"] ?? "");
}
