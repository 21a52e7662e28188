/**
 * Asks resource agents about changes before they are made. One dry run shows what would be new:
 * clones that an agent cannot run, monitors that cannot work, moves to a node that is not ready.
 */

import {
  type Change,
  type ClonedResource,
  isForResourceAgents,
  isReleasedWord,
  MONITOR_CHANGES,
  type MonitorTrial,
  mayClone,
  type Problem,
  renderResourceAgentName,
} from "../../core/model/index.ts";
import { withinMs } from "../clock/index.ts";
import { READINESS_MAX_MS } from "../monitor-trials.ts";
import { type ResourceAgentCatalogue, refusalOf } from "./agent-catalogue.ts";
import { checkMonitors, type MonitorCheckPorts } from "./check-monitors.ts";

export interface CheckOptions {
  /** Accepts changes that the agents refuse. */
  readonly isForced: boolean;
  /** Allows running resources to move to a node that is not ready. */
  readonly mayMove: boolean;
}

/** Time allowed for an answer on top of the agent's own limit, in milliseconds. */
const ANSWER_MAX_MS = 500;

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

// Checks the nodes to which a change would move running resources, just before the change is made:
// their last inspection may be half a minute old. Only an operator's change waits for this; a
// failover never does.

/** One problem for each resource that could not start where it would go. */
export async function checkArrivals(
  arrivals: readonly MonitorTrial[],
  { handle }: Pick<MonitorCheckPorts, "handle">,
): Promise<readonly Problem[]> {
  // An address can only be asked for on the network, and the node that has it would answer.
  const asked = arrivals.filter(({ order }) => order.parameters["ip"] === undefined);
  if (asked.length === 0) return [];
  const problems: Problem[] = [];
  const answers = asked.map(async ({ node, order, isRestarted = false }) => {
    const reply = await handle({
      kind: "tryMonitor",
      node,
      order: { ...order, holdsPorts: isRestarted },
    });
    // A node of an older release does not check, and counts as ready.
    const [problem] = reply.kind === "done" ? reply.notes : [];
    // An older release does not know `holdsPorts`.
    if (problem === undefined || (isRestarted && isReleasedWord("port-taken", problem))) return;
    const path = `resource "${order.resource}"`;
    const expected = `${problem} (--yes moves it anyway)`;
    problems.push({ code: "target-not-ready", path, found: `cannot start on ${node}`, expected });
  });
  await withinMs(Promise.all(answers), READINESS_MAX_MS + ANSWER_MAX_MS);
  return [...problems];
}

// Asks agents whether they can run as the clone that a change makes of their resource, before the
// change is made: some, such as that of an address, can only run once.

/** One problem for each resource that its agent cannot run as the clone that it would be. */
async function checkClones(
  clones: readonly ClonedResource[],
  agents: ResourceAgentCatalogue,
): Promise<readonly Problem[]> {
  return (await Promise.all(clones.map((one) => askResourceAgent(one, agents)))).flat();
}

async function askResourceAgent(
  { agent: name, ...call }: ClonedResource,
  agents: ResourceAgentCatalogue,
): Promise<readonly Problem[]> {
  const agent = await agents.find(renderResourceAgentName(name));
  if (typeof agent === "string") return [];
  const refusal = refusalOf(await agents.validate(agent, call));
  if (refusal === null) return [];
  // A problem that the agent also reports without a clone is not the clone's fault.
  const { resource, parameters } = call;
  const alone = refusalOf(await agents.validate(agent, { resource, parameters }));
  if (alone === refusal) return [];
  const expected = `${refusal} (--force accepts it anyway)`;
  return [{ code: "agent-refused", path: `resource "${resource}"`, found: "", expected }];
}
