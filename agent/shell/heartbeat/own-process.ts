/** The heartbeat process itself: its priority, its compiler, its clock and its output. */
import { existsSync, writeFileSync } from "node:fs";
import { Socket } from "node:net";
import { runAtOnce } from "../../../linux/helper-process.ts";
import { tuneEngine } from "../engine-settings.ts";

const PRIORITY = "10";
const ROOT_CPU_GROUP = "/sys/fs/cgroup/cpu/cgroup.procs";

/** Scheduling of this process: `text` is `realtime`, or the reason why the priority was refused. */
export interface Scheduling {
  readonly isRealtime: boolean;
  readonly text: string;
}

/** Put in front of a program that is to run under the same priority. */
export const REALTIME_COMMAND: readonly string[] = ["chrt", "-r", PRIORITY];

/**
 * Asks for round-robin realtime priority for all threads of this process; its children do not
 * inherit it. Being refused is no error: the answer says why.
 */
export function requestRealtime(): Scheduling {
  const refusal = runChrt();
  // In a cgroup v1 cpu group without realtime budget even root is refused; the root group has one.
  if (refusal === null || (existsSync(ROOT_CPU_GROUP) && moveToRootGroup() && runChrt() === null)) {
    return { isRealtime: true, text: "realtime" };
  }
  return { isRealtime: false, text: refusal };
}

function runChrt(): string | null {
  return runAtOnce("chrt", ["-R", "-r", "-a", "-p", PRIORITY, String(process.pid)]);
}

function moveToRootGroup(): boolean {
  try {
    writeFileSync(ROOT_CPU_GROUP, String(process.pid));
    return true;
  } catch {
    return false; // Read-only, or not permitted: the refusal stands.
  }
}

const UNOPTIMIZED_MS = {
  /** Longer than a takeover of the profile `instant`, with the agent's part. */
  takeover: 250,
  /** After a start or a move, the states keep changing form, and each form is compiled anew. */
  settling: 20_000,
} as const;
let pause: { readonly endsAtMs: number; readonly timer: NodeJS.Timeout } | null = null;

/**
 * Keeps V8 from optimizing for a while. It does so on this thread, and just when a takeover runs
 * code that is seldom run.
 */
export function pauseOptimizer(during: keyof typeof UNOPTIMIZED_MS): void {
  const endsAtMs = performance.now() + UNOPTIMIZED_MS[during];
  if (pause === null) tuneEngine("heartbeatBusy");
  else if (pause.endsAtMs > endsAtMs) return;
  clearTimeout(pause?.timer);
  const end = (): void => {
    pause = null;
    tuneEngine("heartbeatIdle");
  };
  pause = { endsAtMs, timer: setTimeout(end, UNOPTIMIZED_MS[during]).unref() };
}

/** The time of day on this host `agoMs` ago, as people read it: `10:41:07`. */
export function timeOfDay(agoMs: number): string {
  return new Date(Date.now() - agoMs).toTimeString().slice(0, 8);
}

/**
 * Milliseconds of the host's monotonic clock (CLOCK_MONOTONIC on Linux): unlike
 * `performance.now()`, which begins with each process, it is the same in all processes of a host.
 */
export function hostMonotonicMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}

/** Opens standard output so that a stalled reader never blocks this process. */
export function openOutput(): Socket {
  const output = new Socket({ fd: 1, readable: false, writable: true });
  output.on("error", () => {}); // The reader has gone: standard input ends too.
  return output;
}
