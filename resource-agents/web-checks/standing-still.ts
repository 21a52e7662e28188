import { isIP } from "node:net";
import type { ResourceAgentContext } from "../contract.ts";
import { isAddressHere, listFolder, readText, withoutBrackets } from "../host-checks/index.ts";
import type { ServerProcesses } from "../server-process/processes/find-processes.ts";
import { allOf } from "../server-process/processes/find-processes.ts";
import { isStopped, readState } from "../server-process/processes/stopped-processes.ts";
import { tryConnect } from "./page.ts";

/** Time before the first look: most answers come earlier. */
const FIRST_LOOK_MS = 50;
const LOOK_MS = 250;
/**
 * Looks in a row that find nothing done. Together they last longer than a second, after which the
 * parent of a living httpd has looked at its workers again.
 */
const STILL_LOOKS = 5;
/** A look that comes so late tells of this host, not of the server: counting begins again. */
const LATE_MS = 2 * LOOK_MS;
/** The connection that wakes a living server; it is closed as soon as it is there. */
const WAKING = { timeoutMs: LOOK_MS, isIpv6First: false };
/** More threads than this are not looked at: it would take longer than it saves. */
const THREADS_MAX = 4000;

/** A server that is being asked for something. */
export interface AskedServer {
  readonly context: Pick<ResourceAgentContext, "wait" | "signal">;
  readonly find: () => ServerProcesses;
  /** The address at which it is asked; null: at a socket of this host. */
  readonly url: URL | null;
}

/**
 * The result of asking a server, or the reason why it will not answer, whichever is known first. A
 * request wakes a living server at once, however busy it is. One whose processes do nothing for
 * more than a second although they were asked, and wait neither for a processor nor for a disk nor
 * for a debugger, stands still: no time limit has to run out to know that. One that waits for a
 * member to answer does nothing either, and is woken by a connection before the last look. All
 * others get all the time that `answer` takes. The request goes on until its own limit, or until
 * the server is ended.
 */
export async function answerOrStill(
  answer: Promise<string | null>,
  server: AskedServer,
): Promise<string | null> {
  // At another host an answer says nothing of these processes, and a name may take long to be
  // looked up.
  if (server.url !== null && !isOfThisHost(server.url)) return answer;
  const end = new AbortController();
  const ended = answer.finally(() => end.abort());
  return Promise.race([ended, untilStill(server, end.signal).then((still) => still ?? ended)]);
}

/** Resolves to what was found, or to null when the result is no longer wanted. */
async function untilStill(
  { context, find, url }: AskedServer,
  answered: AbortSignal,
): Promise<string | null> {
  let before: Look | null = null;
  let stillLooks = 0;
  for (let waitMs = FIRST_LOOK_MS; ; waitMs = LOOK_MS) {
    const startedAtMs = performance.now();
    // An accepted connection says nothing: the kernel accepts it for a server that hangs, too.
    if (stillLooks === STILL_LOOKS - 1 && url !== null) void tryConnect(url, WAKING);
    await context.wait(waitMs);
    if (answered.aborted || context.signal.aborted) return null;
    const look = lookAt(find());
    const isLate = performance.now() - startedAtMs > waitMs + LATE_MS;
    const isStill = !isLate && before !== null && hasStoodStill(before, look);
    stillLooks = isStill ? stillLooks + 1 : 0;
    before = look;
    if (stillLooks >= STILL_LOOKS) return describe(look);
  }
}

/** The activity of the processes so far. */
interface Look {
  readonly threads: readonly string[];
  /** Changes whenever one of the threads runs; null: not known. */
  readonly runs: string | null;
  readonly count: number;
  /** Ids of the workers when all of them are stopped; "" otherwise. */
  readonly stoppedWorkers: string;
}

function lookAt(processes: ServerProcesses): Look {
  const { others } = processes;
  const all = allOf(processes);
  const threads = all.flatMap(({ pid }) => threadsOf(pid));
  const runs =
    threads.length > THREADS_MAX ? [] : threads.map((path) => readText(`${path}/schedstat`));
  const areStopped = others.length > 0 && others.every(isStopped);
  return {
    threads,
    runs: runs.length === 0 || runs.includes("") ? null : [...threads, ...runs].join(" "),
    count: all.length,
    stoppedWorkers: areStopped ? others.map(({ pid }) => pid).join(" ") : "",
  };
}

function hasStoodStill(before: Look, { threads, runs, stoppedWorkers }: Look): boolean {
  // The parent alone answers no client: it may go on while its workers are stopped.
  if (stoppedWorkers !== "" && stoppedWorkers === before.stoppedWorkers) return true;
  if (runs === null || runs !== before.runs) return false;
  // A thread that waits for a processor, a disk or a debugger has a reason to do nothing.
  return threads.every((path) => /^[ST]/.test(readState(path)));
}

function describe({ count, stoppedWorkers }: Look): string {
  const forMs = LOOK_MS * STILL_LOOKS;
  return stoppedWorkers === ""
    ? `no answer, and none of its ${count} processes has done anything for ${forMs} ms`
    : `no answer, and its processes ${stoppedWorkers} are stopped`;
}

function threadsOf(pid: number): string[] {
  return listFolder(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`);
}

function isOfThisHost({ hostname }: URL): boolean {
  const host = withoutBrackets(hostname);
  return host === "localhost" || (isIP(host) !== 0 && isAddressHere(host));
}
