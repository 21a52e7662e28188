/** Reads the maps and ACLs of a running HAProxy, and compares them with its files. */
import { basename, normalize, resolve } from "node:path";
import type { RuntimeEntry } from "../../../base/index.ts";
import { isTouched, readText, statOf } from "../../../linux/host-checks/index.ts";
import type { LoadedServer } from "../../../linux/loaded-server.ts";
import { askEach } from "../ask-haproxy.ts";
import type { HaproxyServer } from "../server.ts";
import { type ConfiguredRuntime, readConfiguredRuntime } from "./configured-runtime.ts";
import {
  escapeWord,
  matchesLine,
  type PatternList,
  parseListings,
  parsePatternFile,
  parseShown,
} from "./pattern-lists.ts";
import { digestEntries, nameSome, type Reading } from "./runtime-history.ts";

/** Most entries that are read in all, shortest lists first. They are read twice a minute. */
export const ENTRIES_MAX = 20_000;
/** Estimates the entries of a file, for releases that do not count them. */
const ENTRY_BYTES = 25;

/** A running server with its configuration. */
export interface RunningHaproxy extends HaproxyServer {
  readonly loaded: LoadedServer;
  readonly configured: ConfiguredRuntime;
}

/** A list with its full path, and its entries unless they could not be read. */
export interface ReadList extends PatternList {
  readonly path: string;
  readonly entries: readonly RuntimeEntry[] | null;
  readonly isTooLarge: boolean;
}

/** Reads the lists whose path is wanted; null: the server does not answer. */
export async function readLists(
  server: HaproxyServer,
  isWanted: (path: string) => boolean = () => true,
): Promise<readonly ReadList[] | null> {
  const [maps, acls] = await askEach(server, ["show map", "show acl"]);
  if (!maps?.[0]?.startsWith("# id") || !acls?.[0]?.startsWith("# id")) return null;
  const lists = withUnlisted(parseListings(maps, acls), await readConfiguredRuntime(server))
    .map((list) => ({ ...list, path: findPath(server, list.file) }))
    .filter(({ path }) => isWanted(path))
    .map((list) => ({ ...list, size: estimateSize(list) }))
    .sort((a, b) => a.size - b.size);
  let total = 0;
  const fitting = lists.filter(({ size }) => {
    total += size;
    return total <= ENTRIES_MAX;
  });
  const answers = await askEach(
    server,
    fitting.map(({ kind, reference }) => `show ${kind} ${reference}`),
  );
  return lists.map((list, at) => {
    const lines = answers[at];
    return {
      ...list,
      entries: lines ? parseShown(list.kind, lines) : null,
      isTooLarge: at >= fitting.length,
    };
  });
}

/**
 * HAProxy describes each use of a list in its line of the listing, and leaves out a line that is
 * longer than its buffer. The entries of such a list can still be read by its name.
 */
function withUnlisted(listed: readonly PatternList[], { lists }: ConfiguredRuntime) {
  const bare = (file: string): string => file.replace(/^(?:opt|file|virt)@/, "");
  const known = new Set(listed.map(({ file }) => bare(file)));
  const unlisted = [...lists].filter(([file]) => !known.has(bare(file)));
  return [
    ...listed,
    ...unlisted.map(([file, kind]): PatternList => {
      return { kind, file, reference: escapeWord(file), inline: null, entryCount: null };
    }),
  ];
}

function estimateSize({ entryCount, inline, path }: PatternList & { readonly path: string }) {
  return entryCount ?? (inline === null ? (statOf(path)?.size ?? 0) / ENTRY_BYTES : 1);
}

/** The server prints a path as it was written, which `default-path` may have placed elsewhere. */
function findPath({ config, settings }: HaproxyServer, given: string): string {
  const file = given.replace(/^(?:opt|file)@/, "");
  if (file.startsWith("virt@")) return file;
  if (file.startsWith("/")) return normalize(file);
  const named = [...config.namedFiles, ...config.files];
  const plain = resolve(settings.folder, file);
  const end = normalize(`/${file}`);
  return named.includes(plain) ? plain : (named.find((path) => path.endsWith(end)) ?? plain);
}

/** One reading for each pattern file, and one for all inline ACLs. */
export function compareLists(server: RunningHaproxy, lists: readonly ReadList[]): Reading[] {
  const inline = lists.filter((list) => list.inline !== null);
  const files = lists.filter((list) => list.inline === null).map((one) => compareFile(server, one));
  return inline.length === 0 ? files : [...files, compareInline(server, inline)];
}

function compareFile({ loaded, configured }: RunningHaproxy, list: ReadList): Reading {
  const { kind, file, path, entries } = list;
  const label = `${kind === "map" ? "map" : "ACL"} ${path}`;
  const common = { name: path, isEdited: isTouched(loaded, path) };
  if (entries === null) {
    const why = list.isTooLarge ? `past the limit of ${ENTRIES_MAX} entries` : "not readable";
    return { ...common, label: `${label} (${why})`, digest: "", matchesFiles: false };
  }
  const digest = digestEntries(entries);
  const matchesFiles = digest === digestEntries(parsePatternFile(kind, readText(path)));
  const isAutomatic =
    configured.written.some((name) => name === file || name.endsWith(`@${file}`)) ||
    configured.writingLua.includes(basename(file));
  return { ...common, label, digest, matchesFiles, isAutomatic, isCopyable: true };
}

function compareInline({ loaded }: RunningHaproxy, lists: readonly ReadList[]): Reading {
  const paths = [...new Set(lists.map(({ path }) => path))];
  const texts = new Map(paths.map((path) => [path, readText(path).split("\n")]));
  const isEdited = paths.some((path) => isTouched(loaded, path));
  const patternsOf = ({ entries }: ReadList) => (entries ?? []).map(([pattern]) => pattern).sort();
  const changed = lists.flatMap((list) => {
    const { line = 0, fetch = "" } = list.inline ?? {};
    const text = texts.get(list.path)?.[line - 1] ?? "";
    // After an edit another line may stand in its place.
    const isSame =
      (!isEdited || text.includes(fetch)) && matchesLine(text, fetch, patternsOf(list));
    return isSame ? [] : `${list.path}:${line}`;
  });
  const isRead = lists.every(({ entries }) => entries !== null);
  const all = lists.map((list): RuntimeEntry => [list.reference, patternsOf(list).join("\n")]);
  const isPlaceKnown = isRead && !isEdited && changed.length > 0;
  return {
    name: "inline-acls",
    label: isPlaceKnown ? `ACL at ${nameSome(changed)}` : "inline ACLs",
    digest: isRead ? digestEntries(all) : "",
    matchesFiles: changed.length === 0,
    isEdited,
  };
}
