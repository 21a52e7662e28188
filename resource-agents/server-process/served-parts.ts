/** Gathers the listeners, pages and logs that a server's files name, for the service watch. */
import {
  hasLogField,
  type LogFormat,
  type ServedFolder,
  type ServedListener,
  type ServedLog,
  type ServedPage,
} from "../../base/index.ts";

/** Most pages of one listener. A deployment asks for all of them. */
const PAGES_MAX = 1000;

interface Joined extends Omit<ServedListener, "pages"> {
  readonly pages: Map<string, ServedPage>;
}

/** What a site knows of a page; a member that is null is left out. */
interface PageFacts {
  readonly group?: string | null;
  readonly isPassed?: boolean;
  readonly spacingMs?: number | null;
  readonly log?: ServedLog | null;
  readonly canEject?: boolean;
  readonly isExact?: boolean;
  readonly isCached?: boolean;
  readonly connectionsMax?: number | null;
}

/** A page, if it can be requested as it is written. A name with a wildcard counts as none. */
export function toPages(site: string, path: string, facts: PageFacts = {}): readonly ServedPage[] {
  if (!/^\/[\w\-./~%:@,=+]*$/.test(path)) return [];
  const name = site.replace(/^\w+:\/\//, "").replace(/:\d+$/, "");
  const { group, spacingMs, log, canEject, connectionsMax, isPassed = Boolean(group) } = facts;
  return [
    {
      site: /^[a-z0-9][\w.-]*$/i.test(name) ? name.toLowerCase() : "",
      path,
      ...(group ? { group } : {}),
      ...(isPassed === Boolean(group) ? {} : { isPassed }),
      ...(spacingMs ? { spacingMs } : {}),
      ...(canEject ? { canEject } : {}),
      ...(facts.isExact ? { isExact: true } : {}),
      ...(facts.isCached ? { isCached: true } : {}),
      ...(connectionsMax ? { connectionsMax } : {}),
      ...(log ? { log: log.file } : {}),
    },
  ];
}

/** A log with this format; null: it has no status. Of several lines, the one with it is read. */
export function toLog(file: string, whole: LogFormat): ServedLog | null {
  const lines: LogFormat[number][][] = [[]];
  for (const part of whole) {
    const [first = "", ...others] = typeof part === "string" ? part.split(/\n|\\n/) : [part];
    lines.at(-1)?.push(first);
    for (const text of others) lines.push([text]);
  }
  const format = lines.find((line) => hasLogField(line, "status"));
  return format === undefined || file.startsWith("/dev/") ? null : { file, format };
}

/** Each folder with a fixed name once. Those of ACME challenges are empty most of the time. */
export function toFolders(paths: readonly string[], use: ServedFolder["use"]): ServedFolder[] {
  const fixed = paths.filter((path) => !/\$|acme|certbot|letsencrypt|well-known/.test(path));
  return [...new Set(fixed)].map((path) => ({ path, use }));
}

/** Each log once. */
export function joinLogs(all: readonly (ServedLog | null)[]): readonly ServedLog[] {
  return [...new Map(all.flatMap((log) => (log ? [[JSON.stringify(log), log]] : []))).values()];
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
