/** Digests of a site's files. */

import { createHash } from "node:crypto";
import { readText } from "../../resource-agents/host-checks/read-files.ts";
import { digestFile, digestSamples, PART_BYTES } from "../files/read-entry.ts";
import { type ManifestEntry, PLACEHOLDER } from "./manifest.ts";

/** The welcome pages that Debian's packages copy into the stock root, and so do not own. */
export const WELCOME_PAGES = [
  "/usr/share/apache2/default-site/index.html",
  "/usr/share/nginx/html/index.html",
];
/** A larger file is not there to show which host serves. */
const ANONYMOUS_MAX_BYTES = 16 * 1024;

export type FileDigest = Pick<ManifestEntry, "content" | "anonymous" | "unread">;

/** A file, and the path that reaches it during a walk. */
export type HeldFile = Readonly<Record<"path" | "held", string>>;

/**
 * Returns a function that digests a file. Of one above `wholeMaxBytes` only the size, the start and
 * the end count. `hostNames` are the names and addresses of the hosts.
 */
export function openDigester(hostNames: readonly string[]) {
  const anonymize = openAnonymizer(hostNames);
  return ({ path, held }: HeldFile, size: number, wholeMaxBytes: number): FileDigest => {
    try {
      if (size > Math.max(wholeMaxBytes, 2 * PART_BYTES))
        return { content: digestSamples(held, size), unread: "too-large" };
      if (size > ANONYMOUS_MAX_BYTES) return { content: digestFile(held) };
      let text = "";
      const content = digestFile(held, (part) => {
        text ||= part.toString();
      });
      return { content, ...anonymize(path, text) };
    } catch {
      return { content: "", unread: "unreadable" };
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
