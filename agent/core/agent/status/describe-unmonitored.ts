/** Resources that run without a monitor: they count as started, whatever becomes of them. */
import { findMonitoring, type Monitoring } from "../../configuration/index.ts";
import {
  type Cib,
  type Finding,
  findingOf,
  listPrimitives,
  type ResourceId,
  type ResourceStatus,
  withoutNumber,
} from "../../model/index.ts";

/**
 * One finding for each such resource. Unmanaged resources have their own finding, and the readiness
 * check tests fence devices.
 */
export function explainUnmonitored(
  cib: Cib,
  resources: readonly ResourceStatus[],
): readonly Finding[] {
  const running = resources.filter(({ nodes, isManaged }) => nodes.length > 0 && isManaged);
  const ids = new Set(running.map(({ id }) => withoutNumber(id)));
  return listPrimitives(cib)
    .filter(({ id, agent }) => ids.has(id) && agent.standard !== "stonith")
    .flatMap((primitive) => tell(primitive.id, findMonitoring(cib, primitive)));
}

function tell(id: ResourceId, monitoring: Monitoring): readonly Finding[] {
  if (monitoring === "enabled") return [];
  const isDisabled = monitoring === "disabled";
  const why = isDisabled ? "its monitors are disabled" : "it has no recurring monitor";
  return [
    findingOf("no-monitor", {
      resource: id,
      summary: `not monitored: ${id}`,
      text: `A failure of ${id} would not be noticed: ${why}`,
      fix: isDisabled
        ? `lbctl resource manage ${id} --monitor`
        : `lbctl resource op add ${id} monitor interval=30s`,
    }),
  ];
}
