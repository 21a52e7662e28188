/**
 * Keeps the cluster manager in memory. On a host that runs short of it, the kernel would evict the
 * code of Node.js, and the heartbeats would stand still for seconds
 * (docs/develop/processes.md#the-manager-stays-in-memory).
 */
import { rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { Helper } from "../../../linux/helper-process.ts";
import { findPython, memoryProblemFile } from "../../../linux/host-checks/memory-lock.ts";
import { untilBeatMs } from "../clock.ts";
import { isHelperProcess } from "../end-tools.ts";
import { childrenOf } from "../host-lists.ts";
import { preventSwapping } from "./prevent-swapping.ts";

/**
 * Time between two rounds of locking. It doubles, because the daemons use most of their code soon
 * after their start. The first round waits until a restarted agent has renewed its addresses.
 */
const ROUND_EVERY_MS = { first: 1000, most: 256_000 } as const;
/** The answer of lb-memlock after a round. Any other line says why something is not locked. */
const LOCKED = "locked";

/** The daemons of this host, and the places that locking them needs. */
export interface MemoryOptions {
  /** The folder that has lb-memlock. */
  readonly programFolder: string;
  readonly runFolder: string;
  /** The systemd unit of this process; "": it has none. */
  readonly unit: string;
  /** The ids of lb-agent and lb-heartbeat. */
  readonly daemons: readonly number[];
}

/**
 * Has lb-memlock lock the code that the daemons and their helpers use, for as long as this process
 * runs. Nothing depends on it: a failure is left in a file for `lbctl doctor`, and tried again.
 */
export function keepInMemory({ programFolder, runFolder, unit, daemons }: MemoryOptions): void {
  let locker: Helper | null = null;
  let timer: NodeJS.Timeout | undefined;
  let swapProblem: string | null = null;
  const note = (problem: string | null): void => noteProblem(runFolder, problem);
  const start = (python: string): Helper => {
    let lastLine = "";
    const onLine = (line: string): void => {
      lastLine = line;
      note(line === LOCKED ? swapProblem : `lb-memlock failed: ${line}`);
    };
    const onEnd = (reason: string): void => {
      locker = null;
      // Its own reason is better, and may also arrive after its end.
      if (lastLine === LOCKED || lastLine === "") note(`lb-memlock ended: ${reason}`);
      if (lastLine === LOCKED) lockAfter(ROUND_EVERY_MS.first);
    };
    // Isolated mode: no variable and no module of the site changes what runs here as root.
    const command = [python, "-I", "-S", join(programFolder, "lb-memlock")];
    // While it reads a daemon's page table, that daemon cannot map memory.
    return new Helper(command, { onLine, onEnd, isUrgent: true, isDetached: true });
  };
  const lockAfter = (waitMs: number): void => {
    clearTimeout(timer);
    timer = setTimeout(() => {
      swapProblem = preventSwapping(unit);
      const python = findPython();
      if (python !== null) locker ??= start(python);
      // No other child: a locked program on a shared disk would keep that from being unmounted.
      const helpers = daemons.flatMap(childrenOf).filter(isHelperProcess);
      locker?.write(`${[...daemons, ...helpers.filter((pid) => pid !== locker?.pid)].join(" ")}\n`);
      lockAfter(Math.min(2 * waitMs, ROUND_EVERY_MS.most));
    }, untilBeatMs(waitMs)).unref();
  };
  note(null);
  lockAfter(ROUND_EVERY_MS.first);
}

function noteProblem(runFolder: string, problem: string | null): void {
  try {
    if (problem === null) rmSync(memoryProblemFile(runFolder), { force: true });
    else writeFileSync(memoryProblemFile(runFolder), `${problem}\n`);
  } catch {
    // The folder is full, or no descriptor is left. The next round writes it again.
  }
}
