/** What a status says about clients, for the judge. */
import { ratePair } from "../../../agent/core/inspection/index.ts";
import type { ClusterStatus } from "../../../agent/core/model/index.ts";

/**
 * - `outage`: clients are not served.
 * - `warning`: many requests fail, or a port was never reached.
 * - `doubt`: the service is in danger, and no failed request is claimed.
 * - `served`: nothing is said against the service. A warning about the standby does not count.
 * - `excused`: the node cannot know, or an operator has closed the site or switched the watch off.
 */
export type Claim = "outage" | "warning" | "doubt" | "served" | "excused";

/** The findings that say that requests have failed. */
const WARNINGS: readonly string[] = ["clients-partly-served", "port-never-reached"];

export function claimOf(status: ClusterStatus): Claim {
  const { level, basis } = ratePair(status);
  if (level === "not-served") return "outage";
  const { clients = null, watched = [], findings } = status;
  const isUnwatched = clients === null && watched.length === 0;
  const isPlanned = level === "disabled" || clients?.level === "maintenance";
  if (isUnwatched || isPlanned || basis === "cut-off" || basis === "owner-lost") return "excused";
  const isWarned = findings.some(({ code }) => WARNINGS.includes(code));
  if (isWarned && level !== "protected") return "warning";
  const isInDoubt = level === "unknown" || findings.some(({ affects }) => affects === "service");
  return isInDoubt ? "doubt" : "served";
}
