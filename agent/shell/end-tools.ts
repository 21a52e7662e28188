/** Ends the helper programs before the agent does: systemd complains of each that outlives it. */

import { readText } from "../../linux/host-checks/index.ts";
import { signalOne } from "../../resource-agents/server-process/processes/end-server.ts";
import { isLiveId } from "../../resource-agents/server-process/processes/find-processes.ts";
import { childrenOf } from "./host-lists.ts";

/** They would end by themselves, but only once the agent's end has closed their pipes. */
const HELPER = /^(?:ip|sh|logger|pidwait|arping|ndptool|ping|conntrack|lb-memlock)$/;
/** Its process is called `node`, like a resource agent that is written for Node.js. */
const SELF_TEST = "/lb-self-test.cjs\0";
const TOOLS_WAIT_MAX_MS = 500;
const TOOLS_POLL_MS = 2;

/** True for a child of a daemon that is one of its own helpers, and no resource agent. */
export function isHelperProcess(pid: number): boolean {
  return (
    HELPER.test(readText(`/proc/${pid}/comm`).trim()) ||
    readText(`/proc/${pid}/cmdline`).includes(SELF_TEST)
  );
}

/** Kills the helpers with their children, and waits for them. Resource agents are left alone. */
export function endTools(): void {
  const withChildren = (pid: number): number[] => [pid, ...childrenOf(pid).flatMap(withChildren)];
  const helpers = childrenOf(process.pid).filter(isHelperProcess).flatMap(withChildren);
  for (const pid of helpers) signalOne(pid, "SIGKILL");
  const endsAt = performance.now() + TOOLS_WAIT_MAX_MS;
  // Without a turn of the event loop, in which their owners would start them again.
  while (helpers.some(isLiveId) && performance.now() < endsAt) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TOOLS_POLL_MS);
  }
}
