import { isIP } from "node:net";
import {
  isAddressHere,
  listFolder,
  readText,
  withoutBrackets,
} from "../../../linux/host-checks/index.ts";
import { tryConnect } from "../../../linux/web-checks/page.ts";
import type { ResourceAgentContext } from "../../contract.ts";
import { allOf, isStopped, readState, type ServerProcesses } from "./find-processes.ts";

/** Time before the first sample of the processes: most answers come earlier. */
const FIRST_SAMPLE_MS = 50;
const SAMPLE_MS = 250;
/**
 * Number of samples in a row without activity. Together they last longer than a second, which is
 * how often the parent of a healthy httpd checks its workers.
 */
const STILL_SAMPLES = 5;
/** A sample this late means that the host stalled, not the server: the count starts again. */
const LATE_MS = 2 * SAMPLE_MS;
/** The connection that wakes a healthy server; it is closed as soon as it is accepted. */
const WAKING = { timeoutMs: SAMPLE_MS, isIpv6First: false };
/** With more threads than this, sampling them would take longer than it saves. */
const THREADS_MAX = 4000;

export interface AskedServer {
  readonly context: Pick<ResourceAgentContext, "wait" | "signal">;
  readonly find: () => ServerProcesses;
  /** The address at which it is asked; null: at a socket of this host. */
  readonly url: URL | null;
}

/**
 * The result of asking a server, or the reason why it will not answer, whichever is known first.
 *
 * A request wakes a healthy server at once, however busy it is. So a server hangs if its processes
 * stay idle for more than a second after a request, and are not waiting for a processor, a disk or
 * a debugger; no timeout has to pass to know that. A server waiting for a backend is idle too, so
 * a connection wakes it before the last sample. All other servers get as long as `answer` takes.
 * The request continues until its own timeout, or until the server is ended.
 */
export async function answerOrStill(
  answer: Promise<string | null>,
  server: AskedServer,
): Promise<string | null> {
  // An answer from another host says nothing about these processes, and resolving a name may be
  // slow.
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
  let before: Sample | null = null;
  let stillSamples = 0;
  for (let waitMs = FIRST_SAMPLE_MS; ; waitMs = SAMPLE_MS) {
    const startedAtMs = performance.now();
    // An accepted connection says nothing: the kernel accepts it for a server that hangs, too.
    if (stillSamples === STILL_SAMPLES - 1 && url !== null) void tryConnect(url, WAKING);
    await context.wait(waitMs);
    if (answered.aborted || context.signal.aborted) return null;
    const sample = takeSample(find());
    const isLate = performance.now() - startedAtMs > waitMs + LATE_MS;
    const isStill = !isLate && before !== null && hasStoodStill(before, sample);
    stillSamples = isStill ? stillSamples + 1 : 0;
    before = sample;
    if (stillSamples >= STILL_SAMPLES) return describe(sample);
  }
}

interface Sample {
  readonly threads: readonly string[];
  /** Changes whenever one of the threads runs; null: not known. */
  readonly runs: string | null;
  readonly count: number;
  /** Ids of the workers when all of them are stopped; "" otherwise. */
  readonly stoppedWorkers: string;
}

function takeSample(processes: ServerProcesses): Sample {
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

function hasStoodStill(before: Sample, { threads, runs, stoppedWorkers }: Sample): boolean {
  // The parent alone answers no client: it may stay active while its workers are stopped.
  if (stoppedWorkers !== "" && stoppedWorkers === before.stoppedWorkers) return true;
  if (runs === null || runs !== before.runs) return false;
  // A thread that waits for a processor, a disk or a debugger has a reason to do nothing.
  return threads.every((path) => /^[ST]/.test(readState(path)));
}

function describe({ count, stoppedWorkers }: Sample): string {
  const forMs = SAMPLE_MS * STILL_SAMPLES;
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
