// What really happened in a day, for the judge. The agents never see it.

import type { Side } from "../world/network.ts";
import type { Route, Span } from "./compose-site.ts";

/** One request that the watch has sent through its host's server. */
export interface WatchRequest {
  /** Negative during the setup of the pair. */
  readonly at: number;
  readonly side: Side;
  readonly path: string;
  readonly route: Route;
  /** The status of the answer; null: none came in time. */
  readonly status: number | null;
  readonly tookMs: number;
}

/** A time in which somebody waited for a route, or the moment at which a request failed. */
export interface Trouble {
  readonly route: Route;
  readonly span: Span;
}

/** A request that the application has answered with 2xx. */
export interface Success {
  readonly sentAt: number;
  readonly endedAt: number;
  readonly weight: number;
}

export class DayLedger {
  readonly watchRequests: WatchRequest[] = [];
  /** Of visitors and bots, because a server's records do not tell them apart. */
  readonly troubles: Trouble[] = [];
  readonly successes: Success[] = [];
  /** Paths that only the log has, and that the code which reads it has passed on. */
  readonly leakedPaths = new Set<string>();
}
