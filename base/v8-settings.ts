/**
 * Every setting of V8 that the programs use. Decisions 0015 and 0043 have the reasons, and
 * `v8-settings.test.ts` tries them on the Node.js that runs the tests. `npm run bench -- engine`
 * measures what each gains.
 *
 * A flag that a V8 does not know keeps the process from starting if it is on the command line. So
 * only those stand there that cannot be set later.
 */

/** The flags for a version of V8, as in `process.versions.v8`, by the moment when they are set. */
export function v8Settings(version: string) {
  // Node.js 20 counts executed bytecode, and later versions count calls.
  const optimizeAfter = (bytes: number, calls: number) =>
    version.startsWith("11.")
      ? `--interrupt-budget=${bytes}`
      : `--invocation-count-for-turbofan=${calls}`;
  return {
    /** In `NODE_OPTIONS`, where operators can override it. lb-agent.service repeats it. */
    agentEnvironment: ["--max-semi-space-size=4"],
    agentStart: [
      // By default garbage grows to three times the live heap, and an idle agent keeps that.
      "--heap-growing-percent=30",
      // The agent works in bursts, and optimizing the code of one takes as long as running it.
      optimizeAfter(1_500_000, 30_000),
      // The young generation is too small to share: waiting for other threads takes longer.
      "--no-parallel-scavenge",
    ],
    /** Without compaction the heap fragments with each move. */
    agentIdle: ["--compact-on-every-full-gc"],
    /** Compaction stops the process for tens of milliseconds, which a takeover cannot spare. */
    agentBusy: ["--no-compact-on-every-full-gc"],
    heartbeatCommand: [
      // A realtime process would have to wait for helper threads.
      "--single-threaded",
      // V8 would discard code that runs only ten times a second, and compile it again.
      "--no-flush-bytecode",
      "--always-sparkplug",
    ],
    /** Compiles all code at the start, so that a takeover compiles none. */
    heartbeatEagerCommand: ["--no-lazy"],
    heartbeatStart: [
      // The code that handles tokens would be optimized only after minutes.
      optimizeAfter(5000, 300),
      // A second optimizing compiler of newer versions, which `--no-opt` does not stop.
      "--no-maglev",
    ],
    /** The optimizer blocks the only thread, on a slow and busy host for over 200 ms. */
    heartbeatShortTimeout: ["--max-optimized-bytecode-size=0"],
    heartbeatBusy: ["--no-opt"],
    heartbeatIdle: ["--opt"],
    /** Collects garbage early, so that files and their lists do not pile up in memory. */
    deployStart: ["--optimize-for-size"],
  } as const;
}
