import type { Instant } from "../../base/index.ts";

/** This node's monotonic clock, and the one timer of the driver. */
export interface Clock {
  now(): Instant;
  /** Wall-clock milliseconds since 1970: for people to read, and for rules on dates. */
  wallMs(): number;
  /** Calls the driver once at this instant, replacing any earlier request. Null cancels it. */
  wakeAt(at: Instant | null): void;
}
