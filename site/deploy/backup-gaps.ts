/** Finds the parts of a site that its backup lacks. */
import {
  type FileEntry,
  type FileScope,
  isData,
  isExcluded,
  listEdits,
} from "../../agent/core/deployment/index.ts";
import { type BackupGap, findInnermost, groupBy, isWithin } from "../../base/index.ts";
import { STOCK_ROOT } from "../../resource-agents/server-process/written-folders.ts";
import { unlessChanged } from "../files/real-paths.ts";
import { saveAcls } from "../files/saved-acls.ts";
import { scanFiles } from "../files/scan-files.ts";
import { listOwnFiles, withoutPackaged } from "../inventory/choose-files.ts";
import { type InventoryItem, type SiteSource, takeInventory } from "../inventory/index.ts";
import { isByProduct } from "../plan/by-products.ts";
import { listOutermost } from "../plan/content-layout.ts";

/** A directive that is not known may name a log or a file of the running server. */
const OF_A_RUN = /^\/(?:run|var\/(?:run|log|cache)|dev|proc|sys)\//;

/** With more ACLs in one saved folder, that folder stands for them. */
const ACLS_NAMED_MAX = 3;

/** What a backup has of one server. */
export interface Holdings {
  /** The revision in force, and its scope. Null: the server has never been deployed. */
  readonly revision: { readonly files: readonly FileEntry[]; readonly scope: FileScope } | null;
  /** The content and the uploads. */
  readonly content: readonly FileEntry[];
  /** Places of which it has at most the folder itself. */
  readonly large: readonly string[];
}

/** Compares the backup with the inventory of this host as it is now. */
export function listGaps(source: SiteSource, saved: Holdings): readonly BackupGap[] {
  const { items, unfollowed } = takeInventory(source);
  const held = new Set(
    [...(saved.revision?.files ?? []), ...saved.content].map(({ path }) => path),
  );
  const large = new Map(saved.large.map((path) => [path, true]));
  const isLacking = ({
    path,
    names,
    kind,
    files,
    isPastLimit,
    notCopied,
  }: InventoryItem): boolean => {
    if (kind === "shared" || findInnermost(large, path)) return true;
    // A revision has the files of a folder that is a link under their configured names.
    const isHeld = held.has(path) || (notCopied === null && names.some((one) => held.has(one)));
    // A revision has the folder that a server writes to, but none of its files.
    const isEmptied = saved.revision !== null && isData(saved.revision.scope, path);
    return (files > 0 || isPastLimit === true) && (!isHeld || isEmptied);
  };
  const lacking = items.filter((one) => isOfSite(one) && isLacking(one));
  // A new host gets the files of packages by installing them.
  const mayBePackaged = lacking.flatMap(({ path, notCopied }) =>
    notCopied === "not-included" || notCopied === "guessed" ? path : [],
  );
  // Debian's welcome page belongs to no package.
  const isStock = (path: string): boolean =>
    path === STOCK_ROOT && !listOwnFiles(source).some((one) => isWithin(one, path));
  const own = withoutPackaged(mayBePackaged.filter((path) => !isStock(path)));
  const isOwn = ({ path }: InventoryItem) =>
    !mayBePackaged.includes(path) || own.some((one) => isWithin(one, path));
  return [
    ...lacking.filter(isOwn).map(({ path, notCopied }): BackupGap => {
      const why = notCopied ?? (findInnermost(large, path) ? "too-large" : "undeployed");
      return { path, why: why === "guessed" || why === "host" ? "not-included" : why };
    }),
    ...unfollowed.map((path): BackupGap => ({ path, why: "foreign-link" })),
    ...listOutermost(listUndeployed(saved)).map((path): BackupGap => ({ path, why: "undeployed" })),
  ];
}

/**
 * The ACLs of the saved paths and of the folders above them. `gaps` names the outermost of these
 * paths, for a restore that cannot set them.
 */
export function listAcls({ revision, content }: Holdings) {
  const saved = [...(revision?.files ?? []), ...content].filter(({ kind }) => kind !== "link");
  const above = saved.flatMap(({ parents = [] }) => parents);
  const acls = saveAcls([...above, ...saved].map(({ path }) => path));
  const paths = listOutermost(acls.map(({ path }) => path));
  // Each file of a root may have one, although the root has none.
  const tops = listOutermost(saved.map(({ path }) => path));
  const byTop = groupBy(paths, (path) => tops.find((top) => isWithin(path, top)) ?? path);
  const gaps = [...byTop]
    .flatMap(([top, own]) => (own.length > ACLS_NAMED_MAX ? top : own))
    .map((path): BackupGap => ({ path, why: "acl" }));
  return { acls, gaps };
}

/** Logs, modules and the system's files are no part of a site. The unit's files are saved. */
function isOfSite({ path, form, role, notCopied, isMissing }: InventoryItem): boolean {
  if (isMissing || notCopied === "host" || (role === "guessed" && OF_A_RUN.test(path)))
    return false;
  // The item at the end of a link stands for it.
  return form !== "link" && !["state", "folder", "module", "unit"].includes(role);
}

/** The files of the configuration that are no longer those of the revision. */
function listUndeployed({ revision }: Holdings): readonly string[] {
  if (revision === null) return [];
  const { scope, files } = revision;
  const singles = files.flatMap(({ path, isSingle }) => (isSingle ? path : []));
  const present = unlessChanged(() => scanFiles(scope, singles).files) ?? files;
  return listEdits(files, present)
    .map(({ path }) => path)
    .filter((path) => !isByProduct(path) && !isData(scope, path) && !isExcluded(scope, path));
}
