// The properties in which the pair of a seed differs from the one that `lbctl init` makes.

import type { NameValues } from "../../../agent/core/model/index.ts";
import { Dice } from "../dice.ts";
import { PROMISE_TIMEOUT_MS } from "../judge/limits.ts";

/** Values that an operator may have chosen, or that an upgraded pair has kept. */
export const OTHER_VALUES = {
  "auto-recovery": "false",
  "drain-timeout": "2s",
  "hold-connections": "false",
  "server-units": "false",
  "service-watch": "warn",
  "witness-fast-takeover": "false",
  "witness-promise-timeout": `${PROMISE_TIMEOUT_MS / 1000}s`,
} as const;

/**
 * Half of the seeds change nothing. The others take each of the other values at even odds.
 * `needsMoves`: the run is there to test the moves of the service watch, so that keeps its value.
 */
export function chooseProperties(seed: number, needsMoves: boolean): NameValues {
  const dice = new Dice(seed, "properties");
  if (dice.happens(500)) return {};
  const chosen = Object.entries(OTHER_VALUES).filter(() => dice.happens(500));
  return Object.fromEntries(chosen.filter(([name]) => !needsMoves || name !== "service-watch"));
}
