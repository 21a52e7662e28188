/** Digests of a site's files. */

import { createHash } from "node:crypto";
import { readText } from "../../linux/host-checks/read-files.ts";
import { digestFile, digestSamples, PART_BYTES } from "../files/read-entry.ts";
import { WELCOME_PAGES } from "../files/stock-files.ts";
import {
  DATED_BYTES_MAX,
  digestUndated,
  digestUndatedBytes,
  GENERATED_TEXT,
} from "../files/time-of-writing.ts";
import { COMMENTED_BYTES_MAX, openNameRemover, withoutComments } from "../plan/same-meaning.ts";
import { type ManifestEntry, PLACEHOLDER } from "./manifest.ts";

/** A larger file is not there to show which host serves. */
const ANONYMOUS_MAX_BYTES = 16 * 1024;

export type FileDigest = Pick<
  ManifestEntry,
  "content" | "anonymous" | "bare" | "undated" | "unread"
>;

export interface HeldFile {
  readonly path: string;
  /** The path that reaches it during a walk. */
  readonly held: string;
  /** True: the server reads it as text, so it may have comments. */
  readonly isConfig: boolean;
  readonly writtenAtMs: number;
}

/**
 * Returns a function that digests a file. Of one above `wholeMaxBytes` only the size, the start and
 * the end count. `hostNames` are the names and addresses of the hosts.
 */
export function openDigester(hostNames: readonly string[]) {
  const anonymize = openAnonymizer(hostNames);
  return (file: HeldFile, size: number, wholeMaxBytes: number): FileDigest => {
    const { path, held, isConfig, writtenAtMs } = file;
    try {
      if (size > Math.max(wholeMaxBytes, 2 * PART_BYTES))
        return { content: digestSamples(held, size), unread: "too-large" };
      const isSmall = size <= ANONYMOUS_MAX_BYTES;
      const isText = isSmall || (isConfig && size <= COMMENTED_BYTES_MAX);
      if (!isText && !(GENERATED_TEXT.test(path) && size <= DATED_BYTES_MAX))
        return { content: digestFile(held) };
      const parts: Buffer[] = [];
      const content = digestFile(held, (part) => parts.push(Buffer.from(part)));
      const bytes = Buffer.concat(parts);
      const text = isText ? bytes.toString() : "";
      const undated =
        isText && !path.endsWith(".gz")
          ? digestUndated(text, writtenAtMs)
          : digestUndatedBytes(path, bytes, writtenAtMs);
      const bare = isConfig ? withoutComments(path, text) : null;
      const digest = {
        content,
        ...(undated && { undated }),
        ...(isSmall && anonymize(path, text)),
      };
      if (bare === null) return digest;
      return { ...digest, bare: createHash("sha256").update(bare).digest("hex") };
    } catch {
      return { content: "", unread: "unreadable" };
    }
  };
}

function openAnonymizer(hostNames: readonly string[]) {
  const withoutNames = openNameRemover(hostNames);
  const welcomePages = WELCOME_PAGES.map(readText).filter((text) => text !== "");
  return (path: string, text: string): Pick<FileDigest, "anonymous"> => {
    if (welcomePages.includes(text) && !WELCOME_PAGES.includes(path))
      return { anonymous: PLACEHOLDER };
    const rest = withoutNames(text);
    if (rest === text) return {};
    if (rest.trim() === "") return { anonymous: PLACEHOLDER };
    return { anonymous: createHash("sha256").update(rest).digest("hex") };
  };
}
