/** Looks at the worker processes of a server. */
import { readText } from "../../../resource-agents/host-checks/index.ts";
import { childrenOf } from "../host-lists.ts";
import type { Reply } from "./question.ts";

/** Signs within that time that show crashing workers. A reload replaces all workers once. */
const SIGNS = { count: 4, withinMs: 5000 } as const;
/** Workers that were all killed are more of a sign than workers that were all replaced. */
const WEIGHTS = { killed: 2, replaced: 1 } as const;
/** Processor time of a server that works, in hundredths of a second for each second. */
const BUSY_TICKS_PER_SEC = 3;
const WORKERS_READ_MAX = 64;

/** Tells workers that keep crashing from workers that live. */
export class WorkerLives {
  #known: readonly number[] = [];
  #killed: readonly number[] = [];
  #signs: readonly { readonly atMs: number; readonly weight: number }[] = [];

  look(parent: number): Reply {
    const atMs = performance.now();
    const workers = childrenOf(parent).slice(0, WORKERS_READ_MAX);
    const areNew = workers.length > 0 && !this.#known.some((pid) => workers.includes(pid));
    const isReplaced = areNew && this.#known.length > 0;
    const isKilled = workers.some((pid) => !this.#killed.includes(pid)) && workers.every(wasKilled);
    const weight = isKilled ? WEIGHTS.killed : isReplaced ? WEIGHTS.replaced : 0;
    const recent = this.#signs.filter((sign) => atMs - sign.atMs < SIGNS.withinMs);
    this.#signs = weight > 0 ? [...recent, { atMs, weight }] : recent;
    if (workers.length > 0) this.#known = workers;
    if (isKilled) this.#killed = workers;
    const total = this.#signs.reduce((sum, sign) => sum + sign.weight, 0);
    return { outcome: total >= SIGNS.count ? "failing" : weight > 0 ? "slow" : "ok" };
  }
}

/** True for a process that a signal has ended, and whose parent has not collected it yet. */
function wasKilled(pid: number): boolean {
  const fields = readStat(pid);
  return fields[0] === "Z" && (Number(fields[49]) & 0x7f) !== 0;
}

/** The fields of /proc/PID/stat from the third on. */
function readStat(pid: number): readonly string[] {
  const stat = readText(`/proc/${pid}/stat`);
  return stat.slice(stat.lastIndexOf(")") + 2).split(" ");
}

/** Begins to measure. The result is true if the server has been working since. */
export function measureWork(parent: number): () => boolean {
  const beganAtMs = performance.now();
  const before = readTicks(parent);
  return () => {
    const used = [...readTicks(parent)].map(([pid, ticks]) => ticks - (before.get(pid) ?? ticks));
    const seconds = (performance.now() - beganAtMs) / 1000;
    return used.reduce((sum, ticks) => sum + ticks, 0) >= BUSY_TICKS_PER_SEC * seconds;
  };
}

function readTicks(parent: number): ReadonlyMap<number, number> {
  const pids = [parent, ...childrenOf(parent).slice(0, WORKERS_READ_MAX)];
  return new Map(
    pids.map((pid) => {
      const [user = 0, system = 0] = readStat(pid).slice(11, 13);
      return [pid, Number(user) + Number(system)];
    }),
  );
}
