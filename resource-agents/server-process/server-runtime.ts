import type { RuntimeEntry, RuntimeItem } from "../../base/index.ts";

/**
 * What a list of runtime state is for. `decision`: whether to reload unasked, so it has whatever
 * might be lost. `warning`: people read it, so it leaves out what shows no sign of a change.
 */
export type RuntimeUse = "decision" | "warning";

/** Access to the state of a running server that a reload would reset. */
export interface ServerRuntime<Context> {
  /** The items that are compared between the hosts. Empty if the server does not run here. */
  readonly list?: (context: Context) => Promise<readonly RuntimeItem[]>;
  /** Further items, which are read only before a reload or a stop. */
  readonly listUncompared?: (context: Context, use: RuntimeUse) => Promise<readonly RuntimeItem[]>;
  /** The entries of a copyable item; null: they cannot be read. */
  readonly readEntries?: (
    context: Context,
    name: string,
  ) => Promise<readonly RuntimeEntry[] | null>;
  /** Replaces these entries without a reload. Null on success, otherwise the reason. */
  readonly writeEntries?: (
    context: Context,
    name: string,
    entries: readonly RuntimeEntry[],
  ) => Promise<string | null>;
  /**
   * Loads the certificates that have these files without a reload, unless it has read them. Returns
   * their number, or the reason why a reload is needed.
   */
  readonly commitCertificates?: (
    context: Context,
    paths: readonly string[],
  ) => Promise<number | string>;
  /**
   * The harm that a reload does to new clients while old connections are open, in words that
   * complete "a reload ..."; null: none.
   */
  readonly findReloadHarm?: (context: Context) => Promise<string | null>;
  /** The setting that cuts open connections some time after a reload; null: it is not set. */
  readonly findShutdownTimeout?: (context: Context) => Promise<ShutdownTimeout | null>;
}

export interface ShutdownTimeout {
  readonly directive: string;
  readonly ms: number;
}

const DAY_MS = 86_400_000;
const UNITS_MS: Readonly<Record<string, number>> = {
  ...{ us: 0.001, ms: 1, s: 1000, m: 60_000, h: 3_600_000 },
  ...{ d: DAY_MS, w: 7 * DAY_MS, M: 30 * DAY_MS, y: 365 * DAY_MS },
};

/** A time as nginx and HAProxy write it, such as `90s` or `1h 30m`. */
export function parseServerTimeMs(text: string, defaultUnit: "s" | "ms"): number {
  const parts = [...text.matchAll(/(\d+)([a-zM]*)/g)].map(
    ([, count, unit]) => Number(count) * (UNITS_MS[unit || defaultUnit] ?? 0),
  );
  return Math.floor(parts.reduce((sum, ms) => sum + ms, 0));
}
