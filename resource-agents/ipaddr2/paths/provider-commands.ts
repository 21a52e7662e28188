/** An address that a provider moves, by two commands of the operator's. */
import {
  type ClientPath,
  type CommandResult,
  isDone,
  type ResourceAgentContext,
} from "../../contract.ts";
import { describeResult } from "../../node-attributes.ts";
import { scriptWords } from "../../user-script.ts";
import type { PathSettings } from "./path-settings.ts";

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
