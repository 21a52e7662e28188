/** The scheduler's decisions after a command. A separate module, as it loads the scheduler. */
import type { Command, Decision, NodeName, SchedulerInput } from "../../agent/core/model/index.ts";
import { scheduleTransition } from "../../agent/core/scheduler/index.ts";
import { type Effect, planEffects, supposeCommand } from "../what-if/index.ts";
import type { Decided } from "./judge-impact.ts";

/** The decisions that would follow the command if it were given on the node `local`. */
export function decideCommand(input: SchedulerInput, command: Command, local: NodeName): Decided {
  const { effects, usualTotalMs } = planEffects(input, supposeCommand(input, command, local));
  const touched = new Set(effects.map(({ resource, from }) => `${resource} ${from}`));
  // Resources that stay where they are show whether a clone still has a running instance.
  const left = scheduleTransition(input).decisions.filter(
    ({ what, resource, from }) => what === "leave" && !touched.has(`${resource} ${from}`),
  );
  return {
    decisions: [...effects.map(asDecision), ...left],
    anyway: [],
    absence: { ms: usualTotalMs ?? 0, isWhole: usualTotalMs !== null },
  };
}

function asDecision({ what, resource, from, to, reason }: Effect): Decision {
  return { what, resource, from, to, reason, isBlocked: false };
}
