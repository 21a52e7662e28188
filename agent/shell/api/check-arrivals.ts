/**
 * Asks the nodes to which a change would move what runs, just before it is made: what is known of
 * their readiness may be half a minute old. Only a person's change waits for this, no failover.
 */
import { isPortTaken } from "../../../resource-agents/host-checks/index.ts";
import type { MonitorTrial, Problem } from "../../core/model/index.ts";
import { withinMs } from "../clock/index.ts";
import { READINESS_MAX_MS } from "../monitor-trials/index.ts";
import type { MonitorCheckPorts } from "./check-monitors.ts";

/** Longest time of an answer beyond that of the agent, in milliseconds. */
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
    // A node of an older release does not look: it is taken as it is.
    const [problem] = reply.kind === "done" ? reply.notes : [];
    // A copy that is restarted has its ports itself, until it is stopped.
    if (problem === undefined || (isRestarted && isPortTaken(problem))) return;
    const path = `resource "${order.resource}"`;
    const expected = `${problem} (--yes moves it anyway)`;
    problems.push({ code: "target-not-ready", path, found: `cannot start on ${node}`, expected });
  });
  await withinMs(Promise.all(answers), READINESS_MAX_MS + ANSWER_MAX_MS);
  return [...problems];
}
