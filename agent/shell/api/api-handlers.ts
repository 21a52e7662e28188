/** One handler for each call of the API: decode, ask, encode. */
import {
  status as GRPC,
  Metadata,
  type ServerUnaryCall,
  type ServerWritableStream,
  type sendUnaryData,
  type UntypedServiceImplementation,
} from "@grpc/grpc-js";
import { asList, OCF_STATUS } from "../../../base/index.ts";
import type { MessageCodec } from "../../../proto/message-source.ts";
import { CHANGING_GROUP } from "../../../proto/sockets.ts";
import {
  type ApiReply,
  type Asked,
  type Change,
  type Cib,
  eventNumber,
  isForResourceAgents,
  isQueryForReaders,
  type NodeQuery,
  type OperationRequest,
  type OptionalPart,
  type Primitive,
  type Problem,
  parseDrillOrder,
  parseQuery,
  parseQueryFile,
  parseReportPart,
  renderProblem,
  resultOfQueryFile,
} from "../../core/model/index.ts";
import {
  API_PROTOCOL,
  type ApiMessage,
  checkProtocol,
  decodeAsideOrder,
  decodeChange,
  decodeCommand,
  encodeCib,
  encodeDecision,
  encodeForecast,
  encodeSchedulerInput,
  encodeStatus,
  PROBLEMS_MAX,
  PROBLEMS_METADATA,
  PROTOCOL_METADATA,
  unpackAnswer,
} from "../../wire/index.ts";
import { renderLocalTime } from "../clock.ts";
import { hideSecrets } from "../event-log.ts";
import { metadataName, VALIDATE_TIMEOUT_MS } from "./agent-catalogue.ts";
import {
  type ApiServerParts,
  type CallTally,
  INTERNAL_ERROR,
  type Refusals,
  type StatusWatch,
} from "./api-parts.ts";
import { checkResourceChanges } from "./check-resource.ts";
import { checkWithResourceAgents } from "./check-with-agents.ts";

const CHANGES_MAX = 1000;
const FILES_MAX = 8;
/** Events in one answer: few enough not to block the agent. */
const EVENTS_MAX = 500;
const FENCING_REQUESTS = ["reboot", "off", "confirm", "forget"] as const;

/** The result of a call: a message, or an error. */
type Answer =
  | { readonly kind: "message"; readonly message: ApiMessage }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] }
  | { readonly kind: "failed"; readonly text: string }
  | { readonly kind: "forbidden" };

type Served = ApiServerParts & {
  readonly refused: CallTally;
  readonly watch: StatusWatch;
  /** Present: the clients may only read. */
  readonly refusals?: Refusals;
};
type Call = ServerUnaryCall<ApiMessage, ApiMessage>;
type Handler = (message: ApiMessage, parts: Served) => Promise<Answer> | Answer;

export function apiHandlers(
  parts: Served,
  problemList: MessageCodec,
): UntypedServiceImplementation {
  const checked = (handler: Handler) => unary(handler, parts, problemList, true);
  return {
    getVersion: unary(() => version(parts), parts, problemList, false),
    getStatus: checked(optional("status", () => getStatus(parts))),
    getCib: checked(() => getCib(parts)),
    apply: checked(apply),
    runCommand: checked(runCommand),
    readFiles: checked(readFiles),
    query: checked(query),
    inspectNow: checked(inspectNow),
    drill: checked(drill),
    stepAside: checked(stepAside),
    fence: checked(fence),
    listAgents: checked(listResourceAgents),
    describeAgent: checked(describeResourceAgent),
    listEvents: checked(optional("timeline", listEvents)),
    testAlerts: checked(optional("alerts", testAlerts)),
    watchStatus: (call: ServerWritableStream<ApiMessage, ApiMessage>) => watchStatus(call, parts),
  };
}

function optional(part: OptionalPart, handler: Handler): Handler {
  return async (message, parts) => {
    const handle = async () => handler(message, parts);
    return (
      (await (parts.boundary?.runAsync(part, handle) ?? handle())) ?? failedWith(INTERNAL_ERROR)
    );
  };
}

function unary(handler: Handler, parts: Served, problemList: MessageCodec, isChecked: boolean) {
  return (call: Call, callback: sendUnaryData<ApiMessage>): void => {
    const refusal = isChecked ? refuseProtocol(call.metadata, parts) : null;
    const answer = async (): Promise<Answer> => {
      if (refusal !== null) return failedWith(refusal);
      return isForbidden(call, parts) ? { kind: "forbidden" } : handler(call.request, parts);
    };
    answer().then(
      (ended) => respond(ended, callback, problemList),
      (error: unknown) => {
        // A broken invariant ends the process, so it is thrown outside of the promise.
        setImmediate(() => {
          throw error;
        });
      },
    );
  };
}

function refuseProtocol(metadata: Metadata, { release, refused }: Served): string | null {
  const texts = metadata.get(PROTOCOL_METADATA).filter((value) => typeof value === "string");
  // grpc-js joins values of one name on the wire, and does not take them apart again.
  const versions = texts.flatMap((text) => text.split(/, */));
  const refusal = checkProtocol(versions, release);
  if (refusal !== null) refused.noteRefused("wrongVersion");
  return refusal;
}

function isForbidden(call: Call, { refusals }: Served): boolean {
  const name = call.getPath().split("/").at(-1) ?? "";
  if (refusals === undefined || isReading(name, call.request)) return false;
  refusals.note(name, call.request);
  return true;
}

function respond(
  answer: Answer,
  callback: sendUnaryData<ApiMessage>,
  problemList: MessageCodec,
): void {
  if (answer.kind === "message") {
    callback(null, answer.message);
  } else if (answer.kind === "failed") {
    callback({ code: GRPC.FAILED_PRECONDITION, details: answer.text });
  } else if (answer.kind === "forbidden") {
    const details = `only root and members of the group ${CHANGING_GROUP} may do this`;
    callback({ code: GRPC.PERMISSION_DENIED, details });
  } else {
    const problems = answer.problems.slice(0, PROBLEMS_MAX).map(shorten);
    const metadata = new Metadata();
    metadata.set(PROBLEMS_METADATA, problemList.serialize({ problems }));
    const details = summarize(answer.problems);
    callback({ code: GRPC.INVALID_ARGUMENT, details, metadata });
  }
}

/** The first problem, for clients that do not decode the list. */
function summarize([first, ...others]: readonly Problem[]): string {
  if (first === undefined) return "the request was refused";
  const more = others.length === 0 ? "" : ` (and ${others.length} more in ${PROBLEMS_METADATA})`;
  // grpc-js cannot encode half of a surrogate pair, which shortening may leave.
  return Buffer.from(renderProblem(shorten(first)) + more).toString();
}

/** Metadata has to stay small, whatever a client sent. */
function shorten({ code, path, found, expected }: Problem): Problem {
  const cut = (text: string): string => (text.length > 300 ? `${text.slice(0, 299)}…` : text);
  return { code, path: cut(path), found: cut(found), expected: cut(expected) };
}

function version({ release }: ApiServerParts): Answer {
  const { min, max } = API_PROTOCOL;
  return answerWith({ release, protocolMin: min, protocolMax: max });
}

async function getStatus(parts: Served): Promise<Answer> {
  const reply = await parts.handle({ kind: "getStatus" });
  if (reply.kind !== "status") return unexpected(reply);
  // The core knows no wall clock.
  const nowWallMs = reply.status.nowWallMs === 0 ? Date.now() : reply.status.nowWallMs;
  return answerWith({ status: encodeStatus({ ...parts.refused.addTo(reply.status), nowWallMs }) });
}

async function getCib(parts: ApiServerParts): Promise<Answer> {
  const reply = await parts.handle({ kind: "getCib" });
  return reply.kind === "cib" ? answerWith({ cib: encodeCib(reply.cib) }) : unexpected(reply);
}

/** Null when the agent gives no configuration, as while it shuts down. */
async function readCib(parts: ApiServerParts): Promise<Cib | null> {
  const reply = await parts.handle({ kind: "getCib" });
  return reply.kind === "cib" ? reply.cib : null;
}

async function readNodeAddresses(parts: ApiServerParts): Promise<readonly string[]> {
  const reply = await parts.handle({ kind: "getStatus" });
  return reply.kind === "status" ? reply.status.nodes.flatMap(({ addresses }) => addresses) : [];
}

/** Asks each node. The monitor expects "not running", so it fails where the resource is active. */
async function isActive(
  { id, agent, parameters }: Pick<Primitive, "id" | "agent" | "parameters">,
  parts: ApiServerParts,
): Promise<boolean> {
  const order: OperationRequest = {
    resource: id,
    agent,
    parameters,
    operation: "monitor",
    // A recurring monitor changes nothing; a probe would begin to renew the address that it finds.
    intervalMs: VALIDATE_TIMEOUT_MS,
    timeoutMs: VALIDATE_TIMEOUT_MS,
    checkLevel: 0,
    expectedStatus: OCF_STATUS.notRunning,
    onFail: "ignore",
    digest: "",
  };
  const nodes = (await readCib(parts))?.nodes ?? [];
  const replies = await Promise.all(
    nodes.map(({ name }) => parts.handle({ kind: "tryMonitor", node: name, order })),
  );
  return replies.some((reply) => reply.kind === "done" && reply.notes.length > 0);
}

async function apply(message: ApiMessage, parts: ApiServerParts): Promise<Answer> {
  const list = asList(message["changes"]);
  if (list.length > CHANGES_MAX)
    return failedWith(`${list.length} changes, at most ${CHANGES_MAX}`);
  const changes = list.map(decodeChange);
  const known = changes.filter((change) => change !== null);
  if (known.length < changes.length) return failedWith("a change that this release does not know");
  const isDryRun = message["isDryRun"] === true;
  const isForced = message["isForced"] === true;
  const checked = await checkResourceChanges(known, {
    agents: parts.agents,
    readCib: () => readBase(known, parts),
    readNodeAddresses: () => readNodeAddresses(parts),
    isActive: (resource) => isActive(resource, parts),
    isForced,
    withoutDefaultOperations: message["withoutDefaultOperations"] === true,
  });
  if (checked.kind === "refused") return checked;
  const isAgreed = isForced || message["isAgreed"] === true;
  const mayMove = isDryRun ? message["withArrivals"] !== true : isAgreed;
  const problems = await checkWithResourceAgents(checked.changes, parts, { isForced, mayMove });
  if (problems.length > 0) return { kind: "refused", problems };
  const command = hideSecrets(textOf(message["command"]), checked.secrets);
  const reply = await parts.handle({
    kind: "apply",
    changes: checked.changes,
    isDryRun,
    by: textOf(message["by"]),
    atWallMs: Date.now(),
    asked: askedBy(command, message),
  });
  if (reply.kind !== "applied") return unexpected(reply);
  const { cibVersion, savedOn, decisions, input, forecast } = reply;
  const warnings = checked.tolerated.map((problem) => `Warning: ${renderProblem(problem)}`);
  return answerWith({
    cibVersion,
    notes: [...warnings, ...reply.notes],
    savedOn,
    decisions: decisions.map(encodeDecision),
    schedulerInputJson: input === undefined ? "" : encodeSchedulerInput(input),
    ...(forecast === undefined ? {} : { forecast: encodeForecast(forecast) }),
  });
}

async function runCommand(message: ApiMessage, parts: ApiServerParts): Promise<Answer> {
  const command = decodeCommand(message["command"]);
  if (command === null) return failedWith("a command that this release does not know");
  const by = textOf(message["by"]);
  const asked = askedBy(hideSecrets(textOf(message["typed"])), message);
  const reply = await parts.handle({ kind: "command", command, by, atWallMs: Date.now(), asked });
  return reply.kind === "done" ? answerWith({ notes: reply.notes }) : unexpected(reply);
}

async function readFiles(message: ApiMessage, parts: ApiServerParts): Promise<Answer> {
  const given = asList(message["names"]);
  if (given.length > FILES_MAX) return failedWith(`${given.length} files, at most ${FILES_MAX}`);
  const names = given.map(textOf);
  const reply = await parts.handle({ kind: "readFiles", node: textOf(message["node"]), names });
  return reply.kind === "files" ? answerWith({ files: reply.files }) : unexpected(reply);
}

async function query(message: ApiMessage, parts: ApiServerParts): Promise<Answer> {
  const asked = parseQuery(textOf(message["queryJson"]));
  if (asked === null) return failedWith("a query that this release does not know");
  const given = await parts.handle({ kind: "query", node: textOf(message["node"]), query: asked });
  if (given.kind !== "files" && given.kind !== "answered") return unexpected(given);
  const result =
    given.kind === "files" ? resultOfQueryFile(given.files) : unpackAnswer(given.packedJson);
  return result.kind === "found" ? answerWith({ answerJson: result.json }) : unexpected(result);
}

async function inspectNow(message: ApiMessage, parts: ApiServerParts): Promise<Answer> {
  const reply = await parts.handle({ kind: "inspectNow", node: textOf(message["node"]) });
  return reply.kind === "done" ? answerWith({}) : unexpected(reply);
}

async function drill(message: ApiMessage, parts: ApiServerParts): Promise<Answer> {
  const order = parseDrillOrder(textOf(message["orderJson"]));
  if (order === null) return failedWith("an order that this release does not know");
  const reply = await parts.handle({ kind: "drill", node: textOf(message["node"]), order });
  return reply.kind === "done" ? answerWith({ progress: reply.notes[0] ?? "" }) : unexpected(reply);
}

async function stepAside(message: ApiMessage, parts: ApiServerParts): Promise<Answer> {
  const order = decodeAsideOrder(message);
  if (order === null) return failedWith("an order that this release does not know");
  const reply = await parts.handle({ kind: "stepAside", order });
  return reply.kind === "aside" ? answerWith(reply.progress) : unexpected(reply);
}

async function fence(message: ApiMessage, parts: ApiServerParts): Promise<Answer> {
  const what = FENCING_REQUESTS.find((known) => known === message["what"]);
  if (what === undefined) return failedWith("a request that this release does not know");
  const [node, by] = [textOf(message["node"]), textOf(message["by"])];
  const asked = askedBy(hideSecrets(textOf(message["typed"])), message);
  const reply = await parts.handle({ kind: "fencing", what, node, by, asked });
  return reply.kind === "done" ? answerWith({ notes: reply.notes }) : unexpected(reply);
}

async function listResourceAgents(
  message: ApiMessage,
  { agents }: ApiServerParts,
): Promise<Answer> {
  const filter = textOf(message["filter"]).toLowerCase();
  const found = (await agents.list()).filter(({ name }) => name.toLowerCase().includes(filter));
  return answerWith({ agents: found });
}

async function describeResourceAgent(
  message: ApiMessage,
  { agents }: ApiServerParts,
): Promise<Answer> {
  const asked = textOf(message["name"]);
  const names = (await agents.list()).map(({ name }) => name);
  const name = asked.includes(":")
    ? asked
    : (names.find((each) => each.split(":").at(-1)?.toLowerCase() === asked.toLowerCase()) ??
      asked);
  const agent = await agents.find(name);
  if (typeof agent === "string") {
    const path = `agent "${asked}"`;
    return {
      kind: "refused",
      problems: [{ code: "unknown-agent", path, found: "", expected: agent }],
    };
  }
  const { metadata } = agent;
  const parameters = metadata.parameters.map((parameter) => ({
    ...parameter,
    defaultValue: parameter.defaultValue ?? "",
  }));
  return answerWith({ ...metadata, name: metadataName(metadata), parameters });
}

async function listEvents(message: ApiMessage, { readEvents }: ApiServerParts): Promise<Answer> {
  const [node, after] = [textOf(message["node"]), textOf(message["after"])];
  const page = await readEvents?.(node, {
    after: after === "" ? 0 : eventNumber({ id: after }),
    sinceMs: Number(message["sinceMs"]) || 0,
    countMax: EVENTS_MAX,
  });
  return answerWith({ events: page?.events ?? [], hasMore: page?.hasMore === true });
}

async function testAlerts(message: ApiMessage, parts: ApiServerParts): Promise<Answer> {
  const id = textOf(message["id"]);
  const alerts = (await readCib(parts))?.alerts ?? [];
  if (id !== "" && alerts.every((alert) => alert.id !== id)) {
    const problem = { code: "no-such-alert", path: `alert "${id}"`, found: "" };
    return { kind: "refused", problems: [{ ...problem, expected: "does not exist" }] };
  }
  return answerWith({ tests: (await parts.testAlerts?.(id)) ?? [] });
}

/** The configuration that changes are made to: the present one, unless the first replaces it. */
async function readBase([first]: readonly Change[], parts: ApiServerParts): Promise<Cib | null> {
  if (first?.kind !== "replaceConfiguration") return readCib(parts);
  const asked = { changes: [first], isDryRun: true, by: "", atWallMs: Date.now() };
  const reply = await parts.handle({ kind: "apply", ...asked });
  return reply.kind === "applied" ? (reply.input?.cib ?? null) : null;
}

function askedBy(command: string, message: ApiMessage): Asked {
  const terminal = textOf(message["terminal"]);
  const at = renderLocalTime(Date.now()).slice(0, -":ss".length);
  return { command, at, ...(terminal === "" ? {} : { terminal }) };
}

function watchStatus(call: ServerWritableStream<ApiMessage, ApiMessage>, parts: Served): void {
  const refusal = refuseProtocol(call.metadata, parts);
  const serve = () => parts.watch.serve(call, parts);
  if (refusal === null) void (parts.boundary?.runAsync("status", serve) ?? serve());
  else call.emit("error", { code: GRPC.FAILED_PRECONDITION, details: refusal });
}

function answerWith(message: ApiMessage): Answer {
  return { kind: "message", message };
}

function failedWith(text: string): Answer {
  return { kind: "failed", text };
}

function unexpected(reply: ApiReply): Answer {
  if (reply.kind === "refused" || reply.kind === "failed") return reply;
  return failedWith(`the agent gave an unexpected reply, "${reply.kind}"`);
}

function textOf(value: unknown): string {
  return typeof value === "string" ? value : "";
}

// The calls that a client on the socket for readers may make. All others are refused there, and
// logged.

/** Access that a call needs; a function where that depends on the request. */
type Access = "read" | "change" | ((request: ApiMessage) => "read" | "change");

/** Each call by its name in the API. One that is missing here counts as a change. */
export const ACCESS_BY_CALL: Readonly<Record<string, Access>> = {
  GetVersion: "read",
  GetStatus: "read",
  WatchStatus: "read",
  GetCib: "read",
  Apply: ({ isDryRun, changes }) =>
    isDryRun === true && asList(changes).every(asksNoResourceAgent) ? "read" : "change",
  RunCommand: "change",
  // World-readable files only. A report and the entries of a map may hold secrets.
  ReadFiles: ({ names }) =>
    asList(names)
      .map(String)
      .some((name) => parseReportPart(name) !== null || isClosed(parseQueryFile(name)))
      ? "change"
      : "read",
  Query: ({ queryJson }) => (isClosed(parseQuery(textOf(queryJson))) ? "change" : "read"),
  // Runs the agents' own checks of what is configured, as the cluster does every half minute.
  InspectNow: "read",
  Drill: "change",
  StepAside: "change",
  Fence: "change",
  ListAgents: "read",
  DescribeAgent: "read",
  ListEvents: "read",
  TestAlerts: "change",
};

function isClosed(asked: NodeQuery | null): boolean {
  return asked !== null && !isQueryForReaders(asked);
}

/** A dry run of any other change makes agents run, as root, whatever its parameters name. */
function asksNoResourceAgent(message: unknown): boolean {
  const change = decodeChange(message);
  return change !== null && !isForResourceAgents(change);
}

export function isReading(call: string, request: ApiMessage): boolean {
  const access = Object.hasOwn(ACCESS_BY_CALL, call) ? ACCESS_BY_CALL[call] : undefined;
  return (typeof access === "function" ? access(request) : access) === "read";
}
