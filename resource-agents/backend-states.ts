import type { BackendMode } from "../base/index.ts";

/** The backends of a running server. */
export interface BackendStates {
  /** Differs after each start and reload, which forget the modes. */
  readonly worker: string;
  /** True: a new worker takes modes from a file, which may be out of date. */
  readonly loadsModes: boolean;
  /** True: the configuration that it has loaded is not known, and may have set these modes. */
  readonly mayBeConfigured?: boolean;
  /** True: `modes` has every backend of this worker in every reading. */
  readonly hasAll?: boolean;
  /**
   * By the names that the server has for them. Where it has several copies of a backend, a blank
   * and a word that tells them apart follow the name.
   */
  readonly modes: Readonly<Record<string, BackendMode>>;
  /** The verdicts of the server's own checks, by `host:port`. */
  readonly checks: Readonly<Record<string, "up" | "down" | "pending">>;
  /** Why a backend that is ordered out cannot be read. */
  readonly problem?: string;
}

/** What a reading is for. A server that is costly to ask may repeat its other answers. */
export interface BackendReading {
  /** The orders for this server. */
  readonly ordered: ReadonlyMap<string, BackendMode>;
  /** `change`: clients may move, or the server is about to forget. `list`: a person asks. */
  readonly cause: "routine" | "change" | "list";
}
