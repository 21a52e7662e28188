/** Waiting for a status without starting `lbctl` again and again, which is costly. */
import type { ClusterStatus } from "../../../agent/core/model/index.ts";
import { messageOf } from "../../../base/index.ts";
import { type AgentClient, connectAgent } from "../../../ctl/agent-client/connect.ts";
import { findAgent } from "../../../ctl/agent-client/find-agent.ts";
import { readPaths } from "../../../ctl/paths.ts";

const WATCH_MAX_MS = 3000;
const PERSON = { by: "test", command: "", terminal: "" };

/** A host of the lab, or one with systemd. */
interface Host {
  readonly initPid: number | null | undefined;
}

/** The API of a host's agent; null: it does not answer. */
export async function connectTo(host: Host): Promise<AgentClient | null> {
  const paths = readPaths({ LB_CLUSTER_RUN: `/proc/${host.initPid}/root/run/lb-cluster` });
  const found = await findAgent(paths.socket);
  return found.state === "answers" ? connectAgent(paths, PERSON, found) : null;
}

/** The status that the agent of a host tells, or why it tells none. */
export async function askStatus(
  host: Host,
): Promise<{ readonly value?: ClusterStatus; readonly why: string }> {
  const agent = await connectTo(host);
  if (agent === null) return { why: "no agent answers" };
  try {
    return { value: await agent.getStatus(), why: "" };
  } catch (error) {
    return { why: messageOf(error) };
  } finally {
    agent.close();
  }
}

/**
 * Returns when the agent of a host tells a status that satisfies the condition, when it cannot be
 * watched, or after a few seconds. That is only a hint: the caller asks again, and judges by that.
 */
export async function watchForStatus(
  host: Host,
  holds: (status: ClusterStatus) => boolean,
): Promise<void> {
  const agent = await connectTo(host);
  if (agent === null) return;
  const ending = new AbortController();
  const timer = setTimeout(() => ending.abort(), WATCH_MAX_MS);
  const look = (status: ClusterStatus): void => {
    try {
      if (holds(status)) ending.abort();
    } catch {
      ending.abort(); // It throws again in the test.
    }
  };
  // An agent that ends meanwhile is for the next question to report.
  await agent.watchStatus(look, ending.signal).catch(() => {});
  clearTimeout(timer);
  agent.close();
}
