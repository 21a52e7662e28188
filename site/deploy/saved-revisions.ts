/**
 * The site as a part of `lbctl config backup`: the revision in force, with the certificates and the
 * content that the host has now. Both change without a deployment.
 */

import { createHash } from "node:crypto";
import { gunzipSync, gzipSync } from "node:zlib";
import {
  byPath,
  type FileEntry,
  type FileScope,
  type Revision,
} from "../../agent/core/deployment/index.ts";
import { type BackupGap, isWithin } from "../../base/index.ts";
import { withRole } from "../../resource-agents/server-process/site-path.ts";
import { withRenewals } from "../certificates/renewals.ts";
import { recordCommonState } from "../drift/baseline.ts";
import { checkContent, putContent, readContent, scanContent } from "../files/content-files.ts";
import { withoutLostAcls } from "../files/keep-acls.ts";
import { checkPutting, putFiles } from "../files/put-files.ts";
import { readBytes } from "../files/read-entry.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { scanFiles } from "../files/scan-files.ts";
import type { SiteSource } from "../inventory/index.ts";
import { mergeContent } from "../plan/content-changes.ts";
import { type ContentLayout, joinLayouts } from "../plan/content-layout.ts";
import { lacksWhole } from "../plan/written-files.ts";
import { type Holdings, listAcls, listGaps } from "./backup-gaps.ts";
import { describeContent, NO_HINTS, readScope } from "./site-scope.ts";

const NOTHING: Holdings = { revision: null, content: [], large: [] };

interface Saved {
  readonly resource: string;
  readonly revision: Revision;
  readonly scope: FileScope;
  /** Its list of files and all contents, each as base64 of gzip. */
  readonly objects: readonly string[];
  /** Absent up to release 0.4.0, whose revisions have the content. */
  readonly content?: SavedContent;
}

interface SavedContent {
  readonly site: SiteSource;
  readonly layout: ContentLayout;
  readonly files: readonly FileEntry[];
  readonly data: readonly FileEntry[];
}

/**
 * The sites as JSON, and what it lacks of `sources`, which describe the servers as they are now. It
 * does not write to the store.
 */
export function saveRevisions(
  store: RevisionStore,
  closed: readonly string[],
  sources: Readonly<Record<string, SiteSource>>,
) {
  const holdings = new Map<string, Holdings>();
  const leftOut: string[] = [];
  const saved = store.listResources().flatMap((resource): readonly Saved[] => {
    const { inForce, revisions, scope, site } = store.readList(resource);
    const known = revisions.find(({ number }) => number === inForce);
    if (known === undefined || scope === undefined) return [];
    const objects = new Map<string, string>();
    const pack = (bytes: string | Buffer): string => {
      const digest = createHash("sha256").update(bytes).digest("hex");
      objects.set(digest, gzipSync(bytes).toString("base64"));
      return digest;
    };
    const files = withRenewals(store, scope, store.readFiles(known.files)).map((one) =>
      one.kind === "file" ? { ...one, content: pack(readBytes(store.placeOf(one)) ?? "") } : one,
    );
    const revision = {
      ...known,
      files: pack(JSON.stringify(files)),
      ...(known.content && { content: "" }),
    };
    holdings.set(resource, { ...NOTHING, revision: { files, scope } });
    if (site === undefined) return [{ resource, revision, scope, objects: [...objects.values()] }];
    const own = describeContent(site, { ...NO_HINTS, former: scope.content ?? [] });
    const layout = joinLayouts(own, own);
    const scan = scanContent(layout, { excluded: scope.excluded, closed });
    const large = layout.left.flatMap(({ path, why }) =>
      why === "too-large" || why === "unsafe" ? path : [],
    );
    leftOut.push(...large, ...scan.large, ...scan.unsafe);
    const content = {
      site,
      layout,
      files: readContent(layout, scan.files, pack),
      data: readContent(layout, scan.data, pack, scan.databases),
    };
    const packed = byPath(content.data);
    leftOut.push(...(scan.databases ?? []).filter((path) => !packed.has(path)));
    holdings.set(resource, {
      revision: { files, scope },
      content: [...content.files, ...content.data],
      large: scan.large,
    });
    return [{ resource, revision, scope, content, objects: [...objects.values()] }];
  });
  const found = Object.entries(sources).flatMap(([resource, source]) =>
    listGaps(source, holdings.get(resource) ?? NOTHING),
  );
  // The scans know of these also if the server refuses its configuration.
  const unread = leftOut.map((path): BackupGap => ({ path, why: "unread" }));
  const gaps = new Map([...unread, ...found].map((one) => [one.path, one]));
  const listed = [...holdings.values()].map(listAcls);
  const ofAcls = new Map(listed.flatMap((one) => one.gaps).map((one) => [one.path, one]));
  const acls = new Map(listed.flatMap((one) => one.acls).map((one) => [one.path, one]));
  return {
    text: JSON.stringify(saved),
    gaps: [...gaps.values(), ...ofAcls.values()],
    acls: [...acls.values()],
  };
}

/** Puts the files of saved sites in place, and says so in a line for each. */
export function restoreRevisions(
  store: RevisionStore,
  text: string,
  { stateFolder, closed }: { readonly stateFolder: string; readonly closed: readonly string[] },
): string {
  const saved: readonly Saved[] = JSON.parse(text);
  const lines = saved.map(({ resource, revision, scope, objects, content: recorded }) => {
    const content = recorded && {
      ...recorded,
      files: withoutLostAcls(recorded.files),
      data: withoutLostAcls(recorded.data),
    };
    for (const one of objects) store.addBytes(gunzipSync(Buffer.from(one, "base64")));
    store.settle();
    const { number } = revision;
    const keeping = { known: [], keptFolder: store.keptFolder(resource, number) };
    const files = withoutLostAcls(withRenewals(store, scope, store.readFiles(revision.files)));
    const singles = files.flatMap(({ path, isSingle }) => (isSingle ? path : []));
    checkPutting({ scope, files }, scanFiles(scope, singles).files);
    const restoring = content && planRestore(content, { excluded: scope.excluded, closed });
    const folders = content?.files ?? [];
    const copies = [
      restoring &&
        putContent(store, restoring.layout, restoring.changes, { ...keeping, folders }).isKept,
      putFiles(store, {
        ...keeping,
        scope: withPresentData(scope, files, content?.site),
        files,
        gone: [],
        isFirst: true,
      }),
    ];
    const others = store.readList(resource).revisions.filter((one) => one.number !== number);
    const revisions = [...others, revision].sort((a, b) => a.number - b.number);
    store.writeList(resource, {
      inForce: number,
      revisions,
      scope,
      ...(content && { site: content.site }),
    });
    // The other host may have gone on since, and these files are then no edits.
    recordCommonState(stateFolder, resource, [...files, ...folders], []);
    // A deployment that a lost agent left open must not be taken back over these files.
    store.writeOpen(null);
    const kept = copies.includes(true)
      ? `; those that it replaced are kept in ${keeping.keptFolder}`
      : "";
    return `The files of ${resource} are those of revision ${number}${kept}\n`;
  });
  return lines.join("");
}

/** The content becomes that of the backup. Of the uploads, the host gets those that it lacks. */
function planRestore(saved: SavedContent, limits: Parameters<typeof scanContent>[1]) {
  const { included, content: former } = saved.layout;
  const own = describeContent(saved.site, { ...NO_HINTS, included, former });
  const layout = { ...saved.layout, left: [...own.left, ...saved.layout.left] };
  const { files, data, unlisted, unsafe } = scanContent(layout, limits);
  const present = byPath(data);
  const seeds = saved.data.filter(({ path }) => lacksWhole(present, path));
  const isFree = ({ path }: FileEntry) =>
    ![...unlisted, ...unsafe].some((one) => isWithin(path, one));
  const wanted = byPath([...saved.files.filter(isFree), ...seeds]);
  const { changes } = mergeContent({
    ...{ source: wanted, target: byPath(files) },
    ...{
      common: new Map(),
      unlisted,
      links: [],
      served: { source: layout.tops.filter((top) => !unlisted.includes(top)), target: [] },
    },
    isOverwritten: (path) => wanted.has(path),
  });
  checkContent(layout, changes, limits.closed);
  return { layout, changes };
}

/** The saved scope has the data folders of another time, or of another host. */
function withPresentData(scope: FileScope, files: readonly FileEntry[], site?: SiteSource) {
  const { trees } = scope;
  const roots = scope.data ?? trees.slice(1).filter((one) => !one.startsWith("/etc/"));
  const source = { configs: [], paths: withRole("root", roots), excluded: [], ignored: [] };
  const { data = [] } = readScope({ ...source, included: trees });
  if (site === undefined) return { ...scope, data };
  const owners = files.flatMap(({ kind, owner }) => (kind === "folder" ? owner.split(":", 1) : []));
  const users = [...new Set(owners)].filter((name) => name !== "root");
  const { writer = { users, open: [], code: [] }, included } = site;
  const { data: own = [] } = readScope({ ...source, paths: [], included, writer });
  return { ...scope, data: site.writer === undefined ? data : [...data, ...own] };
}
