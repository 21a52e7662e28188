import type { AlertTest, ApiReply, ApiRequest, NodeName } from "../../core/model/index.ts";
import type { EventPage, EventQuery } from "../journal/index.ts";
import type { WriteLog } from "../log/index.ts";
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
