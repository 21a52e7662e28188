/** Packs files on one host, and puts them in place on either. */

import { dirname } from "node:path";
import {
  type FileEntry,
  type FileScope,
  OPEN_CERTIFICATES,
} from "../../agent/core/deployment/index.ts";
import { isWithin } from "../../base/index.ts";
import { RENEWAL_FOLDER, withoutPause } from "../../linux/certbot/index.ts";
import { statOf } from "../../linux/host-checks/index.ts";
import { openCertificateParcel } from "../../migrations/index.ts";
import type { Host } from "../deploy/deploy-host.ts";
import { checkPutting, putFiles } from "../files/put-files.ts";
import { readBytes } from "../files/read-entry.ts";
import { openResolver, realOf } from "../files/real-paths.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { scanFiles } from "../files/scan-files.ts";
import { Stopped } from "../files/stopped.ts";
import { changeDuties } from "./record.ts";

/** Files in the store. `files` is the digest of their list; `gone` are files to remove. */
export interface Parcel {
  readonly scope: FileScope;
  readonly files: string;
  readonly gone: readonly string[];
}

/** Single files and folders with the links that lead to them, and folders with all they have. */
export interface Packing {
  readonly files: readonly string[];
  readonly trees: readonly string[];
}

/** Stores these files as they are now. */
export function packFiles(store: RevisionStore, packing: Packing): Parcel {
  const follow = openResolver(() => false);
  const trees = packing.trees.map(realOf);
  const names = packing.files
    .map(follow)
    .flatMap(({ real, links }) => [...links, real])
    // Links such as /lib belong to the distribution.
    .filter((path) => dirname(path) !== "/");
  const isFolder = (path: string) => realOf(path) === path && statOf(path)?.isDirectory();
  const tops = [...trees.map(dirname), ...names.map((one) => (isFolder(one) ? one : dirname(one)))];
  return storeParcel(store, { trees, shared: [...new Set(tops)], excluded: [] }, names);
}

/** The parcel that removes these files and folders. */
export function packRemoval(store: RevisionStore, packing: Packing): Parcel {
  const { scope, files } = packFiles(store, packing);
  const gone = store
    .readFiles(files)
    .filter(({ kind, isSingle }) => kind !== "folder" || !isSingle);
  return { scope, files: store.write([]), gone: gone.map(({ path }) => path) };
}

/** The parcel that undoes another one. Call it before that is installed. */
export function packFormer(store: RevisionStore, { scope, files, gone }: Parcel): Parcel {
  const names = store.readFiles(files).flatMap(({ kind, path }) => (kind === "folder" ? [] : path));
  return storeParcel(store, scope, [...names, ...gone]);
}

/** The same parcel with other entries. */
export function repack(
  store: RevisionStore,
  parcel: Parcel,
  change: (files: readonly FileEntry[]) => readonly FileEntry[],
): Parcel {
  return { ...parcel, files: store.write(change(store.readFiles(parcel.files))) };
}

/** Puts a parcel in place, and keeps copies of the files that it replaces. */
export function installParcel(
  { store, closed }: Pick<Host, "store" | "closed">,
  parcel: Parcel,
): void {
  const files = store.readFiles(parcel.files);
  const paths = [...files.map(({ path }) => path), ...parcel.gone];
  const barred = paths.find((path) => closed.some((folder) => isWithin(path, folder)));
  if (barred !== undefined) throw new Stopped("notAllowed", barred);
  checkPutting({ scope: parcel.scope, files }, scanFiles(parcel.scope, paths).files);
  changeDuties(store, { isUnfinished: true });
  store.writeNamed(OPEN_CERTIFICATES, openCertificateParcel, parcel);
  finishInstalling(store);
}

/** Completes an installation, also one that a crash has interrupted. */
export function finishInstalling(store: RevisionStore): void {
  const parcel = store.readNamed(OPEN_CERTIFICATES, openCertificateParcel);
  if (parcel === null) return;
  const keptFolder = store.keptFolder("certificates", 0);
  try {
    putFiles(store, { ...parcel, files: store.readFiles(parcel.files), known: [], keptFolder });
  } finally {
    store.writeNamed(OPEN_CERTIFICATES, openCertificateParcel, null);
  }
}

function storeParcel(store: RevisionStore, scope: FileScope, names: readonly string[]): Parcel {
  const renewals = realOf(RENEWAL_FOLDER);
  const files = scanFiles(scope, names).files.map((entry) => {
    const { kind, path, content } = entry;
    if (kind !== "file") return entry;
    if (dirname(path) === renewals)
      return { ...entry, content: store.addBytes(withoutPause(String(readBytes(path)))) };
    store.addFile(path, content);
    return entry;
  });
  return { scope, files: store.write(files), gone: names.filter((path) => statOf(path) === null) };
}
