/** `--confirm-within`: the cluster undoes a change unless it is confirmed in time. */
import { parseDuration } from "../../../agent/core/configuration/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { refused } from "../../ctl-error.ts";
import { renderWallTime } from "../../render/wall-time.ts";

const LEAST_MS = 10_000;
const MOST_MS = 86_400_000;

/** Wraps the agent so that each change is undone after the time in `text`, unless confirmed. */
export function confirmingAgent(agent: AgentClient, text: string): AgentClient {
  const withinMs = parseDuration(text);
  if (withinMs === null || withinMs < LEAST_MS || withinMs > MOST_MS) {
    throw refused(`--confirm-within '${text}': expected a time from 10s to 24h, such as 5m`);
  }
  return {
    ...agent,
    apply: (changes, how = {}) => {
      if (changes.length === 0 || how.isDryRun === true) return agent.apply(changes, how);
      const until = renderWallTime(Date.now() + withinMs);
      return agent.apply([{ kind: "awaitConfirmation", withinMs, until }, ...changes], how);
    },
    runCommand: () => {
      throw refused(
        "--confirm-within: this command does not change the configuration, so there is " +
          "nothing to undo",
      );
    },
  };
}
