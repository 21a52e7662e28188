/** Records what the agents of a live pair say about clients, for the judge of the rating. */
import type { ClusterStatus } from "../../../agent/core/model/index.ts";
import { judgeStatus } from "../../../ctl/render/status/render-verdict.ts";
import { claimOf } from "../../support/rating/claim-of.ts";
import type { Look } from "../../support/rating/judge-rating.ts";
import { monotonicMs, pause } from "../clock.ts";
import { askStatus } from "../pair/watch-status.ts";
import type { WatchedHost } from "./watch.ts";

const EVERY_MS = 1000;

export interface Ratings {
  /** Oldest first; it grows until `close`. */
  readonly looks: readonly Look[];
  /** The last status of each host that has given one. */
  readonly latest: ReadonlyMap<string, ClusterStatus>;
  readonly close: () => void;
}

/** Asks each host's API once a second, which starts no program. A host that is down is left out. */
export function followRatings(hosts: readonly WatchedHost[]): Ratings {
  const looks: Look[] = [];
  const latest = new Map<string, ClusterStatus>();
  let isClosed = false;
  const follow = async (host: WatchedHost): Promise<void> => {
    for (; !isClosed; await pause(EVERY_MS)) {
      const { name: node, initPid } = host;
      if (initPid === undefined) continue;
      const { value } = await askStatus({ initPid }).catch(() => ({ value: undefined }));
      if (value === undefined || isClosed) continue;
      const line = judgeStatus(value).state;
      looks.push({ at: monotonicMs(), node, claim: claimOf(value), line });
      latest.set(node, value);
    }
  };
  for (const host of hosts) void follow(host);
  const close = (): void => {
    isClosed = true;
  };
  return { looks, latest, close };
}
