/** Gathers the listeners, pages and logs that a server's files name, for the service watch. */
import type { ServedListener, ServedLog, ServedPage } from "../../base/index.ts";

/** Most pages of one listener. A deployment asks for all of them. */
const PAGES_MAX = 1000;

interface Joined extends Omit<ServedListener, "pages"> {
  readonly pages: Map<string, ServedPage>;
}

/** What a site knows of a page; a member that is null is left out. */
interface PageFacts {
  readonly group?: string | null;
  readonly spacingMs?: number | null;
  readonly log?: ServedLog | null;
}

/** A field of a log's format: one that is read, or by its form one that is not. */
export type LogField = keyof typeof FIELDS;

/**
 * Each field as an expression, between quotes and elsewhere. All are bounded: clients write them.
 */
const QUOTED = String.raw`(?:[^"\\]|\\.)*`;
const FIELDS = {
  status: [String.raw`(?<status>\d{3})`],
  client: [String.raw`(?<client>[\w.:%-]+)`],
  method: [String.raw`(?<method>[^\s"]*)`],
  path: [String.raw`(?<path>[^\s"]*)${QUOTED}`, String.raw`(?<path>\S*)`],
  request: [
    String.raw`(?<method>[^\s"\\]*) ?(?<path>[^\s"\\]*)${QUOTED}`,
    String.raw`(?<method>\S*)(?: (?<path>\S+)(?: HTTP\S+)?)?`,
  ],
  site: [String.raw`(?<site>[\w.-]*)(?::\d+)??`],
  agent: [`(?<agent>${QUOTED})`, "(?<agent>.{0,512}?)"],
  time: [String.raw`\[[^\]]*\]`],
  localTime: [String.raw`\S+ [+-]\d{4}`],
  /** nginx lists several backends with commas and colons between them. */
  list: [QUOTED, String.raw`(?:\S+, |\S+ : ){0,16}\S*?`],
  word: [QUOTED, String.raw`\S*?`],
  text: [QUOTED, ".{0,512}?"],
} as const;

/** A page, if it can be requested as it is written. A name with a wildcard counts as none. */
export function toPages(site: string, path: string, facts: PageFacts = {}): readonly ServedPage[] {
  if (!/^\/[\w\-./~%:@,=+]*$/.test(path)) return [];
  const name = site.replace(/^\w+:\/\//, "").replace(/:\d+$/, "");
  const { group, spacingMs, log } = facts;
  return [
    {
      site: /^[a-z0-9][\w.-]*$/i.test(name) ? name.toLowerCase() : "",
      path,
      ...(group ? { group } : {}),
      ...(spacingMs ? { spacingMs } : {}),
      ...(log ? { log: log.file } : {}),
    },
  ];
}

/** A log from the texts and fields of its format; null: its lines have no status. */
export function toLog(
  file: string,
  format: readonly (string | { readonly field: LogField })[],
): ServedLog | null {
  const fields = format.map((part) => (typeof part === "string" ? null : part.field));
  if (!fields.includes("status") || file.startsWith("/dev/")) return null;
  // The client's address tells a probe from a client as well as its name does, and comes earlier.
  const isRead = (field: LogField | null): boolean =>
    field === "agent"
      ? !fields.includes("client")
      : field !== null && FIELDS[field][0].includes("?<");
  const named = new Set<string>();
  let isQuoted = false;
  const parts = format.slice(0, fields.findLastIndex(isRead) + 2).map((part) => {
    if (typeof part === "string") {
      isQuoted = isQuoted !== (part.split('"').length % 2 === 0);
      return part.replace(/[\\^$.*+?()[\]{}|]/g, "\\$&");
    }
    const [quoted, plain = quoted] = FIELDS[part.field];
    return (isQuoted ? quoted : plain).replace(/\(\?<(\w+)>/g, (group, name: string) => {
      return named.has(name) ? "(?:" : named.add(name) && group;
    });
  });
  return { file, pattern: `^${parts.join("")}` };
}

/** Each log once. */
export function joinLogs(all: readonly (ServedLog | null)[]): readonly ServedLog[] {
  return [...new Map(all.flatMap((log) => (log ? [[log.file + log.pattern, log]] : []))).values()];
}

/** Joins the listeners of one address and port. If any of them takes no HTTP, none is asked so. */
export function joinListeners(all: readonly ServedListener[]): readonly ServedListener[] {
  const joined = new Map<string, Joined>();
  // A file with an impossible port is refused by its server, which may still run.
  for (const one of all.filter(({ port }) => port >= 1 && port <= 65_535)) {
    const key = `${one.host} ${one.port}`;
    const known = joined.get(key) ?? { ...one, pages: new Map() };
    const kinds = [one.speaks, known.speaks];
    const speaks = (["tcp", "https"] as const).find((kind) => kinds.includes(kind)) ?? "http";
    const { pages } = known;
    for (const page of one.pages)
      if (pages.size < PAGES_MAX) pages.set(page.site + page.path, page);
    joined.set(key, { ...one, speaks, pages });
  }
  return [...joined.values()].map((one) => ({ ...one, pages: [...one.pages.values()] }));
}
