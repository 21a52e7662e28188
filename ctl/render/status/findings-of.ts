import { listFindings } from "../../../agent/core/inspection/index.ts";
import type { ClusterStatus, Finding } from "../../../agent/core/model/index.ts";

/**
 * The findings of a status. An agent of an older release, as during an upgrade, sends none: then
 * they are derived from the rest of the status.
 */
export function findingsOf(status: ClusterStatus): readonly Finding[] {
  return status.findings.length > 0 ? status.findings : listFindings(status);
}
