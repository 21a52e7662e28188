/** An address that a provider moves, by two commands of the operator's. */

import { type CommandResult, describeResult, isDone } from "../../../linux/command-result.ts";
import type { ClientPath, ResourceAgentContext } from "../../contract.ts";
import { scriptWords } from "../../user-script.ts";
import type { PathSettings } from "./path-settings.ts";

/** One failed call may be an accident. This many are a refusal. */
const REFUSALS_MAX = 3;
/** The pause between two calls grows by the first time, up to the second: providers throttle. */
const PAUSE_STEP_MS = 1000;
const PAUSE_MAX_MS = 3000;
const POLL_MS = 100;
/** An accepted assignment that has had no effect for this long may have been dropped. */
const REASSIGN_MS = 45_000;

/** The path of one address. Each command may take up to `maxMs()`. */
export function openCommandPath(
  context: ResourceAgentContext,
  ip: string,
  settings: PathSettings,
  maxMs: () => number,
): ClientPath {
  const node = context.node ?? "";
  const run = (line: string): Promise<CommandResult> => {
    const [command = "", ...words] = scriptWords(line, null);
    const environment = { LB_IP: ip, LB_NODE: node };
    return context.run(command, words, { timeoutMs: Math.ceil(maxMs()), environment });
  };
  const explain = (name: string, result: CommandResult): string | null =>
    isDone(result) ? null : `${name} failed: ${describeResult(result)}`;
  return {
    // Providers throttle those who ask often.
    everyMs: { owner: 10_000, standby: 30_000 },
    attract: async () => explain("assign_command", await run(settings.assignCommand)),
    check: async () => explain("owner_command", await run(settings.ownerCommand)),
    whereTo: async () => {
      const result = await run(settings.ownerCommand);
      if (!isDone(result))
        return { to: "unknown", problem: explain("owner_command", result) ?? "" };
      const owner = result.stdout.trim();
      if (owner === node) return { to: "here" };
      return { to: "elsewhere", problem: `owner_command prints "${owner}", expected "${node}"` };
    },
  };
}

/** Assigns the address to this host, and waits until it is here. Null, or why it is not. */
export async function awaitProvider(
  { wait }: Pick<ResourceAgentContext, "wait">,
  path: Pick<ClientPath, "attract" | "whereTo">,
  leftMs: () => number,
): Promise<string | null> {
  // The time may end early, because a stop is waiting. A slow command must not hold that up.
  const inTime = async <Result>(call: Promise<Result>): Promise<Result | undefined> => {
    const ended = call.then((result) => ({ result }));
    for (;;) {
      const first = await Promise.race([ended, wait(POLL_MS).then(() => null)]);
      if (first !== null || leftMs() <= 0) return first?.result;
    }
  };
  let refusal: string | null = "assign_command has not finished in time";
  let absence: string | null = null;
  let leftAtAssignMs = leftMs();
  for (let turn = 1; leftMs() > 0; turn += 1) {
    const answer: string | null | undefined =
      refusal === null ? null : await inTime(path.attract());
    if (answer === undefined) break;
    refusal = answer;
    const found = await inTime(path.whereTo());
    if (found === undefined) break;
    if (found.to === "here") return null;
    // An accepted assignment counts as done if nothing can be found out to the very end.
    absence = found.to === "unknown" ? null : found.problem;
    if (refusal !== null && turn >= REFUSALS_MAX) break;
    if (found.to === "elsewhere" && leftMs() > 0 && leftAtAssignMs - leftMs() >= REASSIGN_MS) {
      leftAtAssignMs = leftMs();
      // A provider that is still working on the first assignment may refuse or block this one.
      void path.attract();
    }
    await inTime(wait(Math.min(PAUSE_MAX_MS, turn * PAUSE_STEP_MS)));
  }
  return refusal ?? absence;
}
