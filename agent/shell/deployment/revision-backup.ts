/** The revisions in force, as a part of `lbctl config backup`. */
import { readFileSync } from "node:fs";
import { gunzipSync, gzipSync } from "node:zlib";
import type { FileScope, Revision } from "../../core/deployment/index.ts";
import { putFiles } from "./put-files.ts";
import { listContents, type RevisionStore } from "./revision-store.ts";

interface Saved {
  readonly resource: string;
  readonly revision: Revision;
  readonly scope: FileScope;
  /** Its list of files and their contents, each as base64 of gzip. */
  readonly objects: readonly string[];
}

/** The revision in force of each resource, as JSON. */
export function saveRevisions(store: RevisionStore): string {
  const saved = store.listResources().flatMap((resource): readonly Saved[] => {
    const { inForce, revisions, scope } = store.readList(resource);
    const revision = revisions.find(({ number }) => number === inForce);
    if (revision === undefined || scope === undefined) return [];
    const digests = new Set([revision.files, ...listContents(store.readFiles(revision.files))]);
    const pack = (digest: string) =>
      gzipSync(readFileSync(store.pathOf(digest))).toString("base64");
    return [{ resource, revision, scope, objects: [...digests].map(pack) }];
  });
  return JSON.stringify(saved);
}

/** Puts the files of saved revisions in place, and says so in a line for each. */
export function restoreRevisions(store: RevisionStore, text: string): string {
  const saved: readonly Saved[] = JSON.parse(text);
  const lines = saved.map(({ resource, revision, scope, objects }) => {
    for (const one of objects) store.addBytes(gunzipSync(Buffer.from(one, "base64")));
    store.settle();
    const { number } = revision;
    const keptFolder = store.keptFolder(resource, number);
    const files = store.readFiles(revision.files);
    const isKept = putFiles(store, { scope, files, gone: [], known: [], keptFolder });
    const others = store.readList(resource).revisions.filter((one) => one.number !== number);
    const revisions = [...others, revision].sort((a, b) => a.number - b.number);
    store.writeList(resource, { inForce: number, revisions, scope });
    // A deployment that a lost agent left open must not be taken back over these files.
    store.writeOpen(null);
    const kept = isKept ? `; those that it replaced are kept in ${keptFolder}` : "";
    return `The files of ${resource} are those of revision ${number}${kept}\n`;
  });
  return lines.join("");
}
