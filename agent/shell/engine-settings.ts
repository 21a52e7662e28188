/** The settings of V8 for the agent's process (docs/decisions/0043). */
import { setFlagsFromString } from "node:v8";

/** By default V8 lets garbage grow to three times the live heap, and an idle agent keeps that. */
const HEAP_GROWTH_FLAG = "--heap-growing-percent=30";
/**
 * The agent works in short bursts. By default V8 optimizes much of what runs in one, which takes as
 * long as the work itself. With this flag it optimizes only code that runs ten times as much.
 */
const LATE_COMPILE_FLAG = process.versions.v8.startsWith("11.")
  ? "--interrupt-budget=1500000"
  : "--invocation-count-for-turbofan=30000";

/** The young generation is too small to share: waiting for other threads takes longer. */
const OWN_THREAD_FLAG = "--no-parallel-scavenge";

let isCompacting = false;

/** Call it once, when the process starts. */
export function tuneEngine(): void {
  setFlagsFromString(`${HEAP_GROWTH_FLAG} ${LATE_COMPILE_FLAG} ${OWN_THREAD_FLAG}`);
}

/**
 * Says whether a full collection may compact the heap. Otherwise the heap fragments with each move.
 * Compacting stops the process for tens of milliseconds, which a takeover cannot spare.
 */
export function allowCompaction(isAllowed: boolean): void {
  if (isAllowed === isCompacting) return;
  isCompacting = isAllowed;
  setFlagsFromString(`--${isAllowed ? "" : "no-"}compact-on-every-full-gc`);
}
