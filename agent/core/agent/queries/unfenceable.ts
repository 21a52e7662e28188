/** Nodes that could not be fenced if they were lost now. */

import type { Instant } from "../../../../base/index.ts";
import { mayFence } from "../../fencing/index.ts";
import type { NodeName } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isStonithEnabled, usesWatchdog } from "./self-fencing.ts";
import { usableLevels } from "./usable-devices.ts";

/** One such node. `noDevice`: no device covers it; `noAnswer`: those that do are not working. */
export interface Unfenceable {
  readonly node: NodeName;
  readonly why: "noDevice" | "noAnswer";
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
    const levels = usableLevels(state, { by, target: node }, now).filter((level) =>
      level.every(({ parameters }) => mayFence(parameters, node)),
    );
    if (levels.length === 0) return [{ node, why: "noDevice" }];
    const works = levels.some((level) => !level.some(({ device }) => failing.has(device)));
    return works ? [] : [{ node, why: "noAnswer" }];
  });
}
