/** Waiting for a status without starting `lbctl` again and again, which is costly. */
import type { ClusterStatus } from "../../agent/core/model/index.ts";
import { connectAgent } from "../../ctl/agent-client/connect.ts";
import { findAgent } from "../../ctl/agent-client/find-agent.ts";
import { readPaths } from "../../ctl/paths.ts";
import type { Host } from "../lab/index.ts";

const WATCH_MAX_MS = 3000;
const PERSON = { by: "test", command: "", terminal: "" };

/**
 * Returns when the agent of a host tells a status that satisfies the condition, when it cannot be
 * watched, or after a few seconds. That is only a hint: the caller asks `lbctl`, and judges by it.
 */
export async function watchForStatus(
  host: Host,
  holds: (status: ClusterStatus) => boolean,
): Promise<void> {
  const paths = readPaths({ LB_CLUSTER_RUN: `/proc/${host.initPid}/root/run/lb-cluster` });
  const found = await findAgent(paths.socket);
  if (found.state !== "answers") return;
  const agent = await connectAgent(paths, PERSON, found);
  const ending = new AbortController();
  const timer = setTimeout(() => ending.abort(), WATCH_MAX_MS);
  const look = (status: ClusterStatus): void => {
    try {
      if (holds(status)) ending.abort();
    } catch {
      ending.abort(); // It throws again in the test, with the status of `lbctl`.
    }
  };
  // An agent that ends meanwhile is for `lbctl` to report.
  await agent.watchStatus(look, ending.signal).catch(() => {});
  clearTimeout(timer);
  agent.close();
}
