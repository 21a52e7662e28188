/** Orders with which `lbctl drill` tries a failover on a pair in production. */
import { parseJson } from "../../../base/index.ts";
import { hasShape } from "./configuration/check-shape.ts";
import { choice, INTEGER, kind, oneOf, TEXT, VALUES, type ValueOf } from "./configuration/shape.ts";

/** Everything that can be done to the node that serves. */
export const DRILL_SCENARIOS = [
  "switchover",
  "server-killed",
  "agent-killed",
  "heartbeat-cut",
  "host-crash",
] as const;

/** One of `DRILL_SCENARIOS`. */
export type DrillScenario = (typeof DRILL_SCENARIOS)[number];

/**
 * Time without a message from `lbctl` after which a drill ends by itself. Messages come each
 * second; this leaves room for a busy host.
 */
export const DRILL_LEASE_MS = 10_000;

const ID = { id: TEXT };
const SCENARIO = { scenario: choice(DRILL_SCENARIOS) };

const DRILL_ORDER = oneOf(
  // To the passive node, which measures: the drill begins.
  kind("begin", { ...ID, ...SCENARIO, by: TEXT, promisedMs: INTEGER }),
  // To the passive node: the drill goes on.
  kind("goOn", ID),
  // To the passive node: move the resources back, and keep the measurements.
  kind("end", { ...ID, result: VALUES }),
  // To the node that serves: cause the failure.
  kind("strike", { ...ID, ...SCENARIO }),
  // To the node that was struck: forget the failures that the drill caused.
  kind("forget", ID),
);

/** One order of a drill; all orders of a drill carry its id. */
export type DrillOrder = ValueOf<typeof DRILL_ORDER>;

/** Progress of a drill, from the node that measures: `returning` while resources move back. */
export type DrillProgress = "open" | "returning" | "over";

/** Parses an order from JSON; null: it is invalid, or from a newer release. */
export function parseDrillOrder(text: string): DrillOrder | null {
  const order = parseJson(text);
  return hasShape(DRILL_ORDER, order) ? order : null;
}
