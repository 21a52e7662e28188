/**
 * A resource agent's answer to "could you start here?", and its form in the messages between the
 * nodes. The status makes a finding of it. Older releases send only the first three members.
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
    | "program-replaced"
    | "second-server"
    | "server-starts-itself"
    | "serves-old-certificate"
    | "tool-missing"
    | "unknown-names";
}
