/** Whether this host has changes in content that is too large for the plan of a deployment. */
import { isAbsolute } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import type { ClusterStatus, DriftStatus } from "../../../agent/core/model/index.ts";
import { isWithin, type UncomparedReason } from "../../../base/index.ts";

const POLL_MS = 1000;
/** Five minutes, after which the agent gives up a scan. */
const POLLS_MAX = 300;

export interface UnreadContent {
  readonly resource: string;
  readonly unread: readonly string[];
}

export interface ComparisonPorts {
  /** Has both hosts compare their files now. False: one of them could not. */
  readonly compare: () => Promise<boolean>;
  readonly getStatus: () => Promise<Pick<ClusterStatus, "drift" | "localNode">>;
  /** Called once, if the comparison is not over when `compare` returns. */
  readonly onSlow: () => void;
  readonly pollMs?: number;
}

/** The unread places that this host has changed. Null: the comparison has no result. */
export async function listUnreadChanges(
  content: UnreadContent,
  { compare, getStatus, onSlow, pollMs = POLL_MS }: ComparisonPorts,
): Promise<readonly string[] | null> {
  if (!(await compare())) return null;
  for (let polls = 0; polls < POLLS_MAX; polls += 1) {
    const { drift, localNode } = await getStatus();
    const reasons = listReasons(drift, content);
    if (drift.comparedAtWallMs === 0 || reasons.includes("failed")) return null;
    if (!reasons.includes("pending")) {
      const own = drift.differences.filter(({ changedOn }) => changedOn?.includes(localNode));
      return content.unread.filter((place) => own.some(({ name }) => isWithin(name, place)));
    }
    if (polls === 0) onSlow();
    await sleep(pollMs);
  }
  return null;
}

/** A remark that names no path may concern any file of its server. */
function listReasons(
  { uncompared = [] }: DriftStatus,
  { resource, unread }: UnreadContent,
): readonly UncomparedReason[] {
  const isAbout = (name: string): boolean =>
    !isAbsolute(name) || unread.some((place) => isWithin(name, place) || isWithin(place, name));
  return uncompared
    .filter((remark) => remark.resource === resource && isAbout(remark.name))
    .map(({ reason }) => reason);
}
