/** Signals that this process gets, and files that it may use. */

import { accessSync } from "node:fs";

/** Ctrl-C, a request to end, and a terminal that is gone. */
export const ENDING_SIGNALS = ["SIGINT", "SIGTERM", "SIGHUP"] as const;

/** Handles the first of each of these signals; the returned function cancels that. */
export function onSignals(signals: readonly NodeJS.Signals[], handle: NodeJS.SignalsListener) {
  for (const signal of signals) process.once(signal, handle);
  return (): void => {
    for (const signal of signals) process.off(signal, handle);
  };
}

/** `mode` is one of `fs.constants`, such as `X_OK`. */
export function mayAccess(path: string, mode: number): boolean {
  try {
    accessSync(path, mode);
    return true;
  } catch {
    return false;
  }
}
