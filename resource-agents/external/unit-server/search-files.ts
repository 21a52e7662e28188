/** Searches files in a language that is not known for full paths, as a person would with grep. */
import { existsSync, lstatSync } from "node:fs";
import { join, resolve } from "node:path";
import { listFolder, readText, stampFile, statOf } from "../../../linux/host-checks/index.ts";
import { expandGlob } from "../../server-process/expand-glob.ts";

const OF_THE_SYSTEM = /^\/(?:run|tmp|dev|proc|sys|s?bin|usr\/s?bin|var\/(?:run|lock|tmp))\//;
/** Sites that are switched off, examples, backups, libraries, and files that are no text. */
const NOT_READ = [
  /^\.|-available$|^README|^(?:examples?|node_modules|__pycache__|venv|vendor)$/,
  /~$|\.(?:bak|old|orig|save|dpkg-\w+|ucf-\w+|rpm\w+|example|sample)$/,
  /\.(?:md|html?|css|log|pem|crt|key|db)$/,
];
/** The folders whose parts a configuration may join to a root: `base + "/shop"`. */
const ROOT_BASES = ["/var/www", "/srv"];
const TEXT_BYTES_MAX = 1_000_000;
const NAMED_MAX = 2000;
const LISTED_MAX = 1000;
const WRITABLE_BY_OTHERS = 0o022;

/** The words of each file that look like paths, for as long as the file is unchanged. */
const searched = new Map<string, { readonly stamp: string | null; readonly words: string }>();

/** The text of configuration files without their comments. */
export function readStatements(files: readonly string[]): string {
  const small = files.filter((path) => {
    const stat = statOf(path);
    return stat?.isFile() && stat.size <= TEXT_BYTES_MAX;
  });
  return small
    .map(readText)
    .filter((text) => !text.includes("\0"))
    .join("\n")
    .replace(/(?<!\S)(?:#|\/\/).*|^;.*/gm, "");
}

/** The full paths in a text whose first folder exists, and the matches of its patterns. */
export function findNamedPaths(text: string): readonly string[] {
  const words = listPathWords(text);
  const plain = words.filter((word) => /^\/[^/]+\/[^$%*?\\\0]+$/.test(word));
  // A pattern of URLs, such as /media/*, must not match the folders of the system.
  const patterns = words.filter((word) => /^\/(?:srv\/\*\/|[^/*]+\/[^/*]+\/.*\*)/.test(word));
  const joined = ROOT_BASES.filter((base) => words.some((word) => resolve(word) === base)).flatMap(
    (base) => words.map((word) => resolve(base + word)).filter((path) => isBelow(path, base)),
  );
  // The paths of URLs mostly have no such folder.
  const named = plain.filter((word) => existsSync(word.slice(0, word.indexOf("/", 1))));
  return [...named, ...patterns.flatMap(expandPattern), ...joined]
    .slice(0, NAMED_MAX)
    .map((word) => resolve(word))
    .filter((path) => !OF_THE_SYSTEM.test(path));
}

/** The same for all of these files together. */
export function searchFiles(files: readonly string[]): readonly string[] {
  if (searched.size > 10 * LISTED_MAX) searched.clear();
  const all = files.map((path) => {
    const [stamp, known] = [stampFile(path), searched.get(path)];
    if (known?.stamp === stamp) return known.words;
    const words = listPathWords(readStatements([path])).join(" ");
    searched.set(path, { stamp, words });
    return words;
  });
  return findNamedPaths(all.join(" "));
}

/** The matches of a pattern. One with many stars could take long, and is hardly a path. */
export function expandPattern(pattern: string): readonly string[] {
  return pattern.split("*").length > 3 ? [] : expandGlob(pattern).paths;
}

/**
 * The files among these paths and below them. Outside of /etc, only files that root alone can write
 * count, and subfolders only with `mayEnter`: whoever uploads must not choose what is read.
 */
export function listTexts(tops: readonly string[], mayEnter: (top: string) => boolean) {
  const found = new Map(tops.map((top) => [top, top]));
  const files: string[] = [];
  // A map also visits what is added while it is iterated.
  for (const [path, top] of found) {
    const [stat, isInEtc] = [statOf(path), path.startsWith("/etc/")];
    if (stat === null || !(isInEtc || isOwn(path, path === top))) continue;
    if (stat.isFile()) files.push(path);
    if (!stat.isDirectory() || !(path === top || isInEtc || mayEnter(top))) continue;
    // A link to a folder, such as one to the logs or to modules, leads out of the copied files.
    if (path !== top && lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink()) continue;
    for (const name of listFolder(path).toSorted())
      if (found.size < LISTED_MAX && !NOT_READ.some((one) => one.test(name)))
        found.set(join(path, name), top);
  }
  return files;
}

function isOwn(path: string, mayBeLink: boolean): boolean {
  const stat = mayBeLink ? statOf(path) : lstatSync(path, { throwIfNoEntry: false });
  return !!stat && [0, process.getuid?.()].includes(stat.uid) && !(stat.mode & WRITABLE_BY_OTHERS);
}

function isBelow(path: string, base: string): boolean {
  return path.startsWith(`${base}/`) && statOf(path)?.isDirectory() === true;
}

function listPathWords(text: string): readonly string[] {
  const words = new Set(text.split(/[\s=:,;|(){}[\]<>@"'`]+/));
  return [...words].filter((word) => word.startsWith("/")).slice(0, NAMED_MAX);
}
