/** Changes of the packet filter; those that come together are one command. */

import type { ResourceAgentContext } from "../contract.ts";
import { isDone } from "../contract.ts";
import { inRounds } from "./in-rounds.ts";

type Runner = Pick<ResourceAgentContext, "run">;

interface Change {
  readonly context: Runner;
  readonly input: string;
}

const runTogether = inRounds(async (changes: readonly Change[]) => {
  const [first] = changes;
  const input = changes.map((change) => change.input).join("");
  const problem = first === undefined ? null : await run(first.context, input);
  return { problem, isShared: changes.length > 1 };
});

/** Applies lines of nft atomically. Null on success, else the reason. */
export async function runNft(context: Runner, lines: readonly string[]): Promise<string | null> {
  const input = `${lines.join("\n")}\n`;
  const { problem, isShared } = await runTogether({ context, input });
  // The lines of another address may have been the reason.
  return problem !== null && isShared ? run(context, input) : problem;
}

async function run(context: Runner, input: string): Promise<string | null> {
  const result = await context.run("nft", ["-f", "-"], { input });
  if (isDone(result)) return null;
  if (result.kind === "notSpawned") return result.reason;
  const error = result.stderr.trim().split("\n")[0] ?? "";
  if (error !== "") return error;
  return result.kind === "exited"
    ? `nft ended with status ${result.status}`
    : "nft did not end in time";
}
