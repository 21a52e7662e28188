/**
 * Checks the nodes to which a change would move running resources, just before the change is made:
 * their last inspection may be half a minute old. Only an operator's change waits for this; a
 * failover never does.
 */
import { isPortTaken } from "../../../resource-agents/host-checks/index.ts";
import type { MonitorTrial, Problem } from "../../core/model/index.ts";
import { withinMs } from "../clock/index.ts";
import { READINESS_MAX_MS } from "../monitor-trials/index.ts";
import type { MonitorCheckPorts } from "./check-monitors.ts";

/** Time allowed for an answer on top of the agent's own limit, in milliseconds. */
const ANSWER_MAX_MS = 500;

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
    const reply = await handle({ kind: "tryMonitor", node, order });
    // A node of an older release does not check, and counts as ready.
    const [problem] = reply.kind === "done" ? reply.notes : [];
    // A copy that will be restarted still holds its own ports.
    if (problem === undefined || (isRestarted && isPortTaken(problem))) return;
    const path = `resource "${order.resource}"`;
    const expected = `${problem} (--yes moves it anyway)`;
    problems.push({ code: "target-not-ready", path, found: `cannot start on ${node}`, expected });
  });
  await withinMs(Promise.all(answers), READINESS_MAX_MS + ANSWER_MAX_MS);
  return [...problems];
}
