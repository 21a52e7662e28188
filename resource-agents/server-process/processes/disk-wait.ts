/** Finds out whether a server that gives no answer waits for a disk. */
import { setTimeout as sleep } from "node:timers/promises";
import { OCF_STATUS } from "../../../base/index.ts";
import { listFolder, readText } from "../../../linux/host-checks/index.ts";
import { failed, type ResourceAgentContext, type ResourceAgentResult } from "../../contract.ts";
import { deadlineOf } from "./end-server.ts";
import { listFamily, parseStat, readState } from "./find-processes.ts";

/** Most monitors end before the first sample. */
const SAMPLE_MS = 250;
/** A thread waits for its disk if it is uninterruptible in this many samples in a row. */
const SAMPLES_LEAST = 5;
/** With more threads than this, the first ones stand for all. */
const THREADS_MAX = 4000;
/** A scan of all processes stops the agent, so the next one waits this many times as long. */
const REST_FACTOR = 10;

/**
 * Runs a monitor, and marks its failure if one of the server's processes has waited for a disk
 * meanwhile. A disk that has returned just now counts too: the next monitor decides again. The
 * monitor may itself wait for that disk, so the result comes before the action's timeout.
 */
export async function noticingDiskWait(
  context: ResourceAgentContext,
  parentId: number,
  monitor: () => Promise<ResourceAgentResult>,
): Promise<ResourceAgentResult> {
  const endsAt = deadlineOf(context);
  const over = new AbortController();
  const seen: { waiting?: string | undefined } = {};
  const sample = async (): Promise<ResourceAgentResult | null> => {
    let counts = new Map<string, number>();
    const listWaiting = paceScans(() => listBlocked(parentId), isBlocked);
    for (;;) {
      await sleep(SAMPLE_MS, null, { signal: over.signal }).catch(() => null);
      if (over.signal.aborted || context.signal.aborted) return null;
      const before = counts;
      counts = new Map(listWaiting().map((one) => [one, (before.get(one) ?? 0) + 1]));
      seen.waiting ??= [...counts].find(([, count]) => count >= SAMPLES_LEAST)?.[0];
      const isLate = performance.now() + SAMPLE_MS >= endsAt;
      if (isLate && seen.waiting !== undefined) return failed(OCF_STATUS.error, "no answer");
    }
  };
  const ended = monitor();
  const first = Promise.race([ended, sample().then((late) => late ?? ended)]);
  const result = await first.finally(() => over.abort());
  if (result.status !== OCF_STATUS.error || seen.waiting === undefined) return result;
  const reason = `${result.reason}; process ${seen.waiting.split("/")[2]} waits for a disk`;
  return { ...result, reason, waitsForDisk: true };
}

/** Returns a function that scans, or during the rest after a scan only checks what that found. */
export function paceScans<Found>(
  scan: () => readonly Found[],
  isStillSo: (one: Found) => boolean,
  nowMs = () => performance.now(),
): () => readonly Found[] {
  let found: readonly Found[] = [];
  let restsUntilMs = 0;
  return () => {
    const beganMs = nowMs();
    const isResting = beganMs < restsUntilMs;
    found = isResting ? found.filter(isStillSo) : scan();
    if (!isResting) restsUntilMs = nowMs() + REST_FACTOR * (nowMs() - beganMs);
    return found;
  };
}

function isBlocked(thread: string): boolean {
  return readState(thread) === "D";
}

/** The uninterruptible threads of a process and its descendants, such as a piped logger. */
function listBlocked(parentId: number): readonly string[] {
  const all = listFolder("/proc").flatMap((name) => {
    const found = /^[1-9][0-9]*$/.test(name) ? parseStat(readText(`/proc/${name}/stat`)) : null;
    return found === null ? [] : [{ pid: Number(name), ...found }];
  });
  return listFamily(parentId, all)
    .flatMap((pid) => listFolder(`/proc/${pid}/task`).map((id) => `/proc/${pid}/task/${id}`))
    .slice(0, THREADS_MAX)
    .filter(isBlocked);
}
