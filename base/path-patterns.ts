/** Paths, and the patterns of `drift-ignore` and `deploy_exclude`. */
import { rememberByText, rememberFor } from "./remember.ts";

/** The kinds that may precede a path in a pattern, as in `file:/etc/motd`. */
const PATH_KINDS = ["file", "link", "certificate", "key", "folder"];

/** True for the folder itself and for all below it. */
export function isWithin(path: string, folder: string): boolean {
  return path.startsWith(folder) && (path.length === folder.length || path[folder.length] === "/");
}

/** The folders above a path, outermost first, without `/`. */
export function listParents(path: string): readonly string[] {
  const parents: string[] = [];
  for (let at = path.indexOf("/", 1); at > 0; at = path.indexOf("/", at + 1))
    if (at < path.length - 1) parents.push(path.slice(0, at));
  return parents;
}

/** False for a path that `deploy_include` would split, or take for a pattern. */
export function isLiteralWord(path: string): boolean {
  return !/[\s*]/.test(path);
}

/** True when the pattern matches the path or a folder above it. */
export function coversPath(pattern: string, path: string): boolean {
  return openCoverTest(pattern)(path);
}

/** Each pattern meets every path of a site, so it is taken apart once. */
const openCoverTest = rememberByText((pattern): ((path: string) => boolean) => {
  const kind = PATH_KINDS.find((one) => pattern.startsWith(`${one}:`));
  const bare = kind === undefined ? pattern : pattern.slice(kind.length + 1);
  if (!bare.includes("*")) return (path) => isWithin(path, bare);
  const [itself, below] = [bare.split("*"), `${bare}/*`.split("*")];
  return (path) => fitsParts(itself, path) || fitsParts(below, path);
});

/** `*` stands for any characters. A regular expression with many stars could stall the agent. */
export function fitsPattern(pattern: string, text: string): boolean {
  return pattern.includes("*") ? fitsParts(pattern.split("*"), text) : text === pattern;
}

/** `parts` are the two or more texts around the stars of a pattern. */
function fitsParts(parts: readonly string[], text: string): boolean {
  const [head, tail] = [parts[0] ?? "", parts.at(-1) ?? ""];
  if (!text.startsWith(head) || text.length < head.length + tail.length) return false;
  if (!text.endsWith(tail)) return false;
  const middle = text.slice(head.length, text.length - tail.length);
  let at = 0;
  for (const part of parts.slice(1, -1)) {
    const found = middle.indexOf(part, at);
    if (found < 0) return false;
    at = found + part.length;
  }
  return true;
}

/** The value for the path or, failing that, for the nearest folder above it. */
export function findInnermost<Value>(
  byPath: ReadonlyMap<string, Value>,
  path: string,
): Value | undefined {
  for (let end = path.length; end > 0; end = path.lastIndexOf("/", end - 1)) {
    const found = byPath.get(path.slice(0, end));
    if (found !== undefined) return found;
  }
  return undefined;
}

const toSet = rememberFor((folders: readonly string[]) => new Set(folders));

/** Those folders that have the path, outermost first. The time does not grow with the list. */
export function listHolding(folders: readonly string[], path: string): readonly string[] {
  const all = toSet(folders);
  const found: string[] = [];
  for (let end = path.indexOf("/"); end >= 0 && all.size > 0; end = path.indexOf("/", end + 1)) {
    const folder = path.slice(0, end);
    if (all.has(folder)) found.push(folder);
  }
  return all.has(path) ? [...found, path] : found;
}

/** A path in quotes, or one that begins a word and ends at a space or at punctuation. */
const NAMED_PATH = /"(\/[^"]*)"|'(\/[^']*)'|(?<![^\s=([])(\/[^\s"'():;,[\]]+)/g;

/** The absolute paths in a server's complaint or in a command, each once. */
export function listPathsIn(words: string): readonly string[] {
  const paths = [...words.matchAll(NAMED_PATH)].map(
    ([, double, single, bare = ""]) =>
      double ?? single ?? (bare.endsWith(".") ? bare.slice(0, -1) : bare),
  );
  return [...new Set(paths)];
}
