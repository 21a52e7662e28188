import type { ResourceAgentContext } from "../contract.ts";
import { askBinary } from "./ask-binary.ts";

/** The words of each server before its version. HAProxy was HA-Proxy up to 2.3. */
const VERSION = /^(?:Server version: |nginx version: |(?=HA-?Proxy version ))(.+)$/m;

/** The version of a server's binary, which decides what options there are. */
export interface ServerVersion {
  /** The binary's own words, by which two hosts are compared. */
  readonly text: string;
  readonly major: number;
  readonly minor: number;
}

/**
 * Asks a server's binary for its version with this option, once for each file. Null when it does
 * not say: then it is not known to have any option that some release lacks.
 */
export async function readServerVersion(
  context: ResourceAgentContext,
  binary: string,
  option: "-v" | "-vv" | "-V",
): Promise<ServerVersion | null> {
  const told = await askBinary(context, binary, option);
  return told === null ? null : parseServerVersion(told);
}

/** Parses what a server's binary says of itself. */
export function parseServerVersion(told: string): ServerVersion | null {
  const text = VERSION.exec(told)?.[1]?.trim();
  const [, major, minor] = /([0-9]+)\.([0-9]+)/.exec(text ?? "") ?? [];
  if (text === undefined || major === undefined) return null;
  return { text, major: Number(major), minor: Number(minor) };
}

/** True when the version is that one or a later one. */
export function isAtLeast(version: ServerVersion, major: number, minor: number): boolean {
  return version.major > major || (version.major === major && version.minor >= minor);
}
