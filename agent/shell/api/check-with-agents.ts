/**
 * Asks resource agents about changes before they are made. One dry run shows what would be new:
 * clones that an agent cannot run, monitors that cannot work, moves to a node that is not ready.
 */
import {
  type Change,
  isForResourceAgents,
  MONITOR_CHANGES,
  mayClone,
  type Problem,
} from "../../core/model/index.ts";
import { checkArrivals } from "./check-arrivals.ts";
import { checkClones } from "./check-clones.ts";
import { checkMonitors, type MonitorCheckPorts } from "./check-monitors.ts";

/** Choices that are made before the agents are asked. */
export interface CheckOptions {
  /** Accepts changes that the agents refuse. */
  readonly isForced: boolean;
  /** Allows running resources to move to a node that is not ready. */
  readonly mayMove: boolean;
}

/** One problem for each thing that cannot work. The core's own refusals come later. */
export async function checkWithResourceAgents(
  changes: readonly Change[],
  ports: MonitorCheckPorts,
  { isForced, mayMove }: CheckOptions = { isForced: false, mayMove: false },
): Promise<readonly Problem[]> {
  const isForThem = !isForced && changes.some(isForResourceAgents);
  if (!isForThem && mayMove) return [];
  const mayBringClones = changes.some(mayClone);
  const mayBringMonitors = changes.some(({ kind }) => MONITOR_CHANGES.has(kind));
  const { agents, handle } = ports;
  const [planned, present] = await Promise.all([
    handle({ kind: "apply", changes, isDryRun: true, by: "", atWallMs: Date.now() }),
    handle({ kind: "getCib" }),
  ]);
  if (planned.kind !== "applied" || planned.input === undefined || present.kind !== "cib") {
    return [];
  }
  const { clones = [], trials = [], arrivals = [] } = planned.forecast ?? {};
  const unready = mayMove ? [] : await checkArrivals(arrivals, ports);
  if (!isForThem || unready.length > 0) return unready;
  const unable = mayBringClones ? await checkClones(clones, agents) : [];
  if (unable.length > 0 || !mayBringMonitors) return unable;
  return checkMonitors({ before: present.cib, after: planned.input.cib, trials }, ports);
}
