/** Ends the helper programs before the agent does: systemd complains of each that outlives it. */

import { readText } from "../../../resource-agents/host-checks/index.ts";
import { signalOne } from "../../../resource-agents/server-process/processes/end-processes.ts";
import { isLiveId } from "../../../resource-agents/server-process/processes/find-processes.ts";
import { childrenOf } from "../host-lists.ts";

/** They would end by themselves, but only once the agent's end has closed their pipes. */
const HELPER = /^(?:ip|sh|pidwait|arping|ping)$/;
const WAIT_MAX_MS = 500;
const POLL_MS = 2;

/** Kills the helpers with their children, and waits for them. Resource agents are left alone. */
export function endTools(): void {
  const withChildren = (pid: number): number[] => [pid, ...childrenOf(pid).flatMap(withChildren)];
  const isHelper = (pid: number): boolean => HELPER.test(readText(`/proc/${pid}/comm`).trim());
  const helpers = childrenOf(process.pid).filter(isHelper).flatMap(withChildren);
  for (const pid of helpers) signalOne(pid, "SIGKILL");
  const endsAt = performance.now() + WAIT_MAX_MS;
  // Without a turn of the event loop, in which their owners would start them again.
  while (helpers.some(isLiveId) && performance.now() < endsAt) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, POLL_MS);
  }
}
