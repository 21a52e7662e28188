import { setTimeout as sleep } from "node:timers/promises";
import type { AgentClient } from "../../agent-client/connect.ts";
import { CtlError } from "../../ctl-error.ts";
import type { Session } from "../../session.ts";

/** Time between two attempts to reach an agent that is gone. */
const RETRY_MS = 1_000;

/** Callbacks that follow the cluster. */
export interface Follower {
  /** Called at first, and after each change; never twice at once. */
  take(agent: AgentClient): Promise<void>;
  /** Called when the agent has ended. */
  lose?(): Promise<void>;
}

/** Follows the cluster until `signal` is aborted, and waits for an agent that is gone. */
export async function followChanges(
  session: Session,
  follower: Follower,
  signal: AbortSignal,
): Promise<void> {
  while (!signal.aborted) {
    try {
      await session.withAgent((agent) => followAgent(agent, follower, signal));
    } catch (error) {
      if (!(error instanceof CtlError)) throw error;
    }
    if (!signal.aborted) await follower.lose?.();
    await sleep(RETRY_MS, undefined, { signal }).catch(() => {});
  }
}

async function followAgent(
  agent: AgentClient,
  follower: Follower,
  signal: AbortSignal,
): Promise<void> {
  let isWaiting = false;
  let last = Promise.resolve();
  await agent.watchStatus(() => {
    if (isWaiting) return;
    isWaiting = true;
    last = last.then(async () => {
      isWaiting = false;
      try {
        await follower.take(agent);
      } catch (error) {
        // The watch notices an agent that has ended.
        if (!(error instanceof CtlError)) throw error;
      }
    });
  }, signal);
  await last;
}
