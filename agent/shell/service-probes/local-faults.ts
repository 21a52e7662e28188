/** Looks for faults that a host produces itself, without sending anything: workers and folders. */
import { constants } from "node:fs";
import { access, opendir, stat, statfs } from "node:fs/promises";
import { codeOf, type ServedFolder } from "../../../base/index.ts";
import { readText } from "../../../linux/host-checks/index.ts";
import { type Reply, SPOOL, WORKERS } from "../../core/service-watch/index.ts";
import { childrenOf } from "../host-lists.ts";

const LOST: readonly string[] = ["ENOENT", "ENOTDIR", "ESTALE", "EIO", "EROFS"];
/** Workers that were all killed are more of a sign than workers that were all replaced. */
const WEIGHTS = { killed: 2, replaced: 1 } as const;
const WORKERS_READ_MAX = 64;

/** One look at a time: a dead mount blocks one of the four threads that also read files. */
let looks: Promise<unknown> = Promise.resolve();

/** Null: the agent may not look there, which says nothing about the server. */
export function probeFolder({ path, use }: ServedFolder): Promise<Reply | null> {
  const fault = { outcome: use === "spool" ? "unwritable" : "missing" } as const;
  const look = looks
    .then(() => (use === "spool" ? hasRoom(path) : hasEntries(path)))
    .then(
      (isUsable): Reply => (isUsable ? { outcome: "ok" } : fault),
      (error) => (LOST.includes(codeOf(error)) ? fault : null),
    );
  looks = look;
  return look;
}

async function hasRoom(path: string): Promise<boolean> {
  await access(path, constants.W_OK);
  const { bavail, bsize, blocks, files, ffree } = await statfs(path);
  const isFull =
    bavail * bsize < SPOOL.mebibytes * 2 ** 20 && 100 * bavail < SPOOL.percent * blocks;
  return !isFull && (files === 0 || ffree > 0) && ((await stat(path)).mode & 0o222) !== 0;
}

async function hasEntries(path: string): Promise<boolean> {
  const folder = await opendir(path, { bufferSize: 1 });
  return (await folder.read().finally(() => folder.close())) !== null;
}

/** Tells workers that keep crashing or are frozen from workers that live. */
export class WorkerLives {
  #blocked = new Map<string, number>();
  #known: readonly number[] = [];
  #killed: readonly number[] = [];
  #signs: readonly { readonly atMs: number; readonly weight: number }[] = [];

  look(parent: number, atMs = performance.now()): Reply {
    const workers = childrenOf(parent).slice(0, WORKERS_READ_MAX);
    const areNew = workers.length > 0 && !this.#known.some((pid) => workers.includes(pid));
    const isReplaced = areNew && this.#known.length > 0;
    const isKilled = workers.some((pid) => !this.#killed.includes(pid)) && workers.every(wasKilled);
    const weight = isKilled ? WEIGHTS.killed : isReplaced ? WEIGHTS.replaced : 0;
    const recent = this.#signs.filter((sign) => atMs - sign.atMs < WORKERS.withinMs);
    this.#signs = weight > 0 ? [...recent, { atMs, weight }] : recent;
    if (workers.length > 0) this.#known = workers;
    if (isKilled) this.#killed = workers;
    const total = this.#signs.reduce((sum, sign) => sum + sign.weight, 0);
    const blocked = workers.flatMap((pid) => describeBlocked(pid) ?? []);
    this.#blocked = new Map(blocked.map((key) => [key, this.#blocked.get(key) ?? atMs]));
    const isFrozen = [...this.#blocked.values()].some(
      (sinceMs) => atMs - sinceMs >= WORKERS.frozenMs,
    );
    // If all of them are, the server hangs, which its monitor and the probes of pages find.
    if (isFrozen && blocked.length < workers.length) return { outcome: "frozen" };
    return { outcome: total >= WORKERS.replacements ? "failing" : weight > 0 ? "slow" : "ok" };
  }
}

/** True for a process that a signal has ended, and whose parent has not collected it yet. */
function wasKilled(pid: number): boolean {
  const stat = readText(`/proc/${pid}/stat`);
  const fields = stat.slice(stat.lastIndexOf(")") + 2).split(" ");
  return fields[0] === "Z" && (Number(fields[49]) & 0x7f) !== 0;
}

/** A text that stays the same as long as a stopped or blocked process does not run; else null. */
function describeBlocked(pid: number): string | null {
  const status = readText(`/proc/${pid}/status`);
  return /^State:\t[TtD]/m.test(status) ? `${pid} ${status.match(/ctxt_switches:\t\d+/g)}` : null;
}
