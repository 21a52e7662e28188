import type { Instant } from "../../../../base/index.ts";
import { type FencingLevel, listLevels } from "../../fencing/index.ts";
import {
  type Cib,
  emptyHistory,
  INFINITY_SCORE,
  type NodeName,
  type SchedulerInput,
  withContents,
} from "../../model/index.ts";
import { listPrimitivesFor, scheduleTransition } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { schedulerInput } from "./ask-scheduler.ts";
import { nodeAttributes, viewOf } from "./effective-values.ts";

/**
 * The levels of devices with which one node may fence the other. Constraints can ban a device from
 * a node. Failures do not, because a device that failed once may be the only way to fence.
 */
export function usableLevels(
  state: AgentState,
  { by, target }: { readonly by: NodeName; readonly target: NodeName },
  now: Instant,
): readonly FencingLevel[] {
  const { scores } = scheduleTransition(withoutFailures(schedulerInput(state, now)));
  const resources = listPrimitivesFor(viewOf(state, now, by));
  return listLevels(
    { ...state.cib, resources },
    {
      target,
      attributes: nodeAttributes(state, target),
      isAllowedHere: (device) => (scores[device]?.[by] ?? 0) > -INFINITY_SCORE,
    },
  );
}

function withoutFailures(input: SchedulerInput): SchedulerInput {
  return {
    ...input,
    cib: devicesOf(input.cib),
    nodes: input.nodes.map(({ name }) => ({ name, presence: "online" })),
    histories: input.histories.map(({ node, attributes }) => {
      return { ...emptyHistory(node), attributes };
    }),
  };
}

/**
 * The configuration reduced to its fence devices, for speed: every status needs this. With resource
 * sets or tags it stays whole, because their members have to exist.
 */
function devicesOf(cib: Cib): Cib {
  const constraints = cib.constraints.filter(
    ({ kind }) => kind === "location" || kind === "locationRules",
  );
  const isAboutSets = constraints.some(
    (each) => each.kind === "locationRules" && each.target.kind === "sets",
  );
  if (isAboutSets || (cib.tags ?? []).length > 0) return cib;
  const resources = cib.resources.filter((resource) =>
    withContents(resource).some(
      (each) => each.kind === "primitive" && each.agent.standard === "stonith",
    ),
  );
  return { ...cib, resources, constraints };
}
