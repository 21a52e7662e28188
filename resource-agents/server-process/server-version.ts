import type { ResourceAgentContext } from "../contract.ts";
import { askBinary } from "./ask-binary.ts";

/** The text that each server prints before its version. HAProxy was HA-Proxy up to 2.3. */
const VERSION = /^(?:Server version: |nginx version: |(?=HA-?Proxy version ))(.+)$/m;

/** The version of a server's binary, which decides what options there are. */
export interface ServerVersion {
  /** The binary's own words, by which two hosts are compared. */
  readonly text: string;
  readonly major: number;
  readonly minor: number;
}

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

/** Parses the version out of a binary's output. */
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
