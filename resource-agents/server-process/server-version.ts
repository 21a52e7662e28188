import { isDone } from "../../linux/command-result.ts";
import { stampFile } from "../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../contract.ts";

/** The text that each server prints before its version. HAProxy was HA-Proxy up to 2.3. */
const VERSION = /^(?:Server version: |nginx version: |(?=HA-?Proxy version ))(.+)$/m;

export interface ServerVersion {
  /** The binary's own words, by which two hosts are compared. */
  readonly text: string;
  readonly major: number;
  readonly minor: number;
}

const ANSWER_TIMEOUT_MS = 5000;
const CACHED_MAX = 32;

/** Answers by binary, option and the file's stamp. */
const answers = new Map<string, string>();

/**
 * Asks a server's binary for its version with this option, once for each file. Null when it prints
 * none: callers must then use only options that every release has.
 */
export async function readServerVersion(
  context: ResourceAgentContext,
  binary: string,
  option: "-v" | "-vv" | "-V",
): Promise<ServerVersion | null> {
  const answer = await askBinary(context, binary, option);
  return answer === null ? null : parseServerVersion(answer);
}

export function parseServerVersion(answer: string): ServerVersion | null {
  const text = VERSION.exec(answer)?.[1]?.trim();
  const [, major, minor] = /([0-9]+)\.([0-9]+)/.exec(text ?? "") ?? [];
  if (text === undefined || major === undefined) return null;
  return { text, major: Number(major), minor: Number(minor) };
}

/** True when the version is that one or a later one. */
export function isAtLeast(version: ServerVersion, major: number, minor: number): boolean {
  return version.major > major || (version.major === major && version.minor >= minor);
}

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
