// Runs one part of the queue. Besides those of `run-queue.mjs`, a part may have these members:
//   limitSeconds  ends a hang, so it has to hold on a slow machine too
//   hasTests      it prints `N passed, N failed`, and counts as that many; other parts count as one
import { spawn } from "node:child_process";
import { once } from "node:events";
import { closeSync, existsSync, openSync, readFileSync, rmSync } from "node:fs";
import { join } from "node:path";
import { openCpuCounter } from "./count-cpu.mjs";

const LIMIT_DEFAULT_SECONDS = 2400;
const KILL_AFTER_MS = 30_000;
const FOLLOW_EVERY_MS = 2000;
/** The last form is that of a queue inside of a part. */
const FAILURE = /^ +(FAILED|BROKEN): |^[\w-]+: .*FAILED(: |$)|NOT GOOD|^== \S+ .*FAILED(: |$)/;
export const COUNTS = /^(\d+) passed, (\d+) failed$/;
// With the trap, the shell outlives a signal until its command has cleaned up.
const TIMED = 'trap : TERM; "$@"; status=$?; times >"$0"; exit $status';
const COUNTED = '{ echo $$ >"$0"; } 2>/dev/null; exec "$@"';
// Linux shares the processors among sessions first, so `nice` alone would change nothing. Only with
// the policy `idle` does it count the processor as free when it places a process that wakes.
const IDLY = '{ echo 19 >/proc/self/autogroup; } 2>/dev/null; exec nice -n 19 chrt --idle 0 "$@"';

/**
 * Runs the part in a session of its own, with its output in `FOLDER/NAME.log`. Calls `onFailure`
 * with each line that reports a failure while the part still runs. `signal` ends it early.
 */
export async function runPart(part, { folder, signal, onFailure }) {
  const { name, command, uses, limitSeconds = LIMIT_DEFAULT_SECONDS } = part;
  const log = join(folder, `${name.replaceAll("/", "-")}.log`);
  const output = openSync(log, "a");
  const counter = openCpuCounter();
  const argv = [
    ...(counter === null ? [] : ["bash", "-c", COUNTED, counter.procs]),
    ...("idleCores" in uses ? ["bash", "-c", IDLY, "idly"] : []),
    ...command,
  ];
  const startedAt = performance.now();
  const child = spawn("bash", ["-c", TIMED, `${log}.times`, ...argv], {
    detached: true,
    stdio: ["ignore", output, output],
  });
  closeSync(output);
  const failures = [];
  const follow = () => {
    const lines = readFileSync(log, "utf8").split("\n").slice(0, -1);
    for (const line of lines.filter((each) => FAILURE.test(each)).slice(failures.length)) {
      failures.push(line.trim());
      onFailure(line.trim());
    }
  };
  const following = setInterval(follow, FOLLOW_EVERY_MS);
  const problem = await awaitExit(child, limitSeconds, signal);
  clearInterval(following);
  follow();
  const lines = readFileSync(log, "utf8").trimEnd().split("\n");
  const seconds = (performance.now() - startedAt) / 1000;
  const cpuSeconds = Math.max(takeCpuSeconds(`${log}.times`), counter?.close() ?? 0);
  return { name, log, lines, failures, seconds, cpuSeconds, ...judge(part, lines, problem) };
}

/** Resolves with what was wrong about the child's end, or null. */
async function awaitExit(child, limitSeconds, signal) {
  let problem = null;
  const end = (why) => {
    problem = why;
    signalGroup(child, "SIGTERM");
    timers.push(setTimeout(signalGroup, KILL_AFTER_MS, child, "SIGKILL"));
  };
  const timers = [setTimeout(end, limitSeconds * 1000, `ended after ${limitSeconds} s`)];
  const interrupt = () => end("interrupted");
  signal.addEventListener("abort", interrupt);
  const [status, killedBy] = await once(child, "exit");
  signal.removeEventListener("abort", interrupt);
  for (const timer of timers) clearTimeout(timer);
  return problem ?? (status === 0 ? null : `exit ${status ?? killedBy}`);
}

function signalGroup({ pid }, name) {
  try {
    process.kill(-pid, name);
  } catch (error) {
    if (error.code !== "ESRCH") throw error;
  }
}

function judge({ hasTests }, lines, problem) {
  const counts = COUNTS.exec(lines.findLast((line) => COUNTS.test(line)) ?? "");
  if (hasTests && counts === null) {
    return { outcome: "FAILED", why: problem ?? "no count of tests", passed: 0, failed: 1 };
  }
  const [passed, failed] = hasTests ? counts.slice(1).map(Number) : [problem === null ? 1 : 0, 0];
  if (problem === null && failed === 0) return { outcome: "passed", passed, failed };
  return { outcome: "FAILED", why: problem ?? "exit 0", passed, failed: Math.max(1, failed) };
}

/** The sum of the shell's `times`, which needs no root but misses daemons. */
function takeCpuSeconds(file) {
  if (!existsSync(file)) return 0;
  const times = [...readFileSync(file, "utf8").matchAll(/(\d+)m(\d+)[.,](\d+)s/g)];
  rmSync(file);
  return times.reduce(
    (sum, [, min, whole, rest]) => sum + min * 60 + Number(`${whole}.${rest}`),
    0,
  );
}
