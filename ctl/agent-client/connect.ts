/** The connection to the agent on this host. Loads gRPC, so it is imported when it is needed. */
import {
  Client,
  type ClientOptions,
  credentials,
  status as GRPC,
  Metadata,
  type MethodDefinition,
  type ServiceError,
} from "@grpc/grpc-js";
import {
  findAllOutages,
  type Outage,
  orderEvents,
  outageFacts,
} from "../../agent/core/journal/index.ts";
import {
  type AlertTest,
  type AsideOrder,
  type AsideProgress,
  type Change,
  type Cib,
  type ClusterEvent,
  type ClusterStatus,
  type Command,
  type Decision,
  type DrillOrder,
  type FencingRequest,
  isReleasedWord,
  isReleaseTooOld,
  type NodeQuery,
  OLDEST_PEER,
  type SchedulerInput,
  type ShownFile,
} from "../../agent/core/model/index.ts";
import {
  type ApiMessage,
  decodeAsideProgress,
  decodeCib,
  decodeDecision,
  decodeProblems,
  decodeSchedulerInput,
  decodeStatus,
  encodeChange,
  encodeCommand,
  PROBLEMS_METADATA,
  PROTOCOL_METADATA,
  spokenProtocols,
} from "../../agent/wire/index.ts";
import { asList, isObject } from "../../base/index.ts";
import { type ApiDefinition, loadApiDefinition } from "../../proto/api-definition.ts";
import { readingSocket } from "../../proto/sockets.ts";
import {
  AgentEndedError,
  type CtlError,
  failed,
  refused,
  refusedBy,
  unreachable,
} from "../ctl-error.ts";
import { withHeld } from "../host/held-addresses.ts";
import type { Paths } from "../paths.ts";
import { type FoundAgent, mayNotChange, noAgent } from "./find-agent.ts";

const READ_TIMEOUT_MS = 5_000;
const CHANGE_TIMEOUT_MS = 60_000;
/** Before these changes a server tests its configuration, which may take a minute. */
const TESTED_CHANGES: readonly string[] = ["createResource", "updateResource"];
const TESTED_TIMEOUT_MS = 180_000;
/** Room for a whole configuration with the histories of both nodes. */
const REPLY_BYTES_MAX = 64 * 1024 * 1024;
/** Interval at which a watching client checks that the agent answers, and its timeout. */
const ALIVE_EVERY_MS = 5_000;
/** Stopping a node takes as long as the stops of its resources, and a reload may take as long. */
const LONG_TIMEOUT_MS = 600_000;
const LONG_COMMANDS: ReadonlySet<Command["kind"]> = new Set(["stopNode", "reloadResource"]);

export interface Applied {
  readonly cibVersion: string;
  readonly notes: readonly string[];
  readonly savedOn: readonly string[];
  readonly decisions: readonly Decision[];
  /**
   * The scheduler's input of a dry run, including the dry run that forecasts a real change. Null
   * after a real change without a forecast.
   */
  readonly input: SchedulerInput | null;
}

export interface ApplyOptions {
  readonly isDryRun?: boolean;
  readonly isForced?: boolean;
  readonly withoutDefaultOperations?: boolean;
  /** Running resources may move to a node that could not start them. */
  readonly isAgreed?: boolean;
  /** A dry run also asks the nodes to which something would move, and is refused if one cannot. */
  readonly withArrivals?: boolean;
  /** The request undoes the same command's own change, so there is no forecast or question. */
  readonly isUndo?: boolean;
  /** Stands in the timeline in place of the command line, for a later step of a command. */
  readonly command?: string;
}

/** The agent of this host. Each call throws `CtlError` when it does not succeed. */
export interface AgentClient {
  /** True: this user may only read. */
  readonly isForReaders?: boolean;
  getRelease(): Promise<string>;
  getStatus(): Promise<ClusterStatus>;
  getCib(): Promise<Cib>;
  apply(changes: readonly Change[], options?: ApplyOptions): Promise<Applied>;
  runCommand(command: Command): Promise<readonly string[]>;
  /** Texts of files as `node` has them; at most 8 names. */
  readFiles(node: string, names: readonly string[]): Promise<readonly ShownFile[]>;
  /** The JSON of the answer of `node`. Use `askNode`, which checks it. */
  query(node: string, query: NodeQuery): Promise<string>;
  /** Makes `node` check the requirements of its resources, and waits for that. */
  inspectNow(node: string): Promise<void>;
  /** Sends a drill order to `node`; returns the drill's progress. */
  drill(node: string, order: DrillOrder): Promise<string>;
  /** Gives, renews or ends an order to step aside. Answers within about a second. */
  stepAside(order: AsideRequest): Promise<AsideProgress>;
  /** Has `node` fenced by the other node, or marks it as fenced; returns lines to print. */
  fence(node: string, what: FencingRequest): Promise<readonly string[]>;
  /** Events of a node since `sinceMs` that follow the one with the id `after`; "": all of them. */
  listEvents(node: string, sinceMs: number, after: string): Promise<EventAnswer>;
  /** Notifies the recipients of an alert from this host; "": those of all alerts. */
  testAlerts(id: string): Promise<readonly AlertTest[]>;
  /**
   * Calls `show` with each new status until the agent ends, or hangs, or `signal` is aborted.
   * `eventsKept` changes when `listEvents` has something new.
   * With `awaitsQuiet`, the first status also waits until the changes have stopped for a moment.
   */
  watchStatus(show: ShowStatus, signal: AbortSignal, awaitsQuiet?: boolean): Promise<void>;
  close(): void;
}

/** An order to step aside; the client adds who gives it. */
export type AsideRequest = Omit<AsideOrder, "by">;

/** Receives each new status. `isQuiet`: nothing has changed in the moment before it. */
export type ShowStatus = (status: ClusterStatus, eventsKept: number, isQuiet?: boolean) => void;

/** The person who asks, such as `root via lbctl on ip1`, and the command line that was typed. */
export interface Person {
  readonly by: string;
  readonly command: string;
  /** `pts/0`; "": none, as in a script. */
  readonly terminal: string;
}

/** Events of one node, oldest first; `hasMore`: more follow the last one. */
interface EventAnswer {
  readonly events: readonly ClusterEvent[];
  readonly hasMore: boolean;
}

/** Connects to the agent that `findAgent` has found. Throws `CtlError` when there is no answer. */
export async function connectAgent(
  paths: Paths,
  { by, command, terminal }: Person,
  { socketPath, state }: FoundAgent,
): Promise<AgentClient> {
  if (state !== "answers") throw noAgent(paths, state);
  const calls = new Calls(socketPath, paths);
  // The command line is `typed` in every request but `Apply`.
  const person = { by, typed: command, terminal };
  return {
    isForReaders: socketPath === readingSocket(socketPath),
    getRelease: async () => String((await calls.unary("GetVersion", {}))["release"]),
    getStatus: async () => readStatus((await calls.unary("GetStatus", {}))["status"]),
    getCib: async () => decodeCib((await calls.unary("GetCib", {}))["cib"]),
    apply: async (changes, options = {}) => {
      const message = { changes: changes.map(encodeChange), by, command, terminal, ...options };
      const isTested = changes.some(({ kind }) => TESTED_CHANGES.includes(kind));
      const timeoutMs = isTested ? TESTED_TIMEOUT_MS : CHANGE_TIMEOUT_MS;
      const reply = await calls.unary("Apply", message, timeoutMs);
      return {
        cibVersion: String(reply["cibVersion"]),
        notes: texts(reply["notes"]),
        savedOn: texts(reply["savedOn"]),
        decisions: asList(reply["decisions"]).map(decodeDecision),
        input: decodeSchedulerInput(reply["schedulerInputJson"]),
      };
    },
    runCommand: async (wanted) => {
      const timeoutMs = LONG_COMMANDS.has(wanted.kind) ? LONG_TIMEOUT_MS : CHANGE_TIMEOUT_MS;
      const message = { command: encodeCommand(wanted), ...person };
      return texts((await calls.unary("RunCommand", message, timeoutMs))["notes"]);
    },
    readFiles: async (node, names) => {
      const reply = await calls.unary("ReadFiles", { node, names }, CHANGE_TIMEOUT_MS);
      return asList(reply["files"]).filter(isShownFile);
    },
    query: async (node, query) => {
      const message = { node, queryJson: JSON.stringify(query) };
      return String((await calls.unary("Query", message, CHANGE_TIMEOUT_MS))["answerJson"]);
    },
    inspectNow: async (node) => {
      await calls.unary("InspectNow", { node }, CHANGE_TIMEOUT_MS);
    },
    drill: async (node, order) => {
      const message = { node, orderJson: JSON.stringify(order), ...person };
      return String((await calls.unary("Drill", message, CHANGE_TIMEOUT_MS))["progress"]);
    },
    stepAside: async (order) =>
      decodeAsideProgress(
        await calls.unary("StepAside", { ...order, ...person }, CHANGE_TIMEOUT_MS),
      ),
    fence: async (node, what) => {
      return texts(
        (await calls.unary("Fence", { node, what, ...person }, LONG_TIMEOUT_MS))["notes"],
      );
    },
    listEvents: async (node, sinceMs, after) => {
      const reply = await calls.unary("ListEvents", { node, sinceMs, after }, CHANGE_TIMEOUT_MS);
      return {
        events: asList(reply["events"]).filter(isEvent),
        hasMore: reply["hasMore"] === true,
      };
    },
    testAlerts: async (id) => {
      const reply = await calls.unary("TestAlerts", { id, ...person }, LONG_TIMEOUT_MS);
      return asList(reply["tests"]).filter(isAlertTest);
    },
    watchStatus: (show, signal, awaitsQuiet = false) => calls.watch(show, signal, awaitsQuiet),
    close: () => calls.close(),
  };
}

/** Calls the agent's API methods by name, over one channel. */
class Calls {
  readonly #api: ApiDefinition;
  readonly #open: (options?: ClientOptions) => Client;
  readonly #client: Client;

  readonly #paths: Paths;

  constructor(socketPath: string, paths: Paths) {
    this.#paths = paths;
    this.#api = loadApiDefinition();
    this.#open = (options = {}) =>
      new Client(`unix:${socketPath}`, credentials.createInsecure(), {
        "grpc.enable_channelz": 0,
        "grpc.max_receive_message_length": REPLY_BYTES_MAX,
        ...options,
      });
    this.#client = this.#open();
  }

  unary(name: string, message: ApiMessage, timeoutMs = READ_TIMEOUT_MS): Promise<ApiMessage> {
    const method = this.#method(name);
    const metadata = protocolMetadata();
    const deadline = Date.now() + timeoutMs;
    return new Promise((resolve, reject) => {
      this.#client.makeUnaryRequest(
        method.path,
        method.requestSerialize,
        (bytes: Buffer): ApiMessage => ({ ...method.responseDeserialize(bytes) }),
        message,
        metadata,
        { deadline },
        (error, reply) => {
          if (error !== null) reject(this.#explain(error, timeoutMs));
          else resolve(reply ?? {});
        },
      );
    });
  }

  watch(show: ShowStatus, signal: AbortSignal, awaitsQuiet: boolean): Promise<void> {
    const method = this.#method("WatchStatus");
    const client = this.#open({
      "grpc.keepalive_time_ms": ALIVE_EVERY_MS,
      "grpc.keepalive_timeout_ms": ALIVE_EVERY_MS,
    });
    const watched = new Promise<void>((resolve, reject) => {
      const stream = client.makeServerStreamRequest(
        method.path,
        method.requestSerialize,
        (bytes: Buffer): ApiMessage => ({ ...method.responseDeserialize(bytes) }),
        { awaitsQuiet },
        protocolMetadata(),
      );
      signal.addEventListener("abort", () => stream.cancel(), { once: true });
      stream.on("data", (message: ApiMessage) => {
        const { status, eventsKept, isQuiet } = message;
        const decoded = decodeStatus(status);
        if (isReleaseTooOld(decoded.release)) reject(refuseOldAgent(decoded));
        else show(decoded, Number(eventsKept), isQuiet === true);
      });
      stream.on("end", resolve);
      stream.on("error", (error: ServiceError) => {
        if (error.code === GRPC.CANCELLED) resolve();
        else if (error.code !== GRPC.UNAVAILABLE) reject(this.#explain(error, 0));
        else reject(unreachable("lb-agent on this host has exited or is not responding"));
      });
    });
    return watched.finally(() => client.close());
  }

  close(): void {
    this.#client.close();
  }

  #method(name: string): MethodDefinition<object, object> {
    const method = this.#api.service[name];
    if (method === undefined) throw new Error(`the API has no ${name}`);
    return method;
  }

  #explain(error: ServiceError, timeoutMs: number): CtlError {
    switch (error.code) {
      case GRPC.INVALID_ARGUMENT: {
        const [bytes] = error.metadata.get(PROBLEMS_METADATA);
        if (!Buffer.isBuffer(bytes)) return refused(error.details);
        return refusedBy(decodeProblems(this.#api.problemList.deserialize(bytes)));
      }
      case GRPC.FAILED_PRECONDITION:
        return isReleasedWord("other-protocol", error.details)
          ? unreachable(error.details)
          : failed(error.details);
      case GRPC.PERMISSION_DENIED:
        return unreachable(mayNotChange());
      case GRPC.DEADLINE_EXCEEDED:
        return unreachable(
          withHeld(
            `lb-agent on this host did not answer within ${timeoutMs / 1000} s`,
            this.#paths,
          ),
        );
      case GRPC.CANCELLED:
      case GRPC.UNAVAILABLE:
        return new AgentEndedError();
      case GRPC.UNIMPLEMENTED:
        return unreachable(
          "lb-agent on this host is a different release and does not support this command",
        );
      default:
        return failed(error.details);
    }
  }
}

function protocolMetadata(): Metadata {
  const metadata = new Metadata();
  for (const version of spokenProtocols()) metadata.add(PROTOCOL_METADATA, version);
  return metadata;
}

function texts(value: unknown): readonly string[] {
  return asList(value).map((each) => String(each));
}

function isEvent(value: unknown): value is ClusterEvent {
  return isObject(value) && "code" in value && "fields" in value;
}

function isAlertTest(value: unknown): value is AlertTest {
  return isObject(value) && "to" in value && "said" in value;
}

function isShownFile(value: unknown): value is ShownFile {
  return isObject(value) && "text" in value && "problem" in value;
}

// The events of both nodes, from the agent of this host.

export interface History {
  /** The events of both nodes, merged into one sequence. */
  readonly events: readonly ClusterEvent[];
  readonly outages: readonly Outage[];
}

/** Reads the history since `sinceMs`, in wall-clock milliseconds. */
export async function readHistory(agent: AgentClient, sinceMs: number): Promise<History> {
  const [status, cib] = await Promise.all([agent.getStatus(), agent.getCib()]);
  const names = status.nodes.map(({ name }) => name);
  const lists = await Promise.all(
    names.map((node) => readEvents(agent, { node, sinceMs, after: "" })),
  );
  // A wrong clock may have dated older events into this period; ordering corrects their times.
  const events = orderEvents(lists).filter(({ atWallMs }) => atWallMs >= sinceMs);
  return { events, outages: findAllOutages(events, outageFacts(cib, status.resources)) };
}

/** Reads, page by page, a node's events since `sinceMs` that follow the event `after`. */
export async function readEvents(
  agent: AgentClient,
  from: { readonly node: string; readonly sinceMs: number; readonly after: string },
): Promise<readonly ClusterEvent[]> {
  const events: ClusterEvent[] = [];
  for (;;) {
    const after = events.at(-1)?.id ?? from.after;
    const page = await agent.listEvents(from.node, from.sinceMs, after);
    events.push(...page.events);
    if (!page.hasMore || page.events.length === 0) return events;
  }
}

function readStatus(message: unknown): ClusterStatus {
  const status = decodeStatus(message);
  if (isReleaseTooOld(status.release)) throw refuseOldAgent(status);
  return status;
}

/** The status of an agent that is too old lacks members, and might look healthy. */
function refuseOldAgent({ release }: ClusterStatus): CtlError {
  const needed = `lbctl needs ${OLDEST_PEER} or later`;
  return unreachable(`lb-agent on this host runs release ${release}, but ${needed}; restart it`);
}
