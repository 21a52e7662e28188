/** How actions and commands end. */

/** Exit statuses of resource agents by the OCF API 1.1; the last three are Pacemaker's. */
export const OCF_STATUS = {
  ok: 0,
  error: 1,
  invalidParameter: 2,
  unimplemented: 3,
  insufficientPrivileges: 4,
  notInstalled: 5,
  notConfigured: 6,
  notRunning: 7,
  promoted: 8,
  failedPromoted: 9,
  /** It works, but not fully: counts as 0. */
  degraded: 190,
  /** The same for a promoted resource: counts as 8. */
  degradedPromoted: 191,
  unknown: 193,
} as const;

/**
 * A resource agent's answer to "could you start here?", and its form in the messages between the
 * nodes. The status makes a finding of it.
 */
export interface Obstacle {
  /** `blocks`: a start here would fail. `warns`: it would start, but something needs attention. */
  readonly severity: "blocks" | "warns";
  /** One line: the thing, its value, what was expected. Never a secret. */
  readonly problem: string;
  /**
   * A shell command that fixes the problem or shows more about it. If it has to be fixed by hand,
   * the command that verifies the fix. "": none is known.
   */
  readonly remedy: string;
  /** True: the cause is outside the hosts, and clients meet it whichever of them serves. */
  readonly isShared?: boolean;
  /** True: clients lose something in every move, such as their sessions. */
  readonly isCostOfMove?: boolean;
  /** True: the remedy shows more, and fixes nothing. */
  readonly onlyShows?: boolean;
  /** The problem without the advice in it, if it has any. */
  readonly summary?: string;
  /** Set for the problems that other code has to recognize. */
  readonly code?:
    | "certificate-expired"
    | "device-says-off"
    | "files-unread"
    | "nft-missing"
    | "owner-hidden"
    | "port-taken"
    | "placeholder-certificate"
    | "program-replaced"
    | "second-server"
    | "server-starts-itself"
    | "serves-old-certificate"
    | "share-hangs"
    | "tool-missing"
    | "unknown-names";
}

// The error of `lbctl` as data, for the product's own programs that run it.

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
