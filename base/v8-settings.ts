/**
 * Every setting of V8 that the programs use. docs/develop/processes.md#keeping-an-idle-host-quiet
 * has the reasons for an idle node, and `v8-settings.test.ts` tries them on the Node.js that runs
 * the tests. `npm run bench -- engine` measures what each gains, by leaving it out in a pair with
 * 61 addresses. These figures are from one run on Node.js 20, on the machine of
 * docs/reference/measurements.md, so a gain below 10 % is uncertain. Percentages are of processor
 * time.
 *
 *   program       without                         it needs
 *   lb-agent      --max-semi-space-size           12 MiB more
 *                 --heap-growing-percent          12 MiB more
 *                 --compact-on-every-full-gc      7 MiB more
 *                 the later optimization          45 % more for moves
 *                 --no-parallel-scavenge          13 % more for moves
 *   lb-heartbeat  --no-opt while busy             68 % more for moves
 *                 --no-flush-bytecode             33 % more for moves
 *                 the earlier optimization        41 % more when idle
 *                 --single-threaded               8 % more when idle
 *                 --always-sparkplug              8 % more when idle
 *
 * With 198 addresses, the agent's live objects take about 20 MiB. The rest of a large heap is
 * garbage from moves, which an idle agent would never collect. With these settings its memory
 * levels off after a few hundred moves, and each daemon gathers about 8 MiB of garbage between two
 * full collections.
 *
 * The benchmark does not cover the two flags for short token timeouts. Never optimizing costs
 * lb-heartbeat up to a half more processor time there.
 *
 * Two settings are refused. With a young generation of 1 MiB and no optimizing compiler, a move of
 * 198 addresses takes 2.4 times the processor time, and loses leases. `--optimize-for-size` saves
 * lb-heartbeat less than 3 MiB, and each further collection delays a token. It saves lb-deploy
 * less than 8 MiB, and costs a large deployment a third more processor time.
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
  /** For the agent and for lb-deploy. */
  const inBursts = [
    // By default garbage grows to three times the live heap, and an idle process keeps that.
    "--heap-growing-percent=30",
    // Optimizing the code of one burst of work takes as long as running it.
    optimizeAfter(1_500_000, 30_000),
    // The young generation is too small to share: waiting for other threads takes longer.
    "--no-parallel-scavenge",
  ];
  return {
    /** In `NODE_OPTIONS`, where operators can override it. lb-agent.service repeats it. */
    agentEnvironment: ["--max-semi-space-size=4"],
    agentStart: inBursts,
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
    deployStart: inBursts,
  } as const;
}
