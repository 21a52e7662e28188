/** The sites of one state of a host's files, and the ways in which they serve a file. */
import { dirname, resolve } from "node:path";
import { findBuiltInServer, groupBy, isWithin, listParents } from "../../base/index.ts";
import { readApacheAccess } from "../../resource-agents/apache/file-access.ts";
import { guessUnitAccess } from "../../resource-agents/external/unit-server/file-access.ts";
import { readNginxAccess } from "../../resource-agents/nginx/file-access.ts";
import type { SiteAccess, Way } from "../../resource-agents/server-process/file-access.ts";
import { pathsOf } from "../../resource-agents/server-process/site-path.ts";
import type { SiteSource } from "../inventory/index.ts";
import { ChangedView, type ViewChange } from "./changed-view.ts";

/** A server by the type of its agent or the name of its unit, with its main files. */
export interface NamedSite {
  readonly name: string;
  readonly site: SiteSource;
}

/** A file by its real path, and by one below a root, which may pass through links. */
export interface FoundFile {
  readonly real: string;
  readonly named: string;
}

interface Root {
  readonly site: SiteAccess;
  readonly named: string;
  readonly real: string;
}

export class ServedFiles {
  readonly view: ChangedView;
  readonly roots: readonly Root[];
  readonly #byName: ReadonlyMap<string, readonly Root[]>;
  readonly #byPlace: ReadonlyMap<string, readonly Root[]>;

  constructor(server: NamedSite, changes: readonly ViewChange[]) {
    this.view = new ChangedView(changes);
    this.roots = readSites(server, this.view).flatMap((site) =>
      site.roots
        .filter((root) => root !== "/")
        .map((root) => ({ site, named: root, real: this.view.realOf(resolve("/", root)) })),
    );
    this.#byName = groupBy(this.roots, ({ named }) => named);
    this.#byPlace = groupBy(this.roots, ({ real }) => real);
  }

  listWays(file: FoundFile): readonly Way[] {
    return this.#listServing(file).flatMap(({ site, path }) => site.listWays(path));
  }

  /** True if a site gives the file to all. It asks no further one: all sites may share an alias. */
  isPublic(file: FoundFile): boolean {
    return this.#listServing(file).some(({ site, path }) =>
      site.listWays(path).some((way) => way.keepsOut === "nobody" && way.conditions.length === 0),
    );
  }

  /** True if none of these sites can give the file to a stranger. */
  isClosedIn(sites: ReadonlySet<SiteAccess>, file: FoundFile): boolean {
    return this.#listServing(file).every(
      ({ site, path }) =>
        !sites.has(site) || site.listWays(path).every(({ keepsOut }) => keepsOut !== "nobody"),
    );
  }

  /** The sites with a root above the file, each with the path by which it has the file. */
  #listServing({ real, named }: FoundFile) {
    const listAround = (roots: ReadonlyMap<string, readonly Root[]>, path: string) =>
      [...listParents(path), path].flatMap((one) => roots.get(one) ?? []);
    const direct = listAround(this.#byPlace, real).map((root) => ({
      site: root.site,
      path: root.named + real.slice(root.real.length),
    }));
    const isLinked = named !== real && this.view.realOf(dirname(named)) === dirname(real);
    const linked = isLinked ? listAround(this.#byName, named) : [];
    return [...direct, ...linked.map(({ site }) => ({ site, path: named }))];
  }

  /** True if a root lies inside of this folder, so that the rest of it is kept from clients. */
  isNarrowerThan(folder: string): boolean {
    return this.roots.some(({ real }) => real !== folder && isWithin(real, folder));
  }
}

/** True if a stranger gets by some of `ways` all that he gets by `wanted`. */
export function isAsOpen(ways: readonly Way[], wanted: readonly Way[]): boolean {
  const open = ways.filter(({ keepsOut }) => keepsOut === "nobody");
  return wanted.every(
    ({ keepsOut, conditions }) =>
      keepsOut !== "nobody" ||
      open.some((way) => way.conditions.every((one) => conditions.includes(one))),
  );
}

/** HAProxy serves no files. */
function readSites({ name, site }: NamedSite, view: ChangedView): readonly SiteAccess[] {
  const [main] = site.configs;
  const paths = site.paths ?? [];
  if (site.writer !== undefined) {
    const files = [...new Set([...site.configs, ...pathsOf(paths, "config")])];
    return guessUnitAccess({ files, roots: pathsOf(paths, "root") }, view);
  }
  const server = findBuiltInServer(name)?.name;
  if (main === undefined) return [];
  if (server === "httpd") return readApacheAccess(main, view);
  return server === "nginx" ? readNginxAccess(main, view) : [];
}
