/**
 * Content is not made equal to a revision. A deployment carries single changes, found by comparing
 * both hosts with the last state that both had
 * (docs/develop/site.md#a-deployment-is-a-transaction).
 */

import {
  compareEntries,
  type FileChange,
  type FileEntry,
  type KeptContent,
} from "../../agent/core/deployment/index.ts";
import { compareText, isWithin, listParents } from "../../base/index.ts";
import type { HostContent } from "./content-layout.ts";
import { type Changer, isSameEntry, type Shared, whoChangedPath } from "./three-way.ts";

type Files = ReadonlyMap<string, FileEntry>;

/** The change of one path on one host. Null: nothing is there. */
export interface ContentChange {
  readonly path: string;
  readonly from: FileEntry | null;
  readonly to: FileEntry | null;
}

/** The content of both hosts. */
export interface ContentSides {
  readonly source: Files;
  readonly target: Files;
  readonly common: Files;
  /** True where the source wins, whichever host has changed. */
  readonly isOverwritten: (path: string) => boolean;
  /** True where the source wins if both have changed. */
  readonly winsConflict?: (change: ContentChange) => boolean;
  /** Paths of the target that are not in its list, and must stay. */
  readonly unlisted: readonly string[];
  /** The source's links to its roots, and the roots that each host serves. */
  readonly links: HostContent["links"];
  readonly served: Readonly<Record<"source" | "target", readonly string[]>>;
}

/** All that differs between two lists, sorted by path. */
export function diffContent(from: Files, to: Files): readonly ContentChange[] {
  return [...new Set([...from.keys(), ...to.keys()])]
    .filter((path) => !isSameEntry(from.get(path), to.get(path)))
    .sort(compareText)
    .map((path) => ({ path, from: from.get(path) ?? null, to: to.get(path) ?? null }));
}

/** The host that has caused the difference which this change of the target would end. */
export function whoCaused({ path, from, to }: ContentChange, shared: Shared): Changer {
  return whoChangedPath(path, { here: to, there: from }, shared);
}

/** The changes that bring the source's edits to the target, and the differences that stay. */
export function mergeContent(sides: ContentSides) {
  const { source, target, served } = sides;
  const all = diffContent(target, source).filter(
    (one) => whoCaused(one, sides) !== "neither" || sides.isOverwritten(one.path),
  );
  const kept = new Map<string, KeptContent["why"]>();
  const keep = (folder: string, why: KeptContent["why"]): void => {
    for (const { path } of all) if (isWithin(path, folder) && !kept.has(path)) kept.set(path, why);
  };
  for (const change of all) {
    const who = whoCaused(change, sides);
    if (who === "here" || sides.isOverwritten(change.path)) continue;
    kept.set(change.path, who === "both" ? who : "theirs");
  }
  const won = all.filter((one) => kept.get(one.path) !== "theirs" && sides.winsConflict?.(one));
  for (const { path, to } of won) {
    // A file needs its folders, also where the target has removed them.
    const folders =
      to === null ? [] : listParents(path).filter((one) => target.get(one)?.kind !== "folder");
    for (const one of [path, ...folders]) kept.delete(one);
  }
  // A root that is gone or empty is a fault, such as a missing mount, and no publication.
  const [ours, theirs] = [listFilled(source), listFilled(target)];
  for (const root of served.source) {
    // A root of which only parts are included is not in the list itself.
    if (!ours.has(root) && (!source.has(root) || (theirs.has(root) && !sides.isOverwritten(root))))
      keep(root, "emptied");
    if (!ours.has(root) || theirs.has(root) || target.get(root)?.kind === "link") continue;
    for (const path of [...kept.keys()]) if (isWithin(path, root)) kept.delete(path);
  }
  // A release is of no use to a host whose link leads elsewhere.
  for (const [link, root] of sides.links)
    if (kept.has(link) && !target.has(root)) keep(root, kept.get(link) ?? "both");
  const settle = () => {
    const wanted = all.filter(({ path }) => !kept.has(path));
    return withoutMisplaced(wanted, { files: target, known: source, unlisted: sides.unlisted });
  };
  const after = applyChanges(target, settle());
  const isThere = (root: string) => after.has(root) || sides.unlisted.includes(root);
  for (const [link, root] of sides.links) if (!isThere(root)) keep(link, "no-target");
  // A host whose link is not switched goes on serving its release.
  if (sides.links.some(([link]) => kept.has(link))) {
    for (const root of served.target) if (!source.has(root)) keep(root, "both");
  }
  const changes = settle();
  const made = new Set(changes.map(({ path }) => path));
  const staying = all.filter(({ path }) => !made.has(path));
  return {
    changes,
    kept: staying.map(({ path }): KeptContent => ({ path, why: kept.get(path) ?? "both" })),
  };
}

/** The files, and the folders that are not empty. */
function listFilled(files: Files): ReadonlySet<string> {
  return new Set(
    [...files.values()].flatMap(({ path, kind }) => [
      ...listParents(path),
      ...(kind === "file" ? [path] : []),
    ]),
  );
}

/** A host's content before a rollback. */
export interface RevertedHost {
  readonly files: Files;
  readonly unlisted: readonly string[];
  /** True for a new path that has to stay. */
  readonly isPermanent: (path: string) => boolean;
  /** True for a path that goes back although it has changed since. */
  readonly isForced?: (path: string) => boolean;
  /** True if a root's link would lead nowhere, or would no longer be a link. */
  readonly isDangling: (entry: FileEntry) => boolean;
}

/** Undoes deployments, given oldest first, on one host. What has changed since them stays. */
export function revertContent(patches: readonly (readonly ContentChange[])[], host: RevertedHost) {
  const { files } = host;
  const wanted = new Map(files);
  const later = new Set<string>();
  for (const { path, from, to } of patches.toReversed().flat()) {
    if (isSameEntry(wanted.get(path), from) || (from === null && host.isPermanent(path))) continue;
    if (!isSameEntry(wanted.get(path), to) && !host.isForced?.(path)) later.add(path);
    else if (from === null) wanted.delete(path);
    else wanted.set(path, from);
  }
  // Nothing comes back into a folder that somebody has removed since.
  for (const path of [...wanted.keys()].filter((one) => !files.has(one)).sort(compareText)) {
    const [parent = "", ...others] = listParents(path).toReversed();
    if (wanted.has(parent) || !others.some((one) => wanted.has(one))) continue;
    wanted.delete(path);
    later.add(path);
  }
  const all = diffContent(files, wanted);
  const dangling = all.find(
    ({ from, to }) =>
      to !== null && (from?.kind === "link" || to.kind === "link") && host.isDangling(to),
  );
  // The other changes may remove the release that this link goes on serving.
  if (dangling !== undefined) {
    return { changes: [], kept: [{ path: dangling.path, why: "no-target" } as const] };
  }
  const changes = withoutMisplaced(all, { ...host, known: wanted });
  return { changes, kept: [...later].map((path): KeptContent => ({ path, why: "later" })) };
}

/** The list after the changes. */
export function applyChanges(files: Files, changes: readonly ContentChange[]): Files {
  const next = new Map(files);
  for (const { path, to } of changes) {
    if (to === null) next.delete(path);
    else next.set(path, to);
  }
  return next;
}

/** A change as plans and revisions list it. */
export function toFileChange({ path, from, to }: ContentChange): FileChange {
  return {
    path,
    how: to === null ? "removed" : (compareEntries(from ?? undefined, to) ?? "access"),
  };
}

/**
 * Drops the changes that would remove a folder with something left in it, or would write below a
 * path that is no folder. So nothing is written through a link.
 */
function withoutMisplaced(
  changes: readonly ContentChange[],
  host: { readonly files: Files; readonly known: Files; readonly unlisted: readonly string[] },
): readonly ContentChange[] {
  const { files, known } = host;
  const removed = new Set(changes.flatMap(({ path, to }) => (to === null ? path : [])));
  const staying = [...files.keys(), ...host.unlisted].filter((path) => !removed.has(path));
  const needed = new Set(staying.flatMap(listParents));
  const blocked = changes.filter(
    ({ path, from, to }) => from?.kind === "folder" && to?.kind !== "folder" && needed.has(path),
  );
  // A folder that cannot become a link is still served, so it keeps its files.
  const whole = new Set(blocked.flatMap(({ path, to }) => (to === null ? [] : path)));
  const possible = changes.filter(
    (one) => !blocked.includes(one) && !listParents(one.path).some((path) => whole.has(path)),
  );
  const after = applyChanges(files, possible);
  const isOpen = (folder: string): boolean =>
    after.get(folder)?.kind === "folder" || (!files.has(folder) && !known.has(folder));
  return possible.filter(({ path, to }) => to === null || listParents(path).every(isOpen));
}
