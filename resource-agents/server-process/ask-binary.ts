import type { ResourceAgentContext } from "../contract.ts";
import { isDone } from "../contract.ts";
import { stampFile } from "../host-checks/index.ts";

const ANSWER_TIMEOUT_MS = 5000;
const CACHED_MAX = 32;

/** Answers by binary, option and the file's stamp. */
const answers = new Map<string, string>();

/**
 * The answer of a server's binary to an option such as -V: its standard output, then its standard
 * error. Cached until the file changes. Null when the binary fails or prints nothing.
 */
export async function askBinary(
  context: ResourceAgentContext,
  binary: string,
  option: string,
): Promise<string | null> {
  const key = answerKey(binary, option);
  if (key === null) return null;
  const known = answers.get(key);
  if (known !== undefined) return known;
  const result = await context.run(binary, [option], { timeoutMs: ANSWER_TIMEOUT_MS });
  if (!isDone(result)) return null;
  const answer = `${result.stdout}\n${result.stderr}`.trim();
  if (answer === "") return null;
  if (answers.size >= CACHED_MAX) answers.clear();
  answers.set(key, answer);
  return answer;
}

/** The cached answer of the binary; null when it has not been asked yet. */
export function knownAnswer(binary: string, option: string): string | null {
  const key = answerKey(binary, option);
  return key === null ? null : (answers.get(key) ?? null);
}

function answerKey(binary: string, option: string): string | null {
  const stamp = stampFile(binary);
  return stamp === null ? null : JSON.stringify([binary, option, stamp]);
}
