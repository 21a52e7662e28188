/** How many real clients fail, and the backends behind them. */

/**
 * `outage`: most clients fail. `partial`: a large share does, of something that had worked.
 * `unreached`: clients try a server that none has ever reached. `fine`: none of these.
 */
export const CLIENT_CONDITIONS = ["outage", "partial", "unreached", "fine"] as const;

/** One of `CLIENT_CONDITIONS`. */
export type ClientCondition = (typeof CLIENT_CONDITIONS)[number];

/** A group of backends, as the host with the address sees it. */
export interface BackendGroupStatus {
  readonly resource: string;
  readonly name: string;
  /** The first few as `HOST:PORT`, and the number of all. */
  readonly members: readonly string[];
  readonly count: number;
  readonly state: "ok" | "failing" | "maintenance" | "unknown";
}

/** The condition of the clients, and what is to blame for it. */
export interface ClientConditionStatus {
  readonly condition?: ClientCondition;
  /** The paths, backends of HAProxy or ports that fail. Empty also where no part is to blame. */
  readonly parts?: readonly string[];
  readonly backends?: readonly BackendGroupStatus[];
}
