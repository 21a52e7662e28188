/**
 * Finds the network shares with files of a server that do not answer
 * (docs/develop/watch-and-rating.md#a-hanging-disk).
 */
import { spawn } from "node:child_process";
import { isWithin, type Obstacle, shellWord } from "../../../base/index.ts";
import { blocks } from "../../../linux/obstacles.ts";
import type { SitePath } from "../../../resource-agents/server-process/site-path.ts";
import { listRemoteMounts, type Mount, openResolver } from "../../../site/index.ts";
import { withinMs } from "../clock.ts";

/** Longer than a busy file server needs, and well below the time limit of an inspection. */
const ANSWER_MAX_MS = 8000;
const KILL_MAX_MS = 1000;

/** `unkillable`: even SIGKILL does not end a process that waits for it, so no server can stop. */
type ShareState = "answers" | "hangs" | "unkillable";

/** The probes whose process has not ended, by the id of the mount. Each mount gets only one. */
const probes = new Map<string, Promise<ShareState>>();

/** One obstacle for each mount that hangs, and lies above or below one of the paths. */
export async function findHungShares(
  paths: readonly SitePath[],
  { mounts = listRemoteMounts(), answerMaxMs = ANSWER_MAX_MS } = {},
): Promise<readonly Obstacle[]> {
  if (mounts.length === 0) return [];
  const resolve = openResolver((path) => mounts.some(({ point }) => isWithin(path, point)));
  const used = paths
    .filter(({ path, role }) => role !== "guessed" && path.startsWith("/"))
    .map(({ path, served }) => resolve(served ?? path).real);
  const found = mounts
    .filter(({ point }) => used.some((path) => isWithin(path, point) || isWithin(point, path)))
    .map(async (mount) => {
      const state = await (probes.get(mount.id) ?? probe(mount, answerMaxMs));
      if (state === "answers") return [];
      const problem = `share ${mount.point}: no answer within ${answerMaxMs / 1000} s`;
      const code = state === "hangs" ? ({ code: "share-hangs" } as const) : {};
      return blocks(problem, `findmnt ${shellWord(mount.point)}`, { onlyShows: true, ...code });
    });
  return (await Promise.all(found)).flat();
}

/**
 * statfs(2) always asks the file server. A child makes the call, because a thread of this process
 * could never be ended. An error is an answer too: it keeps no server waiting.
 */
function probe({ id, point }: Mount, answerMaxMs: number): Promise<ShareState> {
  const child = spawn("stat", ["--file-system", "--", point], { stdio: "ignore" });
  const ended = new Promise<true>((resolve) => {
    const end = (): void => {
      probes.delete(id);
      resolve(true);
    };
    child.once("exit", end).once("error", end);
  });
  const state = withinMs(ended, answerMaxMs).then(async (hasAnswered): Promise<ShareState> => {
    if (hasAnswered) return "answers";
    child.kill("SIGKILL");
    return (await withinMs(ended, KILL_MAX_MS)) ? "hangs" : "unkillable";
  });
  probes.set(id, state);
  return state;
}
