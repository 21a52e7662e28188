/** `crm_mon -E`: a program that is called for each operation, and for each fencing if asked for. */

import { constants } from "node:fs";
import { resolve } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import { orderEvents, readFacts } from "../../../agent/core/journal/index.ts";
import type { ClusterEvent, NameValues } from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { readEvents } from "../../agent-client/read-history.ts";
import { CtlError } from "../../ctl-error.ts";
import { runToEnd } from "../../host/child-processes.ts";
import { mayAccess } from "../../host/own-process.ts";
import type { Session } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import { badUsage, type Given } from "../tool.ts";
import { startedAtMs } from "./run-in-background.ts";

/** The next event waits until the program has ended; one that hangs is killed. */
const TIMEOUT_MS = 30_000;

/** Values passed to the program in `CRM_notify_…` variables. */
const VARIABLES = ["node", "rsc", "task", "desc", "rc", "target_rc", "status", "recipient"];

/**
 * A follower that calls the `--external-agent` for each new event; undefined without the option.
 */
export function eventProgram(given: Given, { terminal }: Session): Follower | undefined {
  const file = given.text("external-agent");
  if (file === undefined) return undefined;
  const path = resolve(file);
  if (!mayAccess(path, constants.X_OK)) {
    throw badUsage(`--external-agent ${file}: must be a program that can be run`);
  }
  const recipient = given.text("external-recipient");
  const lastIds = new Map<string, string>();
  const sinceMs = startedAtMs();
  return {
    async take(agent) {
      for (const event of await readNews(agent, sinceMs, lastIds)) {
        const facts = factsOf(event, given.has("watch-fencing"));
        if (facts === null) continue;
        const values = { ...facts, ...(recipient === undefined ? {} : { recipient }) };
        // Its output would spoil a page that is redrawn repeatedly.
        await callProgram(path, values, terminal.isDrawable === true ? "ignore" : "inherit");
      }
    },
  };
}

/** Events of both nodes since a moment, each read once: `lastIds` has the last one of each node. */
async function readNews(agent: AgentClient, sinceMs: number, lastIds: Map<string, string>) {
  const { nodes } = await agent.getStatus();
  const lists = nodes.map(async ({ name: node }) => {
    const after = lastIds.get(node) ?? "";
    const events = await readEvents(agent, { node, sinceMs, after });
    lastIds.set(node, events.at(-1)?.id ?? after);
    return events;
  });
  return orderEvents(await Promise.all(lists));
}

function factsOf(event: ClusterEvent, withFencing: boolean): NameValues | null {
  const [alert] = readFacts(inLines(event), { nodes: [], members: [] });
  if (alert?.subject === "resources") return alert.facts;
  if (alert?.subject !== "fencing" || !withFencing) return null;
  // For a fencing, Pacemaker passes the node that requested it; the description names the target.
  return { ...alert.facts, node: event.node, target_rc: "0", status: "0" };
}

function callProgram(
  path: string,
  values: NameValues,
  output: "ignore" | "inherit",
): Promise<void> {
  const names = VARIABLES.filter((name) => values[name] !== undefined);
  const variables = names.map((name) => [`CRM_notify_${name}`, values[name]]);
  return runToEnd(path, [], {
    env: { ...process.env, ...Object.fromEntries(variables) },
    stdio: ["ignore", output, output],
    timeout: TIMEOUT_MS,
    killSignal: "SIGKILL",
  }).then(() => {});
}

/** Time between two attempts to reach an agent that is gone. */
const RETRY_MS = 1_000;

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
