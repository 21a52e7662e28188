/** Changes of the packet filter; those that come together are one command. */
import { setTimeout as sleep } from "node:timers/promises";
import { type CommandResult, isDone, type ResourceAgentContext } from "../contract.ts";

// Many addresses that move at once share their commands and their readings of the kernel.

/** After a round of more queries than this, further ones are on their way: they get some time. */
const FEW_MAX = 3;
const GATHER_MS = 20;

/**
 * Makes one call of `answerAll` out of many queries. The first one begins a round at once; those
 * that come while a round is under way make up the next. `answerAll` must not reject.
 */
export function inRounds<Query, Answers>(
  answerAll: (queries: readonly Query[]) => Promise<Answers>,
): (query: Query) => Promise<Answers> {
  let last: Promise<unknown> = Promise.resolve();
  let next: { readonly queries: Query[]; readonly answers: Promise<Answers> } | null = null;
  return (query) => {
    if (next === null) {
      const queries: Query[] = [];
      const answers = last.then(() => {
        next = null;
        return answerAll(queries);
      });
      last = answers.then(() => (queries.length > FEW_MAX ? sleep(GATHER_MS) : null));
      next = { queries, answers };
    }
    next.queries.push(query);
    return next.answers;
  };
}

type Runner = Pick<ResourceAgentContext, "run" | "timeoutMs">;

/**
 * One call gets this part of the operation's time. A stop makes up to three and waits half of its
 * time for connections: an nft that hangs must not make it fail.
 */
const PARTS_OF_TIMEOUT = 8;

interface Change {
  readonly context: Runner;
  readonly input: string;
}

const runTogether = inRounds(async (changes: readonly Change[]) => {
  const [first] = changes;
  const input = changes.map((change) => change.input).join("");
  const result = first === undefined ? null : await run(first.context, input);
  return { result, isShared: changes.length > 1 };
});

/** Applies lines of nft atomically. Null on success, else the reason. */
export async function runNft(context: Runner, lines: readonly string[]): Promise<string | null> {
  const input = `${lines.join("\n")}\n`;
  const { result, isShared } = await runTogether({ context, input });
  if (result === null || isDone(result)) return null;
  // The lines of another address may have been the reason.
  return explain(isShared && result.kind !== "timedOut" ? await run(context, input) : result);
}

function run(context: Runner, input: string): Promise<CommandResult> {
  const timeoutMs = Math.ceil(context.timeoutMs / PARTS_OF_TIMEOUT);
  return context.run("nft", ["-f", "-"], { input, timeoutMs });
}

function explain(result: CommandResult): string | null {
  if (isDone(result)) return null;
  if (result.kind === "notSpawned") return result.reason;
  const error = result.stderr.trim().split("\n")[0] ?? "";
  if (error !== "") return error;
  return result.kind === "exited"
    ? `nft ended with status ${result.status}`
    : "nft did not end in time";
}
