/** The error of `lbctl` as data, for the product's own programs that run it. */

/** With this variable in its environment, `lbctl` ends its standard error with a line of JSON. */
export const ERRORS_AS_JSON = "LBCTL_ERRORS_AS_JSON";

/** `no-access`: the user may not ask the agent. */
export interface CommandError {
  readonly code: "no-access" | "";
  readonly lines: readonly string[];
}

/** The error in that line; null: the program ended in another way, such as by a signal. */
export function parseCommandError(stderr: string): CommandError | null {
  try {
    const last = JSON.parse(stderr.trimEnd().split("\n").at(-1) ?? "");
    return Array.isArray(last?.lines) ? last : null;
  } catch {
    return null;
  }
}
