/** Digests of a site's files. */
import { createHash } from "node:crypto";
import { closeSync, constants, openSync, readSync } from "node:fs";
import { readText } from "../../resource-agents/host-checks/read-files.ts";
import { type ManifestEntry, PLACEHOLDER } from "../drift/manifest.ts";

/** The welcome pages that Debian's packages copy into the stock root, and so do not own. */
export const WELCOME_PAGES = [
  "/usr/share/apache2/default-site/index.html",
  "/usr/share/nginx/html/index.html",
];
const BLOCK_BYTES = 256 * 1024;
/** A larger file is not there to show which host serves. */
const ANONYMOUS_MAX_BYTES = 16 * 1024;
/** The file may have been replaced by a link or a pipe since it was listed. */
const OPEN_FLAGS = constants.O_RDONLY | constants.O_NOFOLLOW | constants.O_NONBLOCK;

export type FileDigest = Pick<ManifestEntry, "content" | "anonymous" | "unread">;

/**
 * Returns a function that digests a file. Of one above `wholeMaxBytes` only the size, the start and
 * the end count. `hostNames` are the names and addresses of the hosts.
 */
export function openDigester(hostNames: readonly string[]) {
  const block = Buffer.allocUnsafe(BLOCK_BYTES);
  const anonymize = openAnonymizer(hostNames);
  const digest = (file: number, size: number, isSampled: boolean): string => {
    const hash = createHash("sha256").update(isSampled ? `${size} bytes` : "");
    const step = isSampled ? size - BLOCK_BYTES : BLOCK_BYTES;
    for (let at = 0; at < size; at += step)
      hash.update(block.subarray(0, readSync(file, block, 0, BLOCK_BYTES, at)));
    return hash.digest("hex");
  };
  return (path: string, size: number, wholeMaxBytes: number): FileDigest => {
    let file: number | undefined;
    try {
      file = openSync(path, OPEN_FLAGS);
      const isSampled = size > Math.max(wholeMaxBytes, 2 * BLOCK_BYTES);
      const content = digest(file, size, isSampled);
      if (isSampled) return { content, unread: "too-large" };
      if (size > ANONYMOUS_MAX_BYTES) return { content };
      return { content, ...anonymize(path, block.toString("utf8", 0, size)) };
    } catch {
      return { content: "", unread: "unreadable" };
    } finally {
      if (file !== undefined) closeSync(file);
    }
  };
}

function openAnonymizer(hostNames: readonly string[]) {
  const words = hostNames.toSorted((a, b) => b.length - a.length);
  const escaped = words.map((word) => word.replace(/\W/g, "\\$&"));
  const names = new RegExp(`\\b(?:${escaped.join("|")})\\b`, "g");
  const welcomePages = WELCOME_PAGES.map(readText).filter((text) => text !== "");
  return (path: string, text: string): Pick<FileDigest, "anonymous"> => {
    if (welcomePages.includes(text) && !WELCOME_PAGES.includes(path))
      return { anonymous: PLACEHOLDER };
    const rest = text.replace(names, "");
    if (rest === text) return {};
    if (rest.trim() === "") return { anonymous: PLACEHOLDER };
    return { anonymous: createHash("sha256").update(rest).digest("hex") };
  };
}
