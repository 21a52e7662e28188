import type { Instant } from "../../../../base/index.ts";
import { coversEveryLoss, type FencingLevel, listLevels, mayFence } from "../../fencing/index.ts";
import {
  type Cib,
  emptyHistory,
  INFINITY_SCORE,
  type NodeName,
  type ResourceId,
  type SchedulerInput,
  withContents,
} from "../../model/index.ts";
import { listPrimitivesFor, planOnce } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { schedulerInput } from "./ask-scheduler.ts";
import { nodeAttributes, viewOf } from "./effective-values.ts";
import { isStonithEnabled } from "./fencing-due.ts";
import { usesWatchdog } from "./watchdog-wait.ts";

/** One such node. `noDevice`: no device covers it; `noAnswer`: those that do are not working. */
export interface Unfenceable {
  readonly node: NodeName;
  readonly why: "noDevice" | "noAnswer";
}

/**
 * The levels of devices with which one node may fence the other. Constraints can ban a device from
 * a node. Failures do not, because a device that failed once may be the only way to fence.
 */
export function usableLevels(
  state: AgentState,
  { by, target }: { readonly by: NodeName; readonly target: NodeName },
  now: Instant,
): readonly FencingLevel[] {
  const { scores } = planOnce(withoutFailures(schedulerInput(state, now)));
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

/** True for a device that said "off" of the running peer: its success would prove nothing. */
export function isLying({ inspections }: AgentState, device: ResourceId): boolean {
  const found = inspections.here?.inspection.resources.find(({ resource }) => resource === device);
  return found?.findings.some(({ code }) => code === "device-says-off") ?? false;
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

/** Lists such nodes; there are none when fencing is off or done by watchdogs. */
export function listUnfenceable(state: AgentState, now: Instant): readonly Unfenceable[] {
  if (!isStonithEnabled(state.cib) || usesWatchdog(state)) return [];
  const { local, peer } = state.identity;
  const { here, there } = state.inspections;
  return [
    { node: local.name, by: peer.name, known: there },
    { node: peer.name, by: local.name, known: here },
  ].flatMap(({ node, by, known }): readonly Unfenceable[] => {
    const found = known?.inspection.resources ?? [];
    const failing = new Set(
      found.filter(({ findings }) => findings.length > 0).map(({ resource }) => resource),
    );
    const levels = levelsFor(state, { by, target: node }, now);
    if (levels.length === 0) return [{ node, why: "noDevice" }];
    const works = levels.some((level) => !level.some(({ device }) => failing.has(device)));
    const { open } = state.fencing;
    const hasFailed = open?.target === node && open.failedAttempts > 0;
    return works && !hasFailed ? [] : [{ node, why: "noAnswer" }];
  });
}

/** True when each node can be fenced in a second way, such as a power switch behind its BMC. */
export function hasSpareLevels(state: AgentState, now: Instant): boolean {
  const [here, there] = [state.identity.local.name, state.identity.peer.name];
  const ways = [
    { by: here, target: there },
    { by: there, target: here },
  ];
  return ways.every((way) => levelsFor(state, way, now).length > 1);
}

function levelsFor(
  state: AgentState,
  way: { readonly by: NodeName; readonly target: NodeName },
  now: Instant,
): readonly FencingLevel[] {
  return usableLevels(state, way, now).filter(
    (level) =>
      coversEveryLoss(level) && level.every(({ parameters }) => mayFence(parameters, way.target)),
  );
}
