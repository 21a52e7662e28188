import { OCF_STATUS } from "../../base/index.ts";
import {
  failed,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../contract.ts";
import { findComplaint, markLog, readSince } from "./log-mark.ts";
import { deadlineOf } from "./processes/end-processes.ts";
import type { ServerProcesses } from "./processes/find-processes.ts";

const POLL_MS = 5;
/**
 * A start has failed when the server has had no parent process for this long, and in this many
 * polls. Time alone is not enough, because this process may have been paused.
 */
const ABSENT_MAX_MS = 500;
const ABSENT_POLLS = 10;
/** Interval at which `isInVain` is asked while the server does not serve. */
const VAIN_AFTER_MS = 2000;

export interface StartableServer {
  readonly context: ResourceAgentContext;
  /** For messages, such as `nginx`. */
  readonly name: string;
  /** The server's own word for its parent process, for messages. */
  readonly parentWord: "parent" | "master";
  /** The parent process or, if there is none, its leftovers. */
  readonly find: () => ServerProcesses;
  /** Ends all of its processes. */
  readonly stop: () => Promise<ResourceAgentResult>;
  /** Runs the server's program; null on success. */
  readonly launch: () => Promise<ResourceAgentResult | null>;
  /** Null when it serves, else what is missing. */
  readonly explain: () => Promise<string | null>;
  /**
   * True when it works but will keep giving the same wrong answer, so that waiting is pointless.
   */
  readonly isInVain?: () => Promise<boolean>;
  /** Null when it logs to no file. */
  readonly errorLog: string | null;
  /** The result for a server that has ended right after its start, with that reason. */
  readonly diagnose?: (reason: string) => ResourceAgentResult;
}

/**
 * Starts a server unless it runs, and waits until it answers. If a process that looked like the
 * server ends before it serves (a failed manual start, for example), the server is started after
 * all.
 */
export async function startUntilServing(server: StartableServer): Promise<ResourceAgentResult> {
  const { context, name, errorLog, diagnose } = server;
  const endsAt = deadlineOf(context);
  const found = server.find();
  if (found.parent !== null) {
    const result = await untilServing(server, endsAt);
    if (result !== null) return result;
    context.log(`${name}: process ${found.parent.pid} ended before it served; starting it again`);
  }
  const log = markLog(errorLog);
  const { others } = found.parent === null ? found : server.find();
  if (others.length > 0) {
    // Workers without a parent hold the ports.
    const pids = others.map(({ pid }) => pid).join(", ");
    context.log(`processes ${pids}: left without a ${server.parentWord}, ended`);
    const stopped = await server.stop();
    if (stopped.status !== OCF_STATUS.ok) return stopped;
  }
  const problem = await server.launch();
  if (problem !== null) return problem;
  const result = await untilServing(server, endsAt);
  if (result !== null) return result;
  const reason = explainEnd(name, "its start", findComplaint(readSince(log)));
  return diagnose?.(reason) ?? failed(OCF_STATUS.error, reason);
}

/** The message for a server that ended right after an action, with its last complaint, if any. */
export function explainEnd(name: string, after: string, words: string): string {
  return `${name} ended right after ${after}${words === "" ? "" : `: ${words}`}`;
}

/** Waits until the server serves or the time is over. Null when the server has ended. */
async function untilServing(
  server: StartableServer,
  endsAt: number,
): Promise<ResourceAgentResult | null> {
  const { context, name } = server;
  let seenAt = performance.now();
  let absentPolls = 0;
  let problem = "none of its processes is running";
  let vainAt = performance.now() + VAIN_AFTER_MS;
  const lastsForEver = async (): Promise<boolean> => {
    if (performance.now() < vainAt) return false;
    vainAt = performance.now() + VAIN_AFTER_MS;
    return (await server.isInVain?.()) === true;
  };
  for (;;) {
    if (server.find().parent === null) {
      absentPolls += 1;
      if (absentPolls >= ABSENT_POLLS && performance.now() - seenAt > ABSENT_MAX_MS) return null;
    } else {
      const explained = await server.explain();
      if (explained === null) return SUCCEEDED;
      problem = explained;
      seenAt = performance.now();
      absentPolls = 0;
    }
    if (context.signal.aborted || performance.now() >= endsAt || (await lastsForEver())) {
      return failed(OCF_STATUS.error, `${name} started but does not serve: ${problem}`);
    }
    await context.wait(POLL_MS);
  }
}
