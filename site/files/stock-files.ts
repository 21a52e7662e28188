/** Finds the files that a distribution has put on this host, and that nobody has changed since. */
import { createHash } from "node:crypto";
import type { FileEntry } from "../../agent/core/deployment/index.ts";
import { findEdited, findPackages } from "../../linux/find-packages.ts";
import { readText } from "../../linux/host-checks/index.ts";

/** The welcome pages that Debian's packages copy into the stock root, and so do not own. */
export const WELCOME_PAGES = [
  "/usr/share/apache2/default-site/index.html",
  "/usr/share/nginx/html/index.html",
];

/** The paths of those of this host's entries that a package would bring back. */
export function listStockFiles(entries: readonly FileEntry[]): readonly string[] {
  const files = entries.filter(({ kind }) => kind !== "folder");
  const welcomes = new Map(
    WELCOME_PAGES.filter((path) => readText(path) !== "").map((path) => [
      createHash("sha256").update(readText(path)).digest("hex"),
      path,
    ]),
  );
  const originalOf = ({ path, content }: FileEntry): string => welcomes.get(content) ?? path;
  const owners = findPackages([...new Set(files.map(originalOf))]);
  const edited = new Set(findEdited([...new Set(Object.values(owners))]));
  return files
    .filter((one) => originalOf(one) in owners && !edited.has(originalOf(one)))
    .map(({ path }) => path);
}
