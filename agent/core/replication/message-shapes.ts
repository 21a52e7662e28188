/** The shapes of the messages between the nodes. `messages.ts` says what the members mean. */
import {
  type Action,
  type ApiReply,
  type ApiRequest,
  ASIDE_ORDER_MEMBERS,
  ASIDE_PROGRESS_MEMBERS,
  type AsideOrder,
  CHANGE,
  CIB,
  CIB_NOTES,
  COMMAND,
  COUNT,
  choice,
  type Decision,
  DRILL_ORDER,
  FLAG,
  INTEGER,
  type Kind,
  kind,
  list,
  NODE_QUERY,
  NUMBER,
  nullable,
  type OperationRequest,
  object,
  oneOf,
  optional,
  pair,
  RESOURCE_AGENT_NAME,
  type Shape,
  STAMP,
  TEXT,
  VALUES,
} from "../model/index.ts";
import type { PeerMessage } from "./messages.ts";
import { HOST_FACTS, INSPECTION, SERVICE_NEWS, TEXTS, word } from "./report-shapes.ts";

const TRUE_OR_ABSENT = optional<true>({ form: "flag" });
const MIGRATION = optional(object({ source: TEXT, target: TEXT }));
const FENCING_METHOD = choice(["reboot", "off", "on"]);

const OUTCOME = oneOf(
  kind("exited", { status: INTEGER }),
  kind("timedOut", {}),
  kind("notSpawned", { reason: TEXT }),
  kind("pending", {}),
);

const RUN = {
  outcome: OUTCOME,
  callId: INTEGER,
  ranForMs: NUMBER,
  reason: TEXT,
  definition: optional(TEXT),
};

const RECORD = object({
  ...RUN,
  operation: TEXT,
  intervalMs: NUMBER,
  expectedStatus: nullable(INTEGER),
  digest: TEXT,
  ageMs: NUMBER,
  changedAtWallMs: NUMBER,
  migration: MIGRATION,
  ranAs: optional(TEXT),
  waitsForDisk: TRUE_OR_ABSENT,
  wasShort: TRUE_OR_ABSENT,
  isKeptFailure: optional(FLAG),
  restart: optional(object({ digest: TEXT, parameters: TEXTS })),
});

const CALL = object({ agent: RESOURCE_AGENT_NAME, parameters: VALUES });

const RESOURCE_HISTORY = object({
  resource: TEXT,
  records: list(RECORD),
  repairs: COUNT,
  lastCall: optional(CALL),
  probedWith: optional(CALL),
  lockedSinceS: optional(NUMBER),
  wasLeftActive: TRUE_OR_ABSENT,
});

const FAILCOUNT = object({
  resource: TEXT,
  operation: TEXT,
  intervalMs: NUMBER,
  count: NUMBER,
  ageMs: NUMBER,
  lastFailureAtWallMs: NUMBER,
  last: optional(object(RUN)),
});

const OPERATION_REQUEST: Shape<OperationRequest> = object({
  resource: TEXT,
  agent: RESOURCE_AGENT_NAME,
  operation: TEXT,
  intervalMs: NUMBER,
  timeoutMs: NUMBER,
  parameters: VALUES,
  digest: TEXT,
  expectedStatus: nullable(INTEGER),
  checkLevel: NUMBER,
  onFail: choice(["ignore", "block", "stop", "restart", "standby", "fence", "demote"]),
  meta: optional(VALUES),
  migration: MIGRATION,
  followsStop: optional(FLAG),
  followsHang: optional(FLAG),
  isUrgent: optional(FLAG),
  holdsPorts: optional(FLAG),
  removesDouble: optional(FLAG),
  behind: optional(TEXTS),
  lockedSinceS: optional(NUMBER),
});

const TASK = oneOf(
  kind("operation", { order: OPERATION_REQUEST }),
  kind("cancel", { resource: TEXT, operation: TEXT, intervalMs: NUMBER }),
  kind("clearFailcount", { resource: TEXT }),
  kind("deleteHistory", { resource: TEXT, isByDc: TRUE_OR_ABSENT }),
  kind("fence", { method: FENCING_METHOD, delayMs: optional(NUMBER) }),
  kind("shutdown", {}),
  kind("point", { name: TEXT }),
);

const ACTION: Shape<Action> = object({ id: INTEGER, node: TEXT, task: TASK, after: list(INTEGER) });

const ASKED = { command: TEXT, at: TEXT, terminal: optional(TEXT) };
const ASKER = { by: TEXT, asked: optional(object(ASKED)) };

/** The requests that a node passes on. It answers the others by itself. */
const REQUEST: Shape<ApiRequest> = oneOf(
  kind("readFiles", { node: TEXT, names: TEXTS }),
  kind("query", { node: TEXT, query: NODE_QUERY }),
  kind("inspectNow", { node: TEXT }),
  kind("drill", { node: TEXT, order: DRILL_ORDER }),
  kind("fencing", { ...ASKER, node: TEXT, what: choice(["reboot", "off", "confirm", "forget"]) }),
  kind("tryMonitor", { node: TEXT, order: OPERATION_REQUEST }),
  kind("apply", { ...ASKER, changes: list(CHANGE), isDryRun: FLAG, atWallMs: NUMBER }),
  kind("command", { ...ASKER, command: COMMAND, atWallMs: NUMBER }),
);

const DECISION = object({
  what: word<Decision["what"]>(),
  resource: nullable(TEXT),
  from: nullable(TEXT),
  to: nullable(TEXT),
  isBlocked: FLAG,
  reason: TEXT,
});

const PROBLEM = object({ code: TEXT, path: TEXT, found: TEXT, expected: TEXT });

const REPLY: Shape<ApiReply> = oneOf(
  kind("applied", { cibVersion: TEXT, notes: TEXTS, savedOn: TEXTS, decisions: list(DECISION) }),
  kind("done", { notes: TEXTS }),
  kind("files", { files: list(object({ name: TEXT, text: TEXT, problem: TEXT })) }),
  kind("answered", { packedJson: TEXT }),
  kind("refused", { problems: list(PROBLEM) }),
  kind("failed", { text: TEXT }),
);

const DRAIN_REPORT = object({
  draining: TEXTS,
  forwarding: TEXTS,
  ports: list(NUMBER),
  connections: NUMBER,
  endsAt: NUMBER,
  cut: NUMBER,
  problem: TEXT,
  wasUnforwarded: optional(FLAG),
  forwarded: optional(list(object({ resource: TEXT, packets: NUMBER }))),
  poolsReason: optional(TEXT),
  awaitsDrain: optional(TEXTS),
  isPeerSilent: optional(FLAG),
});

const HOLDING = object({
  resource: TEXT,
  state: choice(["held", "released", "unknown"]),
  wasActive: FLAG,
  isPromoted: FLAG,
  ip: nullable(TEXT),
});

const HELLO = kind("hello", {
  stamp: STAMP,
  memberForMs: NUMBER,
  wasDc: FLAG,
  active: list(object({ resource: TEXT, forMs: nullable(NUMBER) })),
  history: object({
    node: TEXT,
    resources: list(RESOURCE_HISTORY),
    failcounts: list(FAILCOUNT),
    attributes: VALUES,
  }),
  release: TEXT,
  newer: TEXT,
  properties: VALUES,
  holdings: list(HOLDING),
  hasSafeDefaults: TRUE_OR_ABSENT,
  survivesEarlyTakeover: TRUE_OR_ABSENT,
  queries: optional(TEXTS),
  drainReport: DRAIN_REPORT,
  ancestors: TEXTS,
  isUnheard: FLAG,
  standing: optional(NUMBER),
});

const ORDER = object({ ...ASIDE_ORDER_MEMBERS, cause: word<AsideOrder["cause"]>() });
const ASIDE = object({
  ...ASIDE_PROGRESS_MEMBERS,
  order: ORDER,
  sinceAt: NUMBER,
  askedAt: NUMBER,
});

const FENCING_RECORD = object({
  target: TEXT,
  method: FENCING_METHOD,
  isOk: FLAG,
  by: TEXTS,
  client: TEXT,
  endedAtWallMs: NUMBER,
  tookMs: NUMBER,
  reason: TEXT,
});

const EXEMPTIONS = object({
  ids: TEXTS,
  fencing: choice(["off", "backed", "alone"]),
  isDamaged: TRUE_OR_ABSENT,
});

const PROMISE_REPORT = object({
  isSilent: FLAG,
  request: nullable(INTEGER),
  isBound: FLAG,
  granted: nullable(INTEGER),
});

const PART_FAILURE = object({
  part: TEXT,
  problem: TEXT,
  count: COUNT,
  isOff: FLAG,
  wasShort: TRUE_OR_ABSENT,
});

const DEEP_QUERY = object({ resource: TEXT, checkLevel: NUMBER, withinMs: NUMBER });
const DEEP_FINDING = object({ checks: nullable(TEXTS), groups: nullable(TEXTS) });
const PAUSE = object({ gapMs: NUMBER, beganAt: TEXT, isAgentAlone: FLAG });

type MessageShapes = {
  readonly [Message in PeerMessage as Message["kind"]]: Kind<Message>;
};

/** The shape of each kind of message. The compiler checks that none is missing. */
export const MESSAGE_SHAPES: MessageShapes = {
  hello: HELLO,
  madeApart: kind("madeApart", { made: list(object({ changes: list(CHANGE), agoMs: NUMBER })) }),
  cib: kind("cib", { commitId: INTEGER, cib: CIB, notes: CIB_NOTES, isOnlyCopy: TRUE_OR_ABSENT }),
  cibStored: kind("cibStored", { commitId: INTEGER, problem: nullable(TEXT) }),
  action: kind("action", { transitionId: INTEGER, action: ACTION }),
  actions: kind("actions", { transitionId: INTEGER, actions: list(ACTION) }),
  actionDone: kind("actionDone", {
    transitionId: INTEGER,
    actionId: INTEGER,
    isOk: FLAG,
    reason: optional(TEXT),
  }),
  history: kind("history", {
    resource: TEXT,
    history: nullable(RESOURCE_HISTORY),
    failcounts: list(FAILCOUNT),
  }),
  batch: kind("batch", { rows: list(pair(TEXT, { form: "json" })) }),
  attributes: kind("attributes", { attributes: VALUES }),
  dropped: kind("dropped", {}),
  forward: kind("forward", { requestId: INTEGER, request: REQUEST }),
  forwardReply: kind("forwardReply", { requestId: INTEGER, reply: REPLY }),
  inspection: kind("inspection", {
    inspection: nullable(INSPECTION),
    wallMs: NUMBER,
    hostFacts: optional(HOST_FACTS),
  }),
  askDeep: kind("askDeep", { askId: INTEGER, question: DEEP_QUERY }),
  deepAnswer: kind("deepAnswer", { askId: INTEGER, finding: nullable(DEEP_FINDING) }),
  connectionsWait: kind("connectionsWait", { resource: TEXT, forMs: NUMBER }),
  serviceNews: kind("serviceNews", SERVICE_NEWS),
  asideOrder: kind("asideOrder", { order: ORDER }),
  drains: kind("drains", { report: DRAIN_REPORT }),
  asides: kind("asides", { asides: list(ASIDE) }),
  lostChanges: kind("lostChanges", {
    lost: list(object({ ...ASKED, by: TEXT, isReplacing: TRUE_OR_ABSENT })),
  }),
  fencings: kind("fencings", { records: list(FENCING_RECORD) }),
  watchdog: kind("watchdog", {
    facts: object({ timeoutMs: NUMBER, problem: TEXT }),
    isResetting: FLAG,
  }),
  witness: kind("witness", { isAnswered: FLAG }),
  terms: kind("terms", { terms: object({ stored: EXEMPTIONS, isShort: FLAG }) }),
  witnessPromise: kind("witnessPromise", { report: PROMISE_REPORT }),
  partFailures: kind("partFailures", { failures: list(PART_FAILURE) }),
  resetHost: kind("resetHost", { client: TEXT }),
  stoodStill: kind("stoodStill", { pause: PAUSE, agoMs: NUMBER }),
  stopNode: kind("stopNode", {}),
  forget: kind("forget", {
    what: choice(["failures", "cleanup", "refresh", "restart"]),
    resource: nullable(TEXT),
  }),
};
