import type { FencingRecord } from "../../../agent/core/model/index.ts";
import { renderWallTime } from "../wall-time.ts";

/** One fencing as a line of `pcs stonith history`. */
export function renderFencing(record: FencingRecord): string {
  const { target, method, isOk, by, client, endedAtWallMs, reason } = record;
  const how = isOk ? "successful" : `failed (${reason})`;
  const at = `${isOk ? "completed" : "last-failed"}='${renderWallTime(endedAtWallMs)}'`;
  return `${method} of ${target} ${how}: by=${by.join(",")}, client=${client}, ${at}`;
}
