/** Support for commands that keep printing, even across a restart of the agent. */
import { setTimeout as sleep } from "node:timers/promises";
import type { AgentClient, ShowStatus } from "../agent-client/connect.ts";
import { isUnreachable, unreachable } from "../ctl-error.ts";
import type { Session } from "../session.ts";
import { endWhenUnread } from "../terminal/end-unread.ts";

/** Time between two attempts to reach an agent that is gone. */
const RETRY_MS = 1_000;

/**
 * Runs `follow` until it returns. If the agent is lost, it prints one warning and runs `follow`
 * again. `follow` calls `answered` when the agent has answered; before the first answer, a loss is
 * thrown.
 */
export async function followAgent(
  session: Session,
  follow: (agent: AgentClient, answered: () => void) => Promise<void>,
  signal = new AbortController().signal,
): Promise<void> {
  let [isAnswered, isAway] = [false, false];
  const answered = (): void => {
    [isAnswered, isAway] = [true, false];
  };
  while (!signal.aborted) {
    try {
      return await session.withAgent((agent) => follow(agent, answered));
    } catch (error) {
      // The agent may be restarting, and the user wants to see what it does afterwards.
      if (!isUnreachable(error) || !isAnswered) throw error;
      if (!isAway)
        session.terminal.err(`Warning: ${error.message}; will resume when it answers again`);
      isAway = true;
    }
    await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
  }
}

/**
 * Shows each status until Ctrl-C, or until the output is closed. `open` is called for each
 * connection, and returns the function that shows a status. With `endsWithAgent` the command also
 * ends with the agent, so that a reading program knows that the last status is out of date.
 */
export async function followStatus(
  session: Session,
  open: (agent: AgentClient) => Promise<ShowStatus>,
  { endsWithAgent = false } = {},
): Promise<void> {
  endWhenUnread();
  const stop = new AbortController();
  const { signal } = stop;
  process.once("SIGINT", () => stop.abort());
  const follow = async (agent: AgentClient, answered: () => void): Promise<void> => {
    const showStatus = await open(agent);
    if (signal.aborted) return;
    await agent.watchStatus((status, eventsKept) => {
      answered();
      showStatus(status, eventsKept);
    }, signal);
    if (!signal.aborted && !endsWithAgent) throw unreachable("lb-agent on this host has ended");
  };
  if (endsWithAgent) await session.withAgent((agent) => follow(agent, () => {}));
  else await followAgent(session, follow, signal);
}
