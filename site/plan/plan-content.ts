/** Decides what a deployment or a rollback does with the content of each host. */

import {
  byPath,
  type FileEntry,
  isData,
  isInTree,
  isOfOneHost,
  type KeptContent,
  type RevisionList,
  type SkippedContent,
} from "../../agent/core/deployment/index.ts";
import { compareText, findInnermost, isWithin, listParents } from "../../base/index.ts";
import { isChallenge, isGenerated } from "./by-products.ts";
import { withSharedAcl } from "./choose-acl.ts";
import type { UncopiedChange } from "./choose-unmet.ts";
import { isPage } from "./code-changes.ts";
import {
  applyChanges,
  type ContentChange,
  diffContent,
  mergeContent,
  revertContent,
  whoCaused,
} from "./content-changes.ts";
import {
  type ContentLayout,
  type ContentScan,
  type HostContent,
  isUnnameable,
  listOutermost,
  targetOfLink,
} from "./content-layout.ts";
import { isOpenToAll } from "./new-readers.ts";
import { listWrittenSince, type Reach } from "./take-back.ts";
import { isSameEntry, whoChangedPath } from "./three-way.ts";
import { lacksWhole, listCarried, openDataFinder } from "./written-files.ts";

type Files = ReadonlyMap<string, FileEntry>;

/** The content of one host. `existing`: those roots and targets of links that it has. */
export interface ScannedHost extends HostContent {
  readonly node: string;
  readonly scan: ContentScan;
  readonly existing: readonly string[];
}

/** The content of the host that it is copied from, and of the other one. */
export interface ContentSurvey {
  readonly layout: ContentLayout;
  readonly source: ScannedHost;
  readonly target: ScannedHost;
  /** The target's revisions. One that has had none gets all that it lacks. */
  readonly list: RevisionList;
  /** For such a target, the files that may be replaced or removed; see `findOutdated`. */
  readonly outdated?: ReadonlySet<string>;
  /** For another target, its files in new places that are newer than the source's. */
  readonly later?: ReadonlySet<string>;
  /** True if neither host has had one. They may have served the site together all the same. */
  readonly isUndeployed: boolean;
  /** True if clients use the target. It then gets none of the source's data. */
  readonly isTargetServing?: boolean;
  /** Roots that count as content although the server can write to them. */
  readonly writableRoots: readonly string[];
  /** Files that have changed again since they were listed. */
  readonly moving: ReadonlySet<string>;
  /** True for a path that has changed on the source since the revision in force. */
  readonly isRecent: (path: string) => boolean;
}

export interface ContentRequest {
  readonly common: Files;
  /** The files and links that the revision takes care of. */
  readonly configured: ReadonlySet<string>;
  /** Where the source wins: nowhere, where both hosts have changed a path, or everywhere. */
  readonly overwrites: "nothing" | "conflicts" | "all";
  /** True for two versions of a page that each host has for itself. */
  readonly isOwnPage: (a: FileEntry, b: FileEntry) => boolean;
  readonly undone?: Undone;
}

/** For a rollback, the changes of the undone deployments, oldest first, and how far it goes. */
interface Undone {
  readonly patches: readonly (readonly ContentChange[])[];
  /** The paths of those changes that have brought newer files. */
  readonly updated: ReadonlySet<string>;
  readonly reach: Reach;
}

/** The part of a plan that concerns content. */
export interface ContentPlan {
  /** By node. */
  readonly changes: Readonly<Record<string, readonly ContentChange[]>>;
  readonly kept: readonly (KeptContent & { readonly node: string })[];
  readonly skipped: readonly SkippedContent[];
  /** The common state of the content afterwards, and the paths that neither host has any more. */
  readonly common: readonly FileEntry[];
  readonly removed: readonly string[];
  /** The common state of the changed paths before. */
  readonly former: readonly FileEntry[];
  /** The source's entries that say who can reach the written files. */
  readonly folders: readonly FileEntry[];
}

export const NO_CONTENT: ContentPlan = {
  changes: {},
  kept: [],
  skipped: [],
  common: [],
  removed: [],
  former: [],
  folders: [],
};

/**
 * `unmet`: conflicts, and what a rollback cannot take back. `uncopied`: the other changes that
 * stay on the source. `unread`: places that are too large to tell. `rivals`: pages that both hosts
 * have changed.
 */
export function planContent(survey: ContentSurvey, request: ContentRequest) {
  const { layout, moving } = survey;
  const { undone, common } = request;
  const scans = openScans(survey, request.configured);
  const { source, target } = scans;
  const parts =
    undone === undefined
      ? [planCopy(survey, request, scans)]
      : planRevert(survey, undone, [source, target]);
  const changes = Object.fromEntries(
    parts.map((one) => [one.node, one.changes.filter(({ path }) => !moving.has(path))]),
  );
  const [ours, theirs] = [
    applyChanges(source.files, changes[source.node] ?? []),
    applyChanges(target.files, changes[target.node] ?? []),
  ];
  const tops = new Map(layout.tops.map((top) => [top, true]));
  const unlisted = new Map([...source.unlisted, ...target.unlisted].map((path) => [path, true]));
  const isListed = (path: string) => findInnermost(tops, path) && !findInnermost(unlisted, path);
  const placeOf = openDataFinder(layout);
  const data = applyChanges(target.data, changes[target.node] ?? []);
  const isUnrelated = openUnrelatedTest(survey, theirs, [ours, common]);
  const plan: ContentPlan = {
    changes,
    folders: [...source.files.values(), ...source.data.values()].filter(
      (one) => one.kind === "folder" && (one.parents !== undefined || !isOpenToAll(one, "folder")),
    ),
    former: Object.values(changes)
      .flat()
      .flatMap(({ path }) => common.get(path) ?? []),
    kept: parts.flatMap(({ node, kept }) => kept.map((one) => ({ ...one, node }))),
    skipped: [
      ...listSkipped(survey, scans, changes[target.node] ?? []),
      ...[...moving].map((path) => ({ path, why: "changing", differing: [] }) as const),
    ],
    common: [...new Set([...ours.keys(), ...theirs.keys(), ...data.keys()])].flatMap((path) => {
      const [entry, base] = [ours.get(path), common.get(path)];
      const written = placeOf(path) && source.data.get(path);
      if (written && isSameEntry(written, data.get(path))) return written;
      if ((entry === undefined && !theirs.has(path)) || isUnrelated(path)) return [];
      if (entry === undefined || !isSameEntry(entry, theirs.get(path))) return base ?? [];
      // A copy does not have the ACL of its original, so the scans count.
      const [here, there] = [source.files.get(path), target.files.get(path)];
      return withSharedAcl(entry, { here, there, base });
    }),
    removed: [...common.keys()].filter((path) =>
      placeOf(path)
        ? target.data.has(path) && !data.has(path)
        : isUnrelated(path) || (isListed(path) && !ours.has(path) && !theirs.has(path)),
    ),
  };
  const rewritten = [...moving].filter(
    // An application may write beside its code all the time.
    (path) => !isGenerated(path) && !placeOf(path) && isPage(survey.source, path),
  );
  const unmet = [
    ...parts.flatMap((one) => one.unmet),
    ...(undone === undefined ? [] : [...rewritten, ...listUnreverted(survey, undone)]),
  ];
  const uncopied = [
    ...parts.flatMap((one) => one.uncopied),
    ...rewritten.map(toUncopied),
    ...listUnsafeChanges(survey, common),
  ];
  const large = plan.skipped.flatMap(({ path, why }) => (why === "too-large" ? path : []));
  return {
    plan,
    unmet: [...new Set(unmet)],
    uncopied: undone === undefined ? uncopied : [],
    unread: undone === undefined ? large : [],
    rivals: parts.flatMap((one) => one.rivals),
  };
}

/**
 * Returns a test for the files that a replacement host keeps in a version of its own. It never had
 * the base of its predecessor, so they must not look like later edits.
 */
function openUnrelatedTest(survey: ContentSurvey, own: Files, known: readonly Files[]) {
  const isReplacement = survey.list.inForce === 0 && !survey.isUndeployed;
  return (path: string): boolean =>
    isReplacement &&
    own.has(path) &&
    known.every((files) => !isSameEntry(own.get(path), files.get(path)));
}

/** Names that are not UTF-8 and that the target lacks, and changes that its links keep out. */
function listUnsafeChanges({ source, target }: ContentSurvey, common: Files): UncopiedChange[] {
  const names = source.scan.unsafe.filter(
    (path) => isUnnameable(path) && !isGenerated(path) && !target.scan.unsafe.includes(path),
  );
  const changed = source.scan.files.filter((one) => !isSameEntry(one, common.get(one.path)));
  return [...names.map(toUncopied), ...groupUncopied(target.scan.unsafe, changed)];
}

function toUncopied(path: string): UncopiedChange {
  return { path, files: [path] };
}

/** Those of the places that have changes. */
function groupUncopied(places: readonly string[], changed: readonly FileEntry[]) {
  return places.flatMap((path): readonly UncopiedChange[] => {
    const files = changed.flatMap((one) => (isWithin(one.path, path) ? one.path : []));
    return files.length === 0 ? [] : [{ path, files }];
  });
}

/** The places in which a rollback has changes to take back, and which can no longer be read. */
function listUnreverted(
  { layout, source, target }: ContentSurvey,
  { patches, updated, reach }: Undone,
): readonly string[] {
  const due = patches.flat().filter(reach.takes);
  const writable = layout.left.flatMap(({ path, why }) => (why === "writable" ? path : []));
  const unread = [
    ...layout.left.flatMap(({ path, why }) => (why === "too-large" ? path : [])),
    ...[source, target].flatMap(({ scan }) => [...scan.large, ...scan.unsafe]),
  ];
  // Data is never rolled back, so only the undo of a rollback has something to do there.
  const isDueIn = (top: string, { path }: ContentChange): boolean =>
    isWithin(path, top) && !(writable.includes(top) && updated.has(path));
  return unread.filter((top) => due.some((one) => isDueIn(top, one)));
}

/** The content of both hosts, without the places that one of them could not read. */
export function openScans(
  { source, target }: Pick<ContentSurvey, "source" | "target">,
  configured: ReadonlySet<string>,
) {
  const roots = source.links.map(([, root]) => root);
  const unread = new Map(
    [source, target]
      .flatMap(({ scan }) => [...scan.large, ...scan.unsafe])
      .map((path) => [path, true]),
  );
  const open = ({ node, scan, existing }: ScannedHost) => {
    const isRead = ({ path }: FileEntry) => !configured.has(path) && !findInnermost(unread, path);
    const files = byPath(scan.files.filter(isRead));
    const others = [
      ...scan.files.map(({ path }) => path),
      ...existing.filter((path) => roots.includes(path)),
    ];
    const unlisted = [...scan.unlisted, ...others.filter((path) => !files.has(path))];
    const data = byPath(scan.data.filter(({ path }) => !configured.has(path)));
    return { ...scan, node, existing, files, unlisted, data };
  };
  return { target: open(target), source: open(source) };
}

type Scans = ReturnType<typeof openScans>;

/** The included places that no revision has had. Their source decides, but for later files. */
export function listNewPlaces({ list, source }: ContentSurvey): readonly string[] {
  const { scope = { trees: [], shared: [], excluded: [] } } = list;
  const wasDeployed = (path: string): boolean =>
    scope.content?.some((top) => isWithin(path, top)) ||
    (isInTree(scope, path) && !isData(scope, path));
  return source.places.flatMap(({ path, real }) => (wasDeployed(path) ? [] : [path, real]));
}

function planCopy(survey: ContentSurvey, request: ContentRequest, scans: Scans) {
  const { list, layout } = survey;
  const { common } = request;
  const { source, target } = scans;
  const added = listNewPlaces(survey);
  const isJoin = list.inForce === 0;
  const isChosen = (path: string): boolean =>
    !isJoin && !survey.later?.has(path) && added.some((top) => isWithin(path, top));
  // Clients may have written to the host that serves them.
  const isAdded = (path: string): boolean =>
    !(survey.isTargetServing && target.files.get(path)?.kind === "file") &&
    source.files.has(path) &&
    !common.has(path) &&
    isChosen(path);
  const givesWay = isJoin ? openJoinTest(survey, scans, common) : () => false;
  const seeded = byPath(listSeeds(survey, scans, added));
  const carried = survey.isTargetServing ? [] : listCarried(layout, scans, common, isChosen);
  const isOfHost = ({ path, from, to }: ContentChange): boolean => {
    if (isGenerated(path) || isChallenge(path)) return true;
    if (from === null || to === null) return false;
    // Hosts that were set up by hand may never have had the same owners and modes.
    const isOfAccess = from.kind === to.kind && from.content === to.content;
    return isOfAccess ? !common.has(path) : request.isOwnPage(from, to);
  };
  const merged = mergeContent({
    source: new Map([...source.files, ...seeded]),
    ...{ target: target.files, common, unlisted: target.unlisted, links: survey.source.links },
    served: {
      source: survey.source.served.filter((root) => !source.unlisted.includes(root)),
      target: survey.target.served,
    },
    isOverwritten: (path) =>
      seeded.has(path) || request.overwrites === "all" || isAdded(path) || givesWay(path),
    winsConflict: (change) => !isJoin && request.overwrites === "conflicts" && !isOfHost(change),
  });
  const toChange = ({ path }: Pick<FileEntry, "path">): ContentChange => ({
    path,
    from: target.files.get(path) ?? null,
    to: source.files.get(path) ?? null,
  });
  const who = (change: ContentChange) => whoCaused(change, request);
  const staying = merged.kept.filter((kept) => {
    const change = toChange(kept);
    if (kept.why === "no-target") return change.to?.kind === "link";
    // A folder stays for the other host's files.
    const isEmptied = change.to === null && change.from?.kind === "folder";
    return kept.why !== "theirs" && who(change) !== "there" && !isEmptied && !isOfHost(change);
  });
  const rivals = [...merged.changes, ...staying.map(toChange)].filter(
    (one) => one.from?.kind === "file" && one.to?.kind === "file" && who(one) === "both",
  );
  const uncopied = [
    ...staying.flatMap(({ path, why }): readonly UncopiedChange[] =>
      why === "both" ? [] : [{ ...toUncopied(path), emptiesRoot: why === "emptied" }],
    ),
    ...listWithheld(layout, scans, { common, seeded }),
  ];
  const unmet = staying.flatMap(({ path, why }) => (why === "both" ? path : []));
  const stock = diffContent(target.data, source.data).filter(({ path }) =>
    survey.outdated?.has(path),
  );
  const written = carried.filter(({ path }) => !seeded.has(path) && !survey.outdated?.has(path));
  const changes = [...merged.changes, ...stock, ...written].sort((a, b) =>
    compareText(a.path, b.path),
  );
  return { ...merged, changes, node: target.node, unmet, uncopied, rivals };
}

/** Returns a test for the paths at which a joining host takes the source's state. */
function openJoinTest(survey: ContentSurvey, { source, target }: Scans, common: Files) {
  const { layout, outdated, isUndeployed } = survey;
  // Hosts that have served the site together may have removed a page on purpose.
  const shared = isUndeployed ? [...common.values()].filter(({ kind }) => kind !== "folder") : [];
  const known = layout.tops.filter((top) => shared.some(({ path }) => isWithin(path, top)));
  return (path: string): boolean => {
    const [from, to] = [target.files.get(path), source.files.get(path)];
    if (outdated?.has(path)) return !isUndeployed || !common.has(path);
    if (to === undefined || known.some((top) => isWithin(path, top))) return false;
    const isHarmless = from === undefined || from.kind === "folder" || from.content === to.content;
    return isHarmless || layout.switches.includes(path);
  };
}

/** Folders whose changes are left alone only because the target's server can write there. */
function listWithheld(
  { left }: ContentLayout,
  { source, target }: Scans,
  { common, seeded }: Record<"common" | "seeded", Files>,
) {
  const own = new Map(left.flatMap(({ path, isOfTarget }) => (isOfTarget ? [] : [[path, true]])));
  const removed = [...target.data.values()].filter(
    ({ path }) => !source.data.has(path) && !source.large.some((top) => isWithin(path, top)),
  );
  const pages = [...source.data.values(), ...removed].filter(({ path, kind }) => {
    if (kind === "folder" || isGenerated(path) || isChallenge(path)) return false;
    if (seeded.has(path) || findInnermost(own, path)) return false;
    const [here, there] = [source.data.get(path), target.data.get(path)];
    // The owners differ in such a folder.
    const who = whoChangedPath(
      path,
      { here, there },
      { common },
      (a, b) => a?.content === b?.content,
    );
    return who === "here" || who === "both";
  });
  const folders = listOutermost(left.map(({ path }) => path)).filter((one) => !isOfOneHost(one));
  return groupUncopied(folders, pages);
}

/**
 * A new host gets the uploads once, and so does one that lacks a root which is newly included.
 * Later only the folders of a new release are created.
 */
function listSeeds(survey: ContentSurvey, { source, target }: Scans, added: readonly string[]) {
  const fresh = added.filter((top) => !target.files.has(top) && !target.unlisted.includes(top));
  return [...source.data.values()].filter(({ path, kind }) => {
    const isFirst = survey.list.inForce === 0 || fresh.some((top) => isWithin(path, top));
    const isUnknown = target.large.some((top) => isWithin(path, top));
    const isPlace = survey.layout.left.some((one) => one.path === path);
    const isEmptyRoot =
      survey.source.served.includes(path) && (!isFirst || source.large.includes(path));
    const isInNew =
      kind === "folder" && isPlace && !target.files.has(listParents(path).at(-1) ?? "");
    return (isFirst || isInNew) && !isUnknown && !isEmptyRoot && lacksWhole(target.data, path);
  });
}

/**
 * Counts as content what a rollback has withdrawn in a place that has become data since. No
 * rollback changes data, so these were pages then, and its undo has to bring the newer ones back.
 */
function withWithdrawn(scan: Scans["source"], { patches, updated }: Undone) {
  const isInData = (path: string): boolean => {
    const place = scan.unlisted.find((one) => isWithin(path, one));
    return place !== undefined && scan.data.has(place) && !scan.large.includes(place);
  };
  const paths = patches.flat().map(({ path }) => path);
  const withdrawn = new Set(paths.filter((path) => !updated.has(path) && isInData(path)));
  const entries = [...withdrawn]
    .flatMap((path) => [...listParents(path), path])
    .flatMap((path) => scan.data.get(path) ?? []);
  return { ...scan, withdrawn, files: new Map([...scan.files, ...byPath(entries)]) };
}

function planRevert(
  { layout, source, writableRoots }: ContentSurvey,
  undone: Undone,
  found: readonly Scans["source"][],
) {
  const { patches: all, updated, reach } = undone;
  const scans = found.map((scan) => withWithdrawn(scan, undone));
  const isListed = (scan: (typeof scans)[number], { path }: ContentChange): boolean =>
    layout.tops.some((top) => isWithin(path, top)) &&
    (scan.withdrawn.has(path) || !scan.unlisted.some((one) => isWithin(path, one)));
  const taken = all.map((patch) => patch.filter(reach.takes));
  const written = scans.flatMap((scan) => {
    const patches = taken.map((patch) => patch.filter((one) => isListed(scan, one)));
    const paths = [...listWrittenSince(patches, scan.files)].filter((one) => !reach.replaces(one));
    return paths.map((path) => ({ node: scan.node, path }));
  });
  // The other host does not get an older one either: after a failover, clients have only its copy.
  const later = new Set(written.flatMap(({ path }) => (updated.has(path) ? path : [])));
  const created = new Set(all.flat().flatMap(({ path, from }) => (from === null ? path : [])));
  const releases = all
    .flat()
    .flatMap(({ path, to }) => (to && layout.switches.includes(path) ? targetOfLink(to) : []));
  // A folder or a release that was copied as a whole stays, and so do possible uploads.
  const permanent = [
    ...[...layout.tops, ...source.served, ...releases].filter((path) => created.has(path)),
    ...writableRoots,
  ];
  const links = [...layout.switches, ...source.links.map(([link]) => link)];
  return scans.map((scan) => {
    const own = written.flatMap(({ node, path }) => (node === scan.node ? path : []));
    const staying = new Set([...later, ...own]);
    const patches = taken.map((patch) =>
      patch.filter((one) => isListed(scan, one) && !staying.has(one.path)),
    );
    const restored = new Set(patches.flat().flatMap(({ path, from }) => (from ? path : [])));
    const { changes, kept } = revertContent(patches, {
      ...scan,
      isPermanent: (path) => !reach.removes(path) || permanent.some((top) => isWithin(path, top)),
      isForced: reach.replaces,
      isDangling: (link) =>
        links.includes(link.path) &&
        (link.kind !== "link" ||
          !(scan.existing.includes(targetOfLink(link)) || restored.has(targetOfLink(link)))),
    });
    const unmet = kept.flatMap(({ path, why }) => (why === "no-target" ? path : []));
    const spared = [...own.map((path): KeptContent => ({ path, why: "later" })), ...kept];
    return { changes, kept: spared, node: scan.node, unmet, uncopied: [], rivals: [] };
  });
}

function listSkipped(
  { layout, source: { served } }: ContentSurvey,
  { source, target }: Scans,
  changes: readonly ContentChange[],
) {
  const made = new Set(changes.map(({ path }) => path));
  const large = [...source.large, ...target.large];
  const differing = diffContent(target.data, source.data)
    .map(({ path }) => path)
    .filter((path) => !made.has(path) && !large.some((top) => isWithin(path, top)));
  const reasons = new Map([
    ...large.map((path) => [path, "too-large"] as const),
    ...[...source.unsafe, ...target.unsafe].map((path) => [path, "unsafe"] as const),
    ...layout.left.map(({ path, why }) => [path, why] as const),
  ]);
  return listOutermost([...reasons.keys()]).flatMap((path): readonly SkippedContent[] => {
    const why = reasons.get(path) ?? "other";
    const isData = layout.left.some((one) => one.path === path && one.isData);
    const isAbsent = isData && [source, target].every(({ unlisted }) => !unlisted.includes(path));
    if (why === "other" || isAbsent) return [];
    const inside = differing.filter((one) => isWithin(one, path));
    const isUnread = why === "writable" && large.includes(path);
    const isRoot = served.some((root) => isWithin(root, path));
    return [
      {
        path,
        why,
        differing: isUnread ? null : inside,
        ...(isRoot && { isRoot }),
        ...(isData && { isData }),
      },
    ];
  });
}
