/** Applies the settings of V8 and of Node.js to this process. */
import { access, writeFileSync } from "node:fs";
import { setFlagsFromString } from "node:v8";
import { v8Settings } from "../../base/index.ts";

export const V8_SETTINGS = v8Settings(process.versions.v8);

let isCompacting = false;

export function tuneEngine(moment: keyof typeof V8_SETTINGS): void {
  setFlagsFromString(V8_SETTINGS[moment].join(" "));
}

/**
 * Gives this process its name in `ps` and `top`, so that `killall node` misses it. `process.title`
 * would also overwrite the command line, which scripts search.
 */
export function nameProcess(name: "lb-agent" | "lb-heartbeat"): void {
  try {
    writeFileSync("/proc/self/comm", name);
  } catch {
    // /proc is read-only. Nothing depends on the name.
  }
}

/**
 * Starts the threads for file operations; call it before the first one. A frozen disk blocks one
 * each for the log, the journal, the recording and the state, and Node.js has four by default.
 */
export function startFileThreads(): void {
  if (process.env["UV_THREADPOOL_SIZE"] !== undefined) return;
  process.env["UV_THREADPOOL_SIZE"] = "8";
  access("/", () => {});
  delete process.env["UV_THREADPOOL_SIZE"]; // Children keep the default.
}

/** Says whether a full collection may compact the agent's heap. */
export function allowCompaction(isAllowed: boolean): void {
  if (isAllowed === isCompacting) return;
  isCompacting = isAllowed;
  tuneEngine(isAllowed ? "agentIdle" : "agentBusy");
}
