/** What an operator has ordered for a backend of a running server. */
export type BackendMode = "ready" | "drain" | "maint";

/** The backends of a running server. */
export interface BackendStates {
  /** Differs after each start and reload, which forget the modes. */
  readonly worker: string;
  /** True: a new worker takes modes from a file, which may be out of date. */
  readonly loadsModes: boolean;
  /** By the names that the server has for them. */
  readonly modes: Readonly<Record<string, BackendMode>>;
  /** The verdicts of the server's own checks, by `host:port`. */
  readonly checks: Readonly<Record<string, "up" | "down" | "pending">>;
}
