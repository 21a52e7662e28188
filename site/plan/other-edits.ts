/** Finds the edits of the other host that a deployment would overwrite. */

import { byPath, type FileEntry, listChanges } from "../../agent/core/deployment/index.ts";
import { listAbove } from "./content-layout.ts";
import { isSameEntry } from "./three-way.ts";

/** Backups of editors and packages, and files that programs write on each host. */
const BY_PRODUCT = /(?:~|\.(?:bak|old|orig|save|dpkg-\w+|rpm\w+|log|pid|lock|ocsp))$/;

/** The configuration of the other host, and what it is compared with. */
export interface EditSides {
  readonly there: readonly FileEntry[];
  readonly next: readonly FileEntry[];
  /** The revision in force on that host, and the last state that both hosts had. */
  readonly revision: readonly FileEntry[];
  readonly common: ReadonlyMap<string, FileEntry>;
  /** The text of a file; "" if it is not at hand. */
  readonly readText: (entry: FileEntry) => string;
}

/** The paths whose edits would be lost. A path that was never deployed or shared has no edit. */
export function listLostEdits({ there, next, revision, common, readText }: EditSides) {
  const [theirs, ours, deployed] = [byPath(there), byPath(next), byPath(revision)];
  const isWhole = (path: string): boolean => deployed.has(path) && !deployed.get(path)?.isSingle;
  const isLost = (path: string): boolean => {
    const [their, our] = [theirs.get(path), ours.get(path)];
    const isDeployed = deployed.has(path) || listAbove(path).some(isWhole);
    const bases = [
      ...(isDeployed ? [deployed.get(path)] : []),
      ...(common.has(path) ? [common.get(path)] : []),
    ];
    // A relabeling is no edit, and the folders above a single file belong to their host.
    const plain = their && { ...their, label: "" };
    if (bases.length === 0 || (their?.kind === "folder" && their.isSingle)) return false;
    if (bases.some((base) => isSameEntry(plain, base))) return false;
    if (their?.kind !== "file" || our?.kind !== "file") return true;
    if (their.mode !== our.mode || their.owner !== our.owner) return true;
    const base = deployed.get(path);
    return !hasEdit(readText(our), { from: base ? readText(base) : "", to: readText(their) });
  };
  return listChanges(there, next)
    .map(({ path }) => path)
    .filter((path) => !BY_PRODUCT.test(path) && isLost(path));
}

/** True if a text has all lines that an edit has added, and none that it has removed. */
function hasEdit(text: string, edit: { readonly from: string; readonly to: string }): boolean {
  const [own, from, to] = [countLines(text), countLines(edit.from), countLines(edit.to)];
  const edited = [...from.keys(), ...to.keys()].filter((line) => from.get(line) !== to.get(line));
  return edited.length > 0 && edited.every((line) => own.get(line) === to.get(line));
}

function countLines(text: string): ReadonlyMap<string, number> {
  const counts = new Map<string, number>();
  for (const line of text.split("\n")) counts.set(line, (counts.get(line) ?? 0) + 1);
  return counts;
}
