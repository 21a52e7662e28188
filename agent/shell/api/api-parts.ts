import type { AlertTest, ApiReply, ApiRequest, NodeName } from "../../core/model/index.ts";
import type { ApiMessage } from "../../wire/index.ts";
import { hideSecrets, type WriteLog } from "../event-log.ts";
import type { EventPage, EventQuery } from "../journal.ts";
import type { ResourceAgentCatalogue } from "./agent-catalogue.ts";
import type { StatusWatch } from "./status-watch.ts";

export interface ReaderParts {
  /** Like the server's `handle`, with secrets removed. */
  readonly handle: (request: ApiRequest) => Promise<ApiReply>;
  /** Logs the commands that readers are refused. */
  readonly log: WriteLog;
}

export interface ApiServerParts {
  /** The socket for full access. The socket for readers is beside it. */
  readonly socketPath: string;
  readonly release: string;
  readonly agents: ResourceAgentCatalogue;
  /** Passes a request to the core and gives its reply. Never rejects. */
  readonly handle: (request: ApiRequest) => Promise<ApiReply>;
  /** Events of one node, as far as they are known here. Never rejects. Absent: none are kept. */
  readonly readEvents?: (node: NodeName, query: EventQuery) => Promise<EventPage>;
  /** The number of events that were kept since the start. Absent: none are kept. */
  readonly countEvents?: () => number;
  /** Gets notice of changes. Absent: a client that watches gets the status once. */
  readonly watch?: StatusWatch;
  /** Calls the recipients of an alert; "": of all. Never rejects. Absent: there are no alerts. */
  readonly testAlerts?: (id: string) => Promise<readonly AlertTest[]>;
  /** For read-only clients. Absent: there is no socket for them. */
  readonly readers?: ReaderParts;
}

// Records refused requests, at a limited rate so that a loop of them cannot fill the journal.

/** Window for the limit on lines. Within it, a user's repeated command is logged once. */
const WINDOW_MS = 3_600_000;
const LINES_MAX = 20;

/** Logs refused requests: at most 20 an hour, each with the number of those that were left out. */
export class Refusals {
  readonly #log: WriteLog;
  readonly #now: () => number;
  readonly #seen = new Set<string>();
  #beganAtMs = Number.NEGATIVE_INFINITY;
  #leftOut = 0;

  /** `now` is monotonic, in milliseconds. */
  constructor(log: WriteLog, now: () => number) {
    this.#log = log;
    this.#now = now;
  }

  /** `call` is logged when the client gives no command line. */
  note(call: string, request: ApiMessage): void {
    const { by, terminal } = request;
    const command = request["typed"] ?? request["command"];
    const fields = {
      by: typeof by === "string" ? hideSecrets(by) : "",
      command: typeof command === "string" && command !== "" ? hideSecrets(command) : call,
      ...(typeof terminal === "string" && terminal !== "" ? { terminal } : {}),
    };
    if (this.#now() - this.#beganAtMs >= WINDOW_MS) {
      this.#seen.clear();
      this.#beganAtMs = this.#now();
    }
    const key = JSON.stringify([fields.by, fields.command]);
    if (this.#seen.has(key) || this.#seen.size >= LINES_MAX) {
      this.#leftOut += 1;
      return;
    }
    this.#seen.add(key);
    const leftOut = this.#leftOut === 0 ? {} : { leftOut: this.#leftOut };
    this.#leftOut = 0;
    this.#log({ level: "warning", event: "commandRefused", fields: { ...fields, ...leftOut } });
  }
}
