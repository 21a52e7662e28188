/** Findings about nodes that could not be fenced, shown before one of them is lost. */
import type { Instant } from "../../../../base/index.ts";
import { type ClusterFinding, findingOf, type NodeName } from "../../model/index.ts";
import { isStonithEnabled } from "../queries/self-fencing.ts";
import { listUnfenceable, type Unfenceable } from "../queries/unfenceable.ts";
import type { AgentState } from "../state/agent-state.ts";
import { lacksFenceDevice } from "./why-nothing-starts.ts";

/** The reason why a node could not take over from the other one, in a few words; null: none. */
export function whyNotFenced(state: AgentState, node: NodeName, now: Instant): string | null {
  const other = listUnfenceable(state, now).find((one) => one.node !== node);
  return other === undefined ? null : summaryOf(other);
}

/** Names each node without a device. Readiness reports devices that do not answer. */
export function explainUnfenceable(state: AgentState, now: Instant): readonly ClusterFinding[] {
  if (lacksFenceDevice(state)) return [];
  const lookAt =
    (state.cib.fencingLevels ?? []).length === 0 ? "lbctl stonith config" : "lbctl stonith level";
  return listUnfenceable(state, now)
    .filter(({ why }) => why === "noDevice")
    .map((one) => {
      const summary = summaryOf(one);
      const text = `${summary}: if it is lost, nothing is taken over from it`;
      return findingOf("no-fence-device", { summary, text, lookAt });
    });
}

/** A device may answer every question and still switch nothing off: only an attempt shows that. */
export function explainFailedFencing({ cib, fencing }: AgentState): readonly ClusterFinding[] {
  const [last] = fencing.records;
  const isOver = fencing.open === null && last !== undefined && !last.isOk;
  if (!isOver || !isStonithEnabled(cib)) return [];
  const summary = `fencing of ${last.target} failed`;
  const text =
    `the last attempt to fence ${last.target} failed: ${last.reason}; once the cause is gone, ` +
    `"lbctl stonith history cleanup" forgets it`;
  return [findingOf("failed-fencing", { summary, text, lookAt: "lbctl stonith history" })];
}

function summaryOf({ node, why }: Unfenceable): string {
  return why === "noDevice"
    ? `no fence device can be used for ${node}`
    : `no fence device is known to work for ${node}`;
}
