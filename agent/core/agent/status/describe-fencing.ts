/** Findings about nodes that could not be fenced, shown before one of them is lost. */
import type { Instant } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import {
  type Finding,
  type FindingCode,
  findingOf,
  inSentences,
  KEPT_BY,
  listPrimitives,
  type NodeName,
} from "../../model/index.ts";
import { propertiesOf } from "../queries/effective-values.ts";
import { lacksDevice } from "../queries/fencing-due.ts";
import { hasOtherFiles, hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import { isStonithEnabled } from "../queries/self-fencing.ts";
import { listUnfenceable, type Unfenceable } from "../queries/usable-devices.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Why a node would start nothing, in a few words, and the code of the finding that says so too. */
interface Hold {
  readonly reason: string;
  readonly code: FindingCode | "";
}

/** What keeps both nodes from taking anything over; null: nothing. */
export function whyNothingStarts(state: AgentState, now: Instant): Hold | null {
  const isOn = (name: string): boolean => readBoolean(propertiesOf(state, now), name, false);
  if (isOn("maintenance-mode")) return { reason: KEPT_BY.maintenance, code: "switched-on" };
  if (isOn("stop-all-resources")) return { reason: KEPT_BY.stopAll, code: "switched-on" };
  if (lacksFenceDevice(state)) return { reason: KEPT_BY.noFenceDevice, code: "no-fence-device" };
  if (hasOtherFiles(state)) return { reason: "cluster.yaml differs", code: "other-files" };
  const isStalled = hasPeer(state) && !isMeetingOver(state) && state.meeting.problem !== null;
  return isStalled ? { reason: "the nodes do not agree", code: "no-agreement" } : null;
}

/** True when there are resources, fencing is on, and there is no device. */
export function lacksFenceDevice(state: AgentState): boolean {
  return listPrimitives(state.cib).length > 0 && lacksDevice(state);
}

/** Why a node could not fence the other one; null: it could. */
export function whyNotFenced(state: AgentState, node: NodeName, now: Instant): Hold | null {
  const other = listUnfenceable(state, now).find((one) => one.node !== node);
  if (other === undefined) return null;
  return { reason: summaryOf(other), code: other.why === "noDevice" ? "no-fence-device" : "" };
}

/** Names each node without a device. Readiness reports devices that do not answer. */
export function explainUnfenceable(state: AgentState, now: Instant): readonly Finding[] {
  if (lacksFenceDevice(state)) return [];
  const lookAt =
    (state.cib.fencingLevels ?? []).length === 0 ? "lbctl stonith config" : "lbctl stonith level";
  return listUnfenceable(state, now)
    .filter(({ why }) => why === "noDevice")
    .map((one) => {
      const summary = summaryOf(one);
      const text = `No fence device can be used for ${one.node}. If it is lost, nothing takes over`;
      return findingOf("no-fence-device", { node: one.node, summary, text, lookAt });
    });
}

/** A device may answer every question and still switch nothing off: only an attempt shows that. */
export function explainFailedFencing({ cib, fencing }: AgentState): readonly Finding[] {
  const [last] = fencing.records;
  const isOver = fencing.open === null && last !== undefined && !last.isOk;
  if (!isOver || !isStonithEnabled(cib)) return [];
  const summary = `fencing of ${last.target} failed`;
  const text = inSentences(
    `The last attempt to fence ${last.target} failed: ${last.reason}`,
    `Once the cause is gone, run "lbctl stonith history cleanup"`,
  );
  return [
    findingOf("failed-fencing", {
      node: last.target,
      summary,
      text,
      lookAt: "lbctl stonith history",
    }),
  ];
}

function summaryOf({ node, why }: Unfenceable): string {
  return why === "noDevice"
    ? `no fence device can be used for ${node}`
    : `no fence device is known to work for ${node}`;
}
