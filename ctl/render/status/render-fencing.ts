/** Fencings and watchdogs, as `lbctl stonith` shows them. */
import {
  type FencingRecord,
  type WatchdogsStatus,
  WITHOUT_END_MS,
} from "../../../agent/core/model/index.ts";
import { renderWallTime } from "../wall-time.ts";

/** One fencing as a line of `pcs stonith history`. */
export function renderFencing(record: FencingRecord): string {
  const { target, method, isOk, by, client, endedAtWallMs, reason } = record;
  const how = isOk ? "successful" : `failed (${reason})`;
  const at = `${isOk ? "completed" : "last-failed"}='${renderWallTime(endedAtWallMs)}'`;
  return `${method} of ${target} ${how}: by=${by.join(",")}, client=${client}, ${at}`;
}

/** One line for each host, and one on when a lost node is taken over. */
export function renderWatchdogs({ waitMs, nodes }: WatchdogsStatus): string {
  const lines = nodes.map(({ node, timeoutMs, problem }) => {
    const works = `resets the host ${timeoutMs / 1000} s after it was last fed`;
    const parts = [...(timeoutMs > 0 ? [works] : []), ...(problem === "" ? [] : [problem])];
    return `  * ${node}: ${parts.length === 0 ? "not fed" : parts.join("; ")}`;
  });
  const takeover =
    waitMs === WITHOUT_END_MS
      ? "A lost node is not taken over until an operator confirms that it is off"
      : `A lost node is taken over after ${waitMs / 1000} s`;
  return ["Watchdogs:", ...lines, takeover].join("\n");
}
