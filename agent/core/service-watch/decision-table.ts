/**
 * The one table that decides the level of a fault and whether it moves the service.
 * docs/reference/service-watch.md shows it. A new case changes how an input is measured, or is
 * documented as a limit. It does not add a row.
 */
import { assert } from "../../../base/index.ts";

/** What was counted of the real clients that depend on the faulty part. */
export type ClientInput = "succeed" | "fail" | "uncounted";

/**
 * What is known about the cause.
 *
 * - `onlyHere`: the same probe fails here and works on the standby.
 * - `local`: this host produces the failures itself, and the standby is healthy.
 * - `maintenance`: an operator has declared it.
 * - `other`: load, limits, a fault of both hosts, or nothing proven yet.
 */
export type CauseInput = "onlyHere" | "local" | "maintenance" | "other";

/** One row of the table. `cause` null: any. */
export interface Decision {
  readonly clients: ClientInput;
  readonly cause: CauseInput | null;
  readonly level: "degraded" | "failing" | "maintenance" | "unknown";
  readonly action: "move" | "none";
}

/** The first row that fits decides. */
export const DECISIONS: readonly Decision[] = [
  { clients: "succeed", cause: null, level: "degraded", action: "none" },
  { clients: "fail", cause: "onlyHere", level: "failing", action: "move" },
  { clients: "fail", cause: "local", level: "failing", action: "move" },
  { clients: "fail", cause: "maintenance", level: "maintenance", action: "none" },
  { clients: "fail", cause: null, level: "failing", action: "none" },
  { clients: "uncounted", cause: "onlyHere", level: "unknown", action: "move" },
  { clients: "uncounted", cause: null, level: "unknown", action: "none" },
];

/** Looks up the row for these inputs. */
export function decide(clients: ClientInput, cause: CauseInput): Decision {
  const row = DECISIONS.find((one) => one.clients === clients && (one.cause ?? cause) === cause);
  assert(row !== undefined, `no decision for clients "${clients}" and cause "${cause}"`);
  return row;
}
