/** Command lines that an agent is given: run by /bin/sh in /, as the user that they name. */

import { accessSync, constants } from "node:fs";
import { messageOf, type Obstacle } from "../base/index.ts";
import { isDone } from "../linux/command-result.ts";
import { warns } from "../linux/obstacles.ts";
import { describeParameter, type ResourceAgentContext, textParameter } from "./contract.ts";
import { type Reading, splitWords } from "./server-process/read-parameters.ts";
import { plainId } from "./track-state.ts";

/** Longest time for which a monitor waits for its scripts. */
const MONITOR_WAIT_MS = 200;

/** The work that monitors have left running, by resource. */
const running = new Map<string, { readonly ended: Promise<void>; readonly cancel: () => void }>();

export const USER_PARAMETER = describeParameter("user", "User that runs the scripts", {
  longDescription: "USER or USER:GROUP; root by default.",
});

/** The parameter `user`; null: root. */
export function readUser({ context, problems }: Reading): string | null {
  const user = textParameter(context, "user");
  if (user !== null && !/^\w[\w.@$-]*(?::\w[\w.@$-]*)?$/.test(user)) {
    problems.push(`user "${user}": expected USER or USER:GROUP`);
  }
  return user;
}

/** The words of the command that runs the line. With the root `/`, chroot only changes the user. */
export function scriptWords(line: string, user: string | null): string[] {
  const become = user === null ? [] : [`--userspec=${user}`];
  return ["chroot", ...become, "/", "/bin/sh", "-c", line];
}

/** The same with the line in the environment, where `pgrep -f` does not find its own pattern. */
export function hiddenScript(line: string, user: string | null) {
  return { words: scriptWords('eval "$LB_LINE"', user), environment: { LB_LINE: line } };
}

/**
 * Begins the work of a monitor, unless that of an earlier one is still running, and waits only a
 * moment. The cluster makes no new plan during a first monitor, so a slow script would delay a
 * failover. `cancelled` resolves when the resource stops.
 */
export async function inBackground(
  context: ResourceAgentContext,
  work: (cancelled: Promise<void>) => Promise<void>,
): Promise<void> {
  const id = plainId(context.resource);
  if (running.has(id)) return;
  let cancel = (): void => {};
  const cancelled = new Promise<void>((resolve) => {
    cancel = resolve;
  });
  const ended = work(cancelled)
    .catch((error: unknown) => context.log(messageOf(error), "warning"))
    .finally(() => running.delete(id));
  running.set(id, { ended, cancel });
  await (context.isSupervised ? Promise.race([ended, context.wait(MONITOR_WAIT_MS)]) : ended);
}

/** Cancels the work of `inBackground`, and waits for its end. */
export async function endBackground({ resource }: ResourceAgentContext): Promise<void> {
  const work = running.get(plainId(resource));
  work?.cancel();
  await work?.ended;
}

/** Finds a user and programs that this host lacks. Runs none of the lines. */
export async function checkScripts(
  context: ResourceAgentContext,
  lines: readonly string[],
  user: string | null,
): Promise<Obstacle[]> {
  // A first word without a slash may be one of the shell's own.
  const programs = lines.flatMap((line) => splitWords(line)[0] ?? []);
  const found = [...new Set(programs)]
    .filter((path) => /^\/[\w./+-]+$/.test(path) && !isExecutable(path))
    .map((path) => warns(`script "${path}": not found, or not executable`));
  const [command = "", ...words] = scriptWords(":", user);
  if (user === null) return found;
  const result = await context.run(command, words);
  return isDone(result) ? found : [...found, warns(`user "${user}": not known on this host`)];
}

function isExecutable(path: string): boolean {
  try {
    accessSync(path, constants.X_OK);
    return true;
  } catch {
    return false;
  }
}
