/** The watchdogs of both hosts, as `cluster.yaml` names them. */
export interface WatchdogConfig {
  /** A device such as `/dev/watchdog`, or the pipe of `lb-watchdog.service`. */
  readonly device: string;
  /** Timeout that is set before the device is opened; null: the device keeps its current one. */
  readonly timeoutMs: number | null;
}

/**
 * Treatment of the watchdog of a host. `fed`: the host goes on; `starved`: it is left to reset the
 * host; `off`: it is stopped, and does nothing.
 */
export type WatchdogFeeding = "fed" | "starved" | "off";

/** The watchdog of one host, as that host reports it. */
export interface WatchdogFacts {
  /** Time after the last feeding at which the host is reset; 0: nothing resets it. */
  readonly timeoutMs: number;
  /** Reason why the watchdog cannot be used, one line; "": it can be used, or is not wanted. */
  readonly problem: string;
}
