/** Gathers the listeners and pages that a server's files name, for the service watch. */
import type { ServedListener } from "../contract.ts";

/** Most pages of one listener. A deployment asks for all of them. */
const PAGES_MAX = 1000;

interface Joined extends Omit<ServedListener, "pages"> {
  readonly pages: Map<string, ServedListener["pages"][number]>;
}

/** A page, if it can be asked for as it is written. A name with a wildcard counts as none. */
export function toPages(site: string, path: string): ServedListener["pages"] {
  if (!/^\/[\w\-./~%:@,=+]*$/.test(path)) return [];
  const name = site.replace(/^\w+:\/\//, "").replace(/:\d+$/, "");
  return [{ site: /^[a-z0-9][\w.-]*$/i.test(name) ? name.toLowerCase() : "", path }];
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
