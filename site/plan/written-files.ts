/** Decides what a deployment does with the files that are known to be a server's data. */
import { type FileEntry, isOfOneHost } from "../../agent/core/deployment/index.ts";
import { findInnermost, isWithin } from "../../base/index.ts";
import { databaseOf, isGenerated } from "./by-products.ts";
import { type ContentChange, diffContent } from "./content-changes.ts";
import type { ContentLayout, ContentScan } from "./content-layout.ts";
import { whoChangedPath } from "./three-way.ts";

type Files = ReadonlyMap<string, FileEntry>;

/** The data of one host. */
export interface HostData extends Pick<ContentScan, "databases" | "large"> {
  readonly data: Files;
}

/** Returns a function that gives the place of included data that has a path. */
export function openDataFinder({ left }: Pick<ContentLayout, "left">) {
  const places = new Map(left.flatMap((one) => (one.isData ? [[one.path, one] as const] : [])));
  return (path: string) => findInnermost(places, path);
}

/**
 * The changes of the source's data that the target gets: those of files which the target has not
 * changed since both had the same. A database, a log or a cache is never among them. `isChosen`:
 * the source's file counts if the hosts have never had the same.
 */
export function listCarried(
  layout: ContentLayout,
  { source, target }: Readonly<Record<"source" | "target", HostData>>,
  common: Files,
  isChosen: (path: string) => boolean,
): readonly ContentChange[] {
  const placeOf = openDataFinder(layout);
  const databases = new Set([source, target].flatMap((one) => one.databases ?? []));
  const unread = [...source.large, ...target.large];
  const filled = new Set(
    [...source.data.values()].map(({ path, kind }) => kind === "file" && placeOf(path)),
  );
  return diffContent(target.data, source.data).filter(({ path, from, to }) => {
    const place = placeOf(path);
    if (place === undefined || place.isOfTarget || isOfOneHost(place.path)) return false;
    if (databases.has(databaseOf(path)) || isGenerated(path)) return false;
    if (unread.some((top) => isWithin(path, top))) return false;
    // A place that is gone or empty is a fault, such as a missing mount.
    if (to === null ? !filled.has(place) : from !== null && from.kind !== to.kind) return false;
    if (to !== null && !common.has(path) && isChosen(path)) return true;
    return whoChangedPath(path, { here: to, there: from }, { common }) === "here";
  });
}

/** True if a host lacks a file, and has no part of the database that it may belong to. */
export function lacksWhole(present: { has(path: string): boolean }, path: string): boolean {
  const main = databaseOf(path);
  return ![path, main, `${main}-wal`, `${main}-journal`].some((one) => present.has(one));
}
