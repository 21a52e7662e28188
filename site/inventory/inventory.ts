/**
 * The one list of the files that make up a site, with the kind of each. It reads folders, but not
 * the contents of files. docs/develop/site.md#one-inventory has the reasons.
 */

import type { Stats } from "node:fs";
import { dirname } from "node:path";
import { isOfOneHost } from "../../agent/core/deployment/index.ts";
import {
  compareText,
  coversPath,
  findInnermost,
  isWithin,
  listParents,
  NOT_OF_A_SERVER,
} from "../../base/index.ts";
import {
  openWriteTest,
  STOCK_ROOT,
  type WriteTest,
} from "../../resource-agents/server-process/written-folders.ts";
import { DATABASE_NAME } from "../files/databases.ts";
import { isBeside, lstatOf, openResolver, type RealPath } from "../files/real-paths.ts";
import { walk } from "../files/walk.ts";
import { databaseOf, isGenerated } from "../plan/by-products.ts";
import { ACME_STATE, type ConfigurationTest, openConfigurationTest } from "./configuration.ts";
import { findPlaces, type Place, plainPath } from "./find-places.ts";
import type { Inventory, InventoryItem, ItemRole, SiteKind } from "./inventory-item.ts";
import { openDataTest } from "./server-writes.ts";
import { listSharedMounts } from "./shared-mounts.ts";
import type { SiteSource } from "./site-source.ts";

/** Most that deployments copy before content is left out. */
export const COPIED_MAX = { files: 10_000, bytes: 64_000_000 };
/** Most uploads and other data that a new host gets once, and that a backup has. */
export const SEED_MAX = { files: 2000, bytes: 16 * 2 ** 20 };
/** Most files and folders that are read in one site, and in one writable folder. */
export const ENTRIES_MAX = { site: 200_000, writable: 20_000 };

/** Folders of certificates and keys. Other programs use them too, so only named files count. */
const CERTIFICATE_FOLDERS = ["/etc/ssl", "/etc/pki", "/etc/letsencrypt"];
/** Paths that are never part of a site, by their last name. */
export const SKIPPED_PATH = /\/\.(?:git|certbot\.lock|[^/]*\.swp)$/;
const NEVER_COPIED = [
  ...["*/.*.swp", "*/.git", "*/.certbot.lock"],
  // The authorities that the whole host trusts. A rollback must not bring withdrawn ones back.
  ...["/etc/ssl/certs/ca-certificates.crt", "/etc/pki/ca-trust/extracted"],
];
/** Folders that differ on any two hosts, even if a server uses one as a root. */
const SYSTEM_FOLDER = /^\/(?:etc|tmp|home|root|(?:usr|var)(?:\/(?:share|lib|local|tmp|cache))?)?$/;
const SYSTEM_TREE =
  /^\/(?:proc|sys|dev|run|var\/log|usr\/share\/doc|(?:etc|var\/lib)\/lb-cluster)\//;
/** Roots that come with packages, and so differ while one host is upgraded. */
export const OF_PACKAGES = /^\/usr\/(?:share|lib|lib64)\/(?!nginx\/html(?:\/|$))/;
const ROOT_ROLES: readonly ItemRole[] = ["root", "variable-root", "linked"];
const KINDS: Partial<Record<ItemRole, SiteKind>> = {
  certificate: "certificates",
  key: "certificates",
  state: "writable",
  folder: "writable",
};

/**
 * Takes the inventory of this host. It does not look into network file systems, which may hang.
 * `isQuick`: bytes are counted only as far as they decide whether an item is copied. The
 * folders of `unentered` are listed without what is in them.
 */
export function takeInventory(
  source: SiteSource,
  mounts = listSharedMounts(),
  options: Partial<InventoryOptions> = {},
): Inventory {
  const shared = [...mounts, ...(source.clusterMounts ?? [])];
  const usual = { isQuick: false, entriesMax: ENTRIES_MAX, unentered: [] };
  return new InventoryReader(source, shared, { ...usual, ...options }).read();
}

/** The patterns of all that no deployment copies. */
export function listExcluded(source: SiteSource): readonly string[] {
  return [...NEVER_COPIED, ...listOwnExcluded(source)];
}

function listOwnExcluded({ ignored, excluded }: SiteSource): readonly string[] {
  return [...ignored, ...excluded.map(plainPath)];
}

interface InventoryOptions {
  readonly isQuick: boolean;
  readonly entriesMax: typeof ENTRIES_MAX;
  readonly unentered: readonly string[];
}

class InventoryReader {
  readonly #source: SiteSource;
  readonly #mounts: readonly string[];
  readonly #follow: (path: string) => RealPath;
  readonly #found: ReturnType<typeof findPlaces>;
  readonly #isWritable: WriteTest;
  readonly #dataOf: ReturnType<typeof openDataTest>;
  readonly #isConfiguration: ConfigurationTest;
  readonly #isQuick: boolean;
  readonly #isIncluded: (path: string) => boolean;
  readonly #isNamed: (path: string) => boolean;
  readonly #isInRoot: (path: string) => boolean;
  /** True in a writable folder that the operator wants to be deployed all the same. */
  readonly #isAdopted: (path: string) => boolean;
  /** The folders above the files that the server reads, and above its roots. */
  readonly #above: { readonly files: ReadonlySet<string>; readonly roots: ReadonlySet<string> };
  readonly #excluded: readonly string[];
  readonly #items = new Map<string, InventoryItem>();
  /** Links in document roots. Their targets are served too. */
  readonly #servedLinks: string[] = [];
  readonly #entriesMax: typeof ENTRIES_MAX;
  readonly #unentered: ReadonlyMap<string, boolean>;
  #entriesLeft: number;

  constructor(
    source: SiteSource,
    mounts: readonly string[],
    { isQuick, entriesMax, unentered }: InventoryOptions,
  ) {
    this.#unentered = new Map(unentered.map((path) => [path, true]));
    this.#source = source;
    this.#isQuick = isQuick;
    this.#entriesMax = entriesMax;
    this.#entriesLeft = entriesMax.site;
    this.#mounts = mounts;
    this.#follow = openResolver((path) => this.#isShared(path));
    this.#found = findPlaces(source, this.#follow);
    this.#isWritable = openWriteTest(source.configs);
    this.#isConfiguration = openConfigurationTest(source, this.#follow);
    this.#excluded = listOwnExcluded(source);
    const { places, trees, named } = this.#found;
    const having = (roles: readonly ItemRole[]): readonly string[] =>
      [...places.values()].flatMap(({ real, role }) => (roles.includes(role) ? real : []));
    const roots = having(source.paths === null ? ["included"] : ROOT_ROLES);
    const files = having(["config", "loaded", "data", "certificate", "key"]);
    this.#above = {
      files: new Set([...new Set(files.map(dirname))].flatMap((one) => [...listParents(one), one])),
      roots: new Set(roots.flatMap(listParents)),
    };
    this.#isIncluded = this.#within(trees);
    this.#isNamed = this.#within(named);
    this.#isInRoot = this.#within([STOCK_ROOT, ...roots]);
    const nested = trees.filter((tree) => this.#isIncluded(dirname(tree)));
    const chosen = [...named, ...nested, ...roots.filter(this.#within(source.contentRoots ?? []))];
    this.#isAdopted = this.#within(
      chosen.filter((path) => !this.#isShared(this.#follow(path).real) && this.#isWritable(path)),
    );
    const local = (paths: readonly string[]) =>
      paths.map((path) => this.#follow(path).real).filter((path) => !this.#isShared(path));
    this.#dataOf = openDataTest({
      ...{ writer: source.writer, isWritable: this.#isWritable, isNamed: this.#isNamed },
      tops: local(trees.filter((path) => path[0] === "/")),
      roots: source.writer ? local(having(ROOT_ROLES)) : [],
      code: local(source.writer?.code ?? []),
      managed: local(source.writer?.managed ?? []),
    });
  }

  read(): Inventory {
    const { places, trees, searched } = this.#found;
    // Outer places come first: an item's kind depends on the one around it.
    const sorted = [...places.values()].sort((a, b) => compareText(a.real, b.real));
    for (const place of sorted) this.#addPlace(place);
    const unfollowed: RealPath[] = sorted.filter(
      ({ real, isUnfollowed }) => isUnfollowed && this.#items.get(real)?.compared === "yes",
    );
    const ofReleases = new Set<string>();
    for (const link of this.#servedLinks) {
      const target = this.#follow(link);
      const [around, isOfReleases] = [
        findInnermost(this.#items, target.real),
        this.#isOfReleases(link, target),
      ];
      if (target.isUnfollowed) unfollowed.push(target);
      // Only the link shows that an included folder has pages, and no configuration.
      const isIncluded = around?.path === target.real && around.role === "included";
      if (
        isOfReleases &&
        isIncluded &&
        around.kind === "configuration" &&
        this.#mayBeContent(around)
      )
        this.#add({ ...target, role: "linked", names: [...around.names, link], served: [] });
      if (around !== undefined) continue;
      const place = { ...target, role: "linked", names: [link], served: [] } as const;
      this.#add(place);
      if (isOfReleases) ofReleases.add(target.real);
      sorted.push({ ...place, links: target.links.filter((one) => one !== link) });
    }
    for (const place of sorted) this.#addLinks(place);
    const items = withinCopyLimit([...this.#items.values()]);
    const data = items.flatMap(({ path, notCopied }) =>
      notCopied === "writable" && this.#isIncluded(path) ? path : [],
    );
    const excluded = listExcluded(this.#source);
    const scope = { trees, shared: CERTIFICATE_FOLDERS, excluded, data };
    const links = new Map(unfollowed.map((one) => [one.real, one.end]));
    const ends = [...links].flatMap(([link, path]) =>
      path === undefined || this.#isShared(path) ? [] : { link, path, isMissing: !lstatOf(path) },
    );
    const offered = items.filter(
      ({ path, notCopied, isMissing }) =>
        ofReleases.has(path) && notCopied === "not-included" && !isMissing,
    );
    return {
      ...{ items, scope, searched, ends },
      unfollowed: [...links.keys()].sort(),
      ofReleases: offered.map(({ path }) => path),
    };
  }

  /** True if a link in a release, as `current` selects it, leads to a place beside the releases. */
  #isOfReleases(link: string, { real, isUnfollowed }: RealPath): boolean {
    if (isUnfollowed || this.#above.roots.has(real)) return false;
    const root = findInnermost(this.#found.places, link);
    const isSwitch = (one: string): boolean =>
      isBeside(one, this.#follow(one).real) && isBeside(one, real) && !NOT_OF_A_SERVER.test(real);
    return root?.role === "root" && root.links.some(isSwitch);
  }

  #mayBeContent({ path, isNamed }: InventoryItem): boolean {
    return !isNamed && !this.#above.files.has(path) && !this.#isWritable(path);
  }

  /** A test for paths in one of these folders, by its name or by its real path. */
  #within(folders: readonly string[]): (path: string) => boolean {
    const all = folders.flatMap((path) => (path[0] === "/" ? [path, this.#follow(path).real] : []));
    const byPath = new Map(all.map((path) => [path, true]));
    return (path) => findInnermost(byPath, path) === true;
  }

  #isShared(path: string): boolean {
    return this.#mounts.some((mount) => isWithin(path, mount));
  }

  #addPlace(place: Place): void {
    if (this.#isOwnItem(place)) this.#add(place);
  }

  /** False for a weak hint, such as a guess or a log's folder, where something better is known. */
  #isOwnItem({ real, role }: Place): boolean {
    if (role !== "guessed" && role !== "folder" && role !== "state") return true;
    const around = findInnermost(this.#items, dirname(real));
    if (this.#isShared(real) || this.#above.files.has(real) || this.#above.roots.has(real))
      return false;
    if (around?.data !== undefined) return false;
    if (role === "state") return around !== undefined && around.compared !== "no";
    if (role === "folder") return around === undefined && real !== "/";
    return lstatOf(real)?.isFile() !== false && (around ?? { kind: "" }).kind !== "content";
  }

  #add(place: Place, given?: SiteKind): void {
    const { real: path, role, names, served } = place;
    const isShared = this.#isShared(path);
    const stat = isShared ? null : lstatOf(path);
    const mayBeTree = [...ROOT_ROLES, "included", "server-folder", "folder"].includes(role);
    const isTree = stat?.isDirectory() ?? mayBeTree;
    const usual = isShared ? "shared" : (given ?? this.#kindOf(place, isTree));
    const data = this.#findData(place, usual, stat);
    const kind = data === undefined ? usual : "writable";
    const notCopied = this.#whyNotCopied(place, kind);
    // Data warns where the hosts differ, unless it is of use to one host alone.
    const warns = data && usual !== "writable" && !isOfOneHost(path) && !isByName(path);
    const item: InventoryItem = {
      path,
      kind,
      role,
      names,
      notCopied,
      form: isTree ? "tree" : stat?.isSymbolicLink() ? "link" : "file",
      isMissing: stat === null && !isShared,
      compared: this.#howCompared(place, warns ? null : notCopied),
      ...(data && { data }),
      isNamed: this.#isNamed(path),
      ...(!this.#isConfiguration(path) && { isOutside: true }),
      ...(served.length > 0 && !served.includes("*") && { served }),
      files: stat === null || isTree ? 0 : 1,
      bytes: stat?.isFile() ? stat.size : 0,
    };
    this.#items.set(path, item);
    if (stat?.isDirectory() && item.compared !== "no" && !findInnermost(this.#unentered, path))
      this.#items.set(path, { ...item, ...this.#walk(item) });
  }

  /** Uploads in a document root are no such data: they stay on their host, without a warning. */
  #findData(place: Place, kind: SiteKind, stat: Stats | null): InventoryItem["data"] {
    const isUpload = kind === "writable" && (!this.#source.writer || this.#isInRoot(place.real));
    if (isUpload || kind === "shared" || place.role === "state") return undefined;
    const isCopied = this.#whyNotCopied(place, "content") === null;
    return isCopied ? this.#dataOf(place.real, stat) : undefined;
  }

  #kindOf({ real, role }: Place, isTree: boolean): SiteKind {
    const isRoot = ROOT_ROLES.includes(role);
    if (!isRoot && role !== "included") return KINDS[role] ?? "configuration";
    const around = findInnermost(this.#items, dirname(real));
    const isInData =
      !isRoot &&
      around?.notCopied === "writable" &&
      around.role !== "folder" &&
      !this.#isNamed(real);
    const isServed = isRoot || this.#isInRoot(real);
    if ((isInData || (isServed && this.#isWritable(real))) && !this.#isAdopted(real))
      return "writable";
    if (isServed || this.#above.roots.has(real)) return "content";
    if (ACME_STATE.test(real) || isOfCertificates(real)) return "certificates";
    // The former target of a root that is a link lies beside the present one.
    const isBesideRoot =
      this.#above.roots.has(dirname(real)) && !NOT_OF_A_SERVER.test(dirname(real));
    const isRead = !isTree || isWithin(real, "/etc") || this.#above.files.has(real);
    return !isRead && (isBesideRoot || isWithin(real, "/var/www")) ? "content" : "configuration";
  }

  #whyNotCopied({ real, role, names }: Place, kind: SiteKind): InventoryItem["notCopied"] {
    if (kind === "shared") return kind;
    if (matchesAny(this.#excluded, [real, ...names])) return "excluded";
    if (kind === "writable") return kind;
    if (matchesAny(NEVER_COPIED, [real])) return "host";
    if (this.#isIncluded(real)) return null;
    // A link above an included root is copied with it.
    const isOnTheWay = role === "root" && names.some(this.#isIncluded);
    if (isOnTheWay && lstatOf(real)?.isSymbolicLink()) return null;
    if (role === "guessed") return role;
    if (role === "unit" || role === "module" || isOfSystem(real)) return "host";
    return kind !== "content" && isOfCertificates(real) ? null : "not-included";
  }

  #howCompared(place: Place, notCopied: InventoryItem["notCopied"]): InventoryItem["compared"] {
    const { real, role, names } = place;
    const isRoot = ROOT_ROLES.includes(role);
    if (role === "state" || role === "folder" || matchesAny(this.#source.ignored, [real, ...names]))
      return "no";
    if (notCopied === null) return "yes";
    // The server's own test finds a missing module, and its version stands for the contents.
    if (role === "module" || (isRoot && isOfSystem(real))) return "no";
    if (notCopied === "excluded" || (isRoot && OF_PACKAGES.test(real))) return "listed";
    return notCopied === "not-included" || notCopied === "host" ? "yes" : "presence";
  }

  /** Measures a tree, and adds the parts of it that are of another kind as items. */
  #walk(tree: InventoryItem): Pick<InventoryItem, "files" | "bytes" | "isPastLimit"> {
    const size = { files: 0, bytes: 0 };
    const isData = tree.kind === "writable";
    // A huge root must not use up the room of the folders that are deployed.
    const reserved = tree.notCopied === null ? this.#entriesMax.writable : 0;
    let isPastLimit = false;
    walk(tree.path, {
      entriesMax: isData ? this.#entriesMax.writable : Math.max(this.#entriesLeft, reserved),
      isData,
      // Only kinds and sizes are read, so the plain path will do.
      visit: (path, _held, isFile) => {
        if (path === tree.path) return "enter";
        if (SKIPPED_PATH.test(path)) return "pass";
        if (!isData) this.#entriesLeft -= 1;
        const mayBeCopied =
          tree.notCopied === null &&
          size.files <= COPIED_MAX.files &&
          size.bytes <= COPIED_MAX.bytes;
        const stat = this.#visit(tree, path, isFile && this.#isQuick && !mayBeCopied);
        if (stat !== "file" && stat?.isDirectory()) return "enter";
        size.files += stat === null ? 0 : 1;
        size.bytes += stat !== "file" && stat?.isFile() ? stat.size : 0;
        return "pass";
      },
      onUnread: (_folder, why) => {
        isPastLimit ||= why === "too-many";
        return isPastLimit ? "stop" : "pass";
      },
    });
    return isPastLimit ? { ...size, isPastLimit } : size;
  }

  /** Null for a path that is gone, or is an item of its own. `isUnmeasured`: it is a plain file. */
  #visit(tree: InventoryItem, path: string, isUnmeasured: boolean): Stats | "file" | null {
    const place = this.#found.places.get(path);
    if (this.#items.has(path) || (place !== undefined && this.#isOwnItem(place))) return null;
    const listNames = () => tree.names.map((name) => name + path.slice(tree.path.length));
    const isShared = this.#isShared(path);
    const stat = isShared || isUnmeasured ? null : lstatOf(path);
    const isData = stat?.isDirectory()
      ? this.#holdsData(tree, path, stat)
      : tree.kind === "content" && DATABASE_NAME.test(path) && !tree.isNamed;
    const patterns = tree.notCopied === "excluded" ? this.#source.ignored : this.#excluded;
    if (
      isShared ||
      isData ||
      (tree.notCopied === null && stat !== null && this.#dataOf(path, stat)) ||
      (patterns.length > 0 && matchesAny(patterns, [path, ...listNames()]))
    ) {
      const inner = { real: path, links: [], role: tree.role, names: listNames(), served: [] };
      this.#add(inner, isData ? "writable" : tree.kind);
      return null;
    }
    // Whoever can write to a folder must not choose what else is read, so only content counts.
    const isServed = tree.kind === "content" && tree.compared === "yes";
    if (isServed && stat?.isSymbolicLink() && !this.#isAdopted(path)) this.#servedLinks.push(path);
    return isUnmeasured ? "file" : stat;
  }

  /** True for a folder of uploads, sessions or the like, of which each host has its own. */
  #holdsData(tree: InventoryItem, folder: string, stat: Stats): boolean {
    if (tree.kind === "writable" || !this.#isWritable(folder, stat) || this.#isAdopted(folder))
      return false;
    if (tree.role === "linked" || this.#isInRoot(folder)) return true;
    // Certificates, or the whole configuration, may belong to the server's user too.
    const isRead = isWithin(folder, "/etc") || this.#above.files.has(folder);
    return !isRead && !this.#isWritable(dirname(folder));
  }

  /** A link is treated like its target, but the operator switches it even if that is writable. */
  #addLinks({ real, links, names }: Place): void {
    const target = this.#items.get(real);
    if (target === undefined || target.compared === "no" || target.role === "guessed") return;
    const { role } = target;
    const kind = target.kind === "writable" || target.kind === "shared" ? "content" : target.kind;
    for (const path of links) {
      const known = this.#items.get(path);
      const place = { real: path, links: [], role, names, served: [] };
      if (known === undefined) this.#add(place, kind);
      else this.#items.set(path, { ...known, names: [...new Set([...known.names, ...names])] });
    }
  }
}

/** True for a log, a compiled file or the journal of a database. */
function isByName(path: string): boolean {
  return isGenerated(path) || databaseOf(path) !== path;
}

function isOfSystem(path: string): boolean {
  return SYSTEM_FOLDER.test(path) || SYSTEM_TREE.test(`${path}/`);
}

function isOfCertificates(path: string): boolean {
  return CERTIFICATE_FOLDERS.some((folder) => isWithin(path, folder));
}

function matchesAny(patterns: readonly string[], paths: readonly string[]): boolean {
  return patterns.some((pattern) => paths.some((path) => coversPath(pattern, path)));
}

/** Marks the largest content as too large until the rest fits, and sorts the items. */
function withinCopyLimit(items: readonly InventoryItem[]): readonly InventoryItem[] {
  const isOptional = ({ kind, isNamed, form }: InventoryItem): boolean =>
    kind === "content" && !isNamed && form !== "link";
  const shareOf = (item: InventoryItem): number =>
    isOptional(item) ? Math.max(item.files / COPIED_MAX.files, item.bytes / COPIED_MAX.bytes) : -1;
  const left = { ...COPIED_MAX };
  return items
    .toSorted((a, b) => shareOf(a) - shareOf(b))
    .map((item): InventoryItem => {
      if (item.notCopied !== null) return item;
      const fits = !item.isPastLimit && item.files <= left.files && item.bytes <= left.bytes;
      if (!fits && isOptional(item)) return { ...item, notCopied: "too-large" };
      // No deployment takes this one, so the room of the others is judged as if it were left out.
      if (item.files > COPIED_MAX.files || item.bytes > COPIED_MAX.bytes) return item;
      left.files -= item.files;
      left.bytes -= item.bytes;
      return item;
    })
    .sort((a, b) => compareText(a.path, b.path));
}
