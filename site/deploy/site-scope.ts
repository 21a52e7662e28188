/** Turns the inventory of this host into the places that a deployment reads and writes. */

import type { FileScope } from "../../agent/core/deployment/index.ts";
import {
  fitsPattern,
  isWithin,
  listHolding,
  listParents,
  NOT_OF_A_SERVER,
} from "../../base/index.ts";
import { withMixedTrees } from "../../migrations/index.ts";
import { pathsOf, withRole } from "../../resource-agents/server-process/site-path.ts";
import { isBeside, lstatOf, openResolver } from "../files/real-paths.ts";
import {
  findTree,
  type Inventory,
  type InventoryItem,
  openItemFinder,
  type SiteSource,
  takeInventory,
} from "../inventory/index.ts";
import { databaseOf, listJournals } from "../plan/by-products.ts";
import type {
  ContentLayout,
  HostContent,
  IncludedPlace,
  LeftContent,
} from "../plan/content-layout.ts";

const ROOT_ROLES: readonly InventoryItem["role"][] = ["root", "variable-root"];

/** What this host's own configuration may not tell. */
export interface ContentHints {
  /** The other host's document roots, and its matches for patterns in `deploy_include`. */
  readonly roots: readonly string[];
  readonly included: readonly string[];
  /** The paths that were content in the last deployment. */
  readonly former: readonly string[];
}

export const NO_HINTS: ContentHints = { roots: [], included: [], former: [] };

/**
 * The scope of a revision. With a layout it leaves the content out, apart from the files in it that
 * the server reads. Without one it has the content too.
 */
export function readScope(source: SiteSource, layout?: ContentLayout): FileScope {
  const own = layout ? withMatches(source, layout.included) : { ...source, contentRoots: [] };
  const content = layout === undefined ? [] : [...new Set([...layout.content, ...layout.tops])];
  const { items, scope } = takeInventory(own, undefined, { unentered: content });
  const ofContent = new Set(layout?.content);
  const trees = scope.trees.filter((tree) => !ofContent.has(tree));
  const data = items
    .filter(
      ({ notCopied, isNamed }) => notCopied === "writable" || (notCopied === "shared" && !isNamed),
    )
    .flatMap((item) => [...listDataPaths(item), item.path, ...item.names])
    .filter((path) => listHolding(trees, path).length > 0)
    .filter((path) => listHolding(content, path).length === 0);
  const whole = { ...scope, trees, data: [...new Set(data)].sort() };
  if (layout === undefined) return whole;
  const open = scope.trees.filter((tree) => ofContent.has(tree) && !isInRelease(layout, tree));
  const [itemOf, follow] = [openItemFinder(items), openResolver()];
  return withMixedTrees({ ...whole, shared: [...scope.shared, ...open], content }, (tree) => {
    const item = itemOf(follow(tree).real);
    return item?.isOutside === true && item.form === "tree";
  });
}

/** True for a path that leads into another folder with each release. */
export function isInRelease({ switches }: Pick<ContentLayout, "switches">, path: string): boolean {
  return listHolding(switches, path).length > 0;
}

/** Describes the content of this host. */
export function describeContent(source: SiteSource, hints: ContentHints): HostContent {
  const roots = pathsOf(source.paths ?? [], "root");
  const assumed = [...hints.roots, ...(source.paths === null ? hints.former : [])];
  const paths = [...(source.paths ?? []), ...withRole("root", assumed)];
  const inventory = takeInventory({ ...withMatches(source, hints.included), paths });
  const { items } = inventory;
  const itemOf = openItemFinder(items);
  const follow = openResolver((path) => itemOf(path)?.kind === "shared");
  const links = [...new Set([...roots, ...assumed])]
    .map(follow)
    .flatMap(({ real, links }) => links.map((link) => [link, real] as const));
  const own = source.configs.map(findTree);
  const ofCode = [...(source.writer?.code ?? []), ...inventory.scope.trees]
    .map(follow)
    .flatMap((one) => one.links)
    .filter((link) => isFolderOutside(itemOf(follow(link).real), follow(link).real));
  const switches = [...new Set([...links.map(([link]) => link), ...ofCode])].filter((link) =>
    isBeside(link, follow(link).real),
  );
  const former = new Set(hints.former);
  const included = inventory.scope.trees.map((path): IncludedPlace => {
    const { real, links } = follow(path);
    const item = itemOf(real);
    const isFolder = (one: string): boolean =>
      follow(one).real === one && (itemOf(one)?.kind === "shared" || !!lstatOf(one)?.isDirectory());
    const folder = [...listParents(path), path].findLast(isFolder) ?? "";
    if (own.includes(path)) return { path, real, links, folder, isContent: false };
    const isKnown = former.has(path) || isInRelease({ switches }, path);
    // A server that refuses its configuration does not say which single files it reads.
    const mayBeRead = source.paths === null && item?.form === "file";
    const isOutside = isKnown || isServed(item) || (item?.isOutside === true && !mayBeRead);
    const isContent = item?.isNamed !== true && (isKnown || isServed(item));
    return { path, real, links, folder, isContent, ...(isOutside && { isOutside }) };
  });
  const data = [...new Set(items.flatMap((item) => listNamedData(item, included)))];
  const places = [
    ...included.filter(({ path }) => !data.includes(path)),
    ...listInnerRoots(inventory, included),
    ...data.map((path): IncludedPlace => {
      const own = included.find((one) => one.path === path);
      return { path, real: path, links: [], folder: "", ...own, isContent: true, isData: true };
    }),
  ];
  // A link to data, as systemd makes for `DynamicUser=`, is copied like any link to content.
  const unlinked = data.filter((path) => !included.some(({ links }) => links.includes(path)));
  const written = [...items.flatMap(listDataPaths), ...unlinked].map(
    (path): LeftContent => ({ path, why: "writable", isData: true }),
  );
  const unsafe = included
    .filter(({ real }) => NOT_OF_A_SERVER.test(real))
    .map(({ real }): LeftContent => ({ path: real, why: "unsafe" }));
  return {
    ...{ places, roots, links, switches },
    served: roots.map((root) => follow(root).real),
    unfollowed: inventory.scope.trees
      .map(follow)
      .flatMap((one) => (one.isUnfollowed ? one.real : [])),
    ofReleases: inventory.ofReleases.filter((path) =>
      itemOf(path)?.names.some((link) => itemOf(link)?.notCopied === null),
    ),
    left: [...unsafe, ...written, ...items.flatMap((item) => (item.data ? [] : toLeft(item)))],
  };
}

/** True for a folder that is deployed as content, as a release of an application is. */
function isFolderOutside(item: InventoryItem | undefined, real: string): boolean {
  return item?.isOutside === true && item.notCopied === null && !!lstatOf(real)?.isDirectory();
}

/** The real paths of data. A database has journals that come and go. */
function listDataPaths({ path, data }: InventoryItem): readonly string[] {
  if (data !== "database") return data === undefined ? [] : [path];
  return [databaseOf(path), ...listJournals(databaseOf(path))];
}

/** The same by the names under which a revision would have them. Content has them already. */
function listNamedData(item: InventoryItem, included: readonly IncludedPlace[]) {
  if (item.data === undefined) return [];
  const around = included.filter(({ real }) => isWithin(item.path, real));
  if (around.some(({ real, isOutside }) => isOutside && real !== item.path)) return [];
  return around.flatMap(({ path: name, real }) =>
    listDataPaths(item).map((path) => name + path.slice(real.length)),
  );
}

/** The inventory can only guess the kind of an included path that does not exist. */
function isServed(item: InventoryItem | undefined): boolean {
  if (item === undefined || (item.isMissing && item.role === "included")) return false;
  return item.kind === "content" || item.kind === "writable" || item.kind === "shared";
}

/** The document roots inside of the server's own folder. */
function listInnerRoots({ items }: Inventory, included: readonly IncludedPlace[]) {
  const placeOf = openItemFinder(included);
  return items
    .filter(({ kind, role }) => kind === "content" && ROOT_ROLES.includes(role))
    .filter(({ path }) => {
      const place = placeOf(path);
      return place !== undefined && !place.isOutside && place.path !== path;
    })
    .map(
      ({ path }): IncludedPlace => ({ path, real: path, links: [], folder: "", isContent: true }),
    );
}

function toLeft({ path, role, notCopied }: InventoryItem): readonly LeftContent[] {
  const isQuiet = notCopied === "shared" || notCopied === "excluded" || role === "state";
  if (isQuiet || role === "server-folder") return [{ path, why: "other" }];
  return notCopied === "too-large" || notCopied === "writable" ? [{ path, why: notCopied }] : [];
}

/** Adds the paths that match a pattern of `deploy_include`, and may exist only on the peer. */
function withMatches(source: SiteSource, paths: readonly string[]): SiteSource {
  const matches = source.included
    .filter((word) => word.includes("*"))
    .flatMap((word) =>
      paths
        .map((path) => (word.endsWith("/") ? `${path}/` : path))
        .filter(
          (path) => fitsPattern(word, path) && path.split("/").length === word.split("/").length,
        ),
    );
  return { ...source, included: [...source.included, ...matches] };
}
