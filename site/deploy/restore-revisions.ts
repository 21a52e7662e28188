/**
 * Puts the sites of a backup in place. The configuration becomes that of the backup. Outside of it
 * the host only gets what it lacks, because its own files may be an application's newer data.
 */
import { gunzipSync } from "node:zlib";
import {
  byPath,
  type FileEntry,
  type FileScope,
  OPEN_DEPLOYMENT,
} from "../../agent/core/deployment/index.ts";
import { isWithin, listParents, nameFirst, parseJson, visibleLine } from "../../base/index.ts";
import {
  openDeployment,
  openSavedSites,
  requireOpened,
  requireWritable,
  type SavedSite,
  separateContent,
} from "../../migrations/index.ts";
import { withRole } from "../../resource-agents/server-process/site-path.ts";
import { diffConfigurations, toViewChanges } from "../access/changed-view.ts";
import { isAmong } from "../access/find-opened.ts";
import { readOwnHistory, refuseOpening } from "../access/refuse-opening.ts";
import { withRenewals } from "../certificates/renewals.ts";
import { type CommonState, readCommonState, recordCommonState } from "../drift/baseline.ts";
import { checkContent, locateContent, putContent, scanContent } from "../files/content-files.ts";
import { isDatabase } from "../files/databases.ts";
import { withoutLostAcls } from "../files/keep-acls.ts";
import { copyToKept, indexKept } from "../files/kept-files.ts";
import { checkPutting, putFiles } from "../files/put-files.ts";
import { lstatOf, placeOf } from "../files/real-paths.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { scanFiles } from "../files/scan-files.ts";
import { listStockFiles } from "../files/stock-files.ts";
import { openConfigurationTest, type SiteSource } from "../inventory/index.ts";
import { databaseOf, isGenerated } from "../plan/by-products.ts";
import { diffContent, mergeContent } from "../plan/content-changes.ts";
import { isSameEntry } from "../plan/three-way.ts";
import { lacksWhole } from "../plan/written-files.ts";
import type { SavedContent } from "./saved-revisions.ts";
import { describeContent, NO_HINTS, readScope } from "./site-scope.ts";

/** Files that are named in one line. */
const NAMED_MAX = 20;

/** The host that is restored. */
export interface RestoredHost {
  readonly stateFolder: string;
  /** The cluster's own folders. */
  readonly closed: readonly string[];
  /** The folder for copies of the files that are replaced or removed. */
  readonly keptFolder: string;
  /** The folder for the backup's versions of the files that stay. */
  readonly offeredFolder: string;
}

export interface Restored {
  /** What has become of each site. */
  readonly lines: readonly string[];
  /** The files outside the configuration that stay, although the backup has other versions. */
  readonly differing: readonly string[];
}

/** `text` is that of `saveRevisions`. */
export function restoreRevisions(store: RevisionStore, text: string, host: RestoredHost): Restored {
  const saved = requireOpened(openSavedSites("the backup's list of sites", parseJson(text)));
  requireRecordsWritable(store, saved, host);
  const sites = saved.map((one) => ({ ...one, ...restoreSite(store, one, host) }));
  const name = (head: string, paths: readonly string[]): readonly string[] =>
    paths.length === 0 ? [] : [visibleLine(`${head}: ${nameFirst(paths, NAMED_MAX)}`)];
  const lines = sites.flatMap(({ resource, revision: { number }, differing, added, extra }) => {
    const origin = number === 0 ? "the backup" : `revision ${number}`;
    return [
      differing.length + extra.length === 0
        ? `The files of ${resource} are those of ${origin}`
        : `The configuration of ${resource} is that of ${origin}`,
      ...name("These files were missing on this host, and are back", added),
      ...name("These files are not in the backup, and stay", extra),
    ];
  });
  return { lines, differing: sites.flatMap(({ differing }) => differing) };
}

/**
 * Throws if the restore would make closed files of this host public. `names` has the type of each
 * server's agent, by resource.
 */
export async function checkRestore(
  store: RevisionStore,
  text: string,
  host: RestoredHost & { readonly names: Readonly<Record<string, string>> },
): Promise<void> {
  const placeOfEntry = ({ content }: FileEntry): string => store.pathOf(content);
  const sites = requireOpened(openSavedSites("the backup's list of sites", parseJson(text)));
  requireRecordsWritable(store, sites, host);
  for (const saved of sites) {
    const { files, found, content, changes } = planSite(store, saved, host);
    await refuseOpening({
      name: host.names[saved.resource] ?? "",
      site: saved.content?.site ?? store.readList(saved.resource).site ?? content.site,
      changes: [
        ...diffConfigurations([found, files], [], placeOfEntry),
        ...toViewChanges(changes, placeOfEntry),
      ],
      history: readOwnHistory(host.stateFolder, saved.resource),
      wasServed: isAmong([...content.files, ...content.data]),
    });
  }
}

/** Throws before any file is written if one of the records has a newer format. */
function requireRecordsWritable(
  store: RevisionStore,
  sites: readonly SavedSite[],
  host: RestoredHost,
) {
  requireWritable(store.openNamed(OPEN_DEPLOYMENT, openDeployment));
  for (const { resource } of sites) {
    store.readList(resource);
    readCommonState(host.stateFolder, resource);
  }
}

/** What the restore of one site would write. It changes only the store. */
function planSite(store: RevisionStore, saved: SavedSite, { closed }: RestoredHost) {
  for (const one of saved.objects) store.addBytes(gunzipSync(Buffer.from(one, "base64")));
  store.settle();
  const all = store.readFiles(saved.revision.files);
  const {
    scope,
    files: stored,
    content: whole,
  } = separateContent(saved, all, { openConfigurationTest, placeOf });
  const content = {
    ...whole,
    files: withoutLostAcls(whole.files),
    data: withoutLostAcls(whole.data),
  };
  const files = withoutLostAcls(withRenewals(store, scope, stored));
  const singles = files.flatMap(({ path, isSingle }) => (isSingle ? path : []));
  const found = scanFiles(scope, singles).files;
  checkPutting({ scope, files }, found);
  return { scope, files, found, content, ...planContent(content, { scope, files, closed }) };
}

function restoreSite(store: RevisionStore, saved: SavedSite, host: RestoredHost) {
  const { resource, revision } = saved;
  const { stateFolder, keptFolder, offeredFolder } = host;
  const { scope, files, content, layout, changes, staying, extra } = planSite(store, saved, host);
  const hadSite = store.readList(resource).inForce !== 0;
  const locate = locateContent(layout);
  const offered = staying.map((one) => {
    const from = one.kind === "file" ? placeOf(store.pathOf(one.content)) : "";
    return copyToKept(offeredFolder, { ...one, path: locate(one.path) }, one.path, from);
  });
  indexKept(offeredFolder, offered);
  const keeping = { known: [], keptFolder };
  putContent(store, layout, changes, { ...keeping, folders: content.files, onLateEdit: "leave" });
  const present = withPresentData(scope, saved.content?.site);
  putFiles(store, { ...keeping, scope: present, files, gone: [], isFirst: true });
  const { number } = revision;
  const others = store.readList(resource).revisions.filter((one) => one.number !== number);
  store.writeList(resource, {
    inForce: number,
    revisions: [...others, ...(number === 0 ? [] : [revision])].sort((a, b) => a.number - b.number),
    scope: saved.scope,
    ...(saved.content && { site: saved.content.site }),
  });
  // The other host may have gone on since, and these files are then no edits. A file that it never
  // had gets no base, or that host would seem to have changed or removed it.
  const written = changes.flatMap(({ to }) => to ?? []);
  const unshared = new Set(content.unshared);
  const shared = written.filter(({ path }) => !unshared.has(path));
  const forgotten = [
    ...written.map(({ path }) => path),
    ...listOtherBases(readCommonState(stateFolder, resource), content),
  ];
  recordCommonState(stateFolder, resource, [...files, ...shared], forgotten);
  // A deployment that a lost agent left open must not be taken back over these files.
  store.writeOpen(null);
  const added = changes.flatMap(({ path, from, to }) =>
    from || to?.kind === "folder" ? [] : path,
  );
  return {
    differing: staying.map(({ path }) => path),
    ...(hadSite ? { added, extra } : { added: [], extra: [] }),
  };
}

/**
 * The content for which the host knows another common version than the backup's. The other host may
 * be restored too, and its older files must not look like edits of these.
 */
function listOtherBases({ common }: CommonState, { layout, files, data }: SavedContent) {
  const saved = byPath([...files, ...data]);
  return [...common].flatMap(([path, base]) => {
    const isContent = layout.tops.some((top) => isWithin(path, top));
    return isContent && !isSameEntry(base, saved.get(path)) ? path : [];
  });
}

/**
 * `staying`: the backup's versions of the files that the host keeps, except for known data.
 * `extra`: the host's files that the backup lacks.
 */
function planContent(
  saved: SavedContent,
  given: { scope: FileScope; files: readonly FileEntry[]; closed: readonly string[] },
) {
  const { included, content: former } = saved.layout;
  const own = describeContent(saved.site, { ...NO_HINTS, included, former });
  const layout = { ...saved.layout, left: [...own.left, ...saved.layout.left] };
  const scan = scanContent(layout, { excluded: given.scope.excluded, closed: given.closed });
  const configured = new Set(given.files.flatMap((one) => (one.kind === "folder" ? [] : one.path)));
  const isContent = ({ path }: FileEntry): boolean => !configured.has(path);
  const [present, data] = [byPath(scan.files.filter(isContent)), byPath(scan.data)];
  const onHost = { has: (path: string) => present.has(path) || data.has(path) };
  const unlisted = [...scan.unlisted, ...configured];
  const isFree = ({ path }: FileEntry): boolean =>
    ![...scan.unlisted, ...scan.unsafe].some((one) => isWithin(path, one));
  const isInData = (path: string): boolean => listParents(path).some((one) => data.has(one));
  const pages = saved.files.filter((one) => isContent(one) && isFree(one));
  const seeds = [...saved.files.filter(({ path }) => isInData(path)), ...saved.data];
  const wanted = byPath([
    // A journal is of use only with the database that it was saved with.
    ...pages.filter(({ path }) => present.has(path) || lacksWhole(onHost, path)),
    ...seeds.filter(({ path }) => lacksWhole(onHost, path)),
  ]);
  const differences = diffContent(present, wanted);
  const stock = new Set(listStockFiles(differences.flatMap(({ from }) => from ?? [])));
  const used = [...present.values()].filter(
    ({ path, kind }) => kind !== "folder" && !stock.has(path),
  );
  const filled = new Set(used.flatMap(({ path }) => listParents(path)));
  const isUnused = (path: string): boolean =>
    present.get(path)?.kind === "folder" && wanted.has(path) && !filled.has(path);
  const served = layout.tops.filter((top) => !scan.unlisted.includes(top));
  const { changes } = mergeContent({
    ...{ source: wanted, target: present, common: new Map(), unlisted },
    ...{ links: [], served: { source: served, target: [] } },
    isOverwritten: (path) => stock.has(path) || isUnused(path),
  });
  checkContent(layout, changes, given.closed);
  const made = new Set(changes.map(({ path }) => path));
  const locate = locateContent(layout);
  const isKnownData = (path: string): boolean =>
    isGenerated(path) || isDatabase(locate(databaseOf(path)), lstatOf(locate(databaseOf(path))));
  const staying = differences.flatMap(({ path, from, to }) => {
    if (from === null || to === null || to.kind === "folder" || made.has(path)) return [];
    return (from.kind === to.kind && from.content === to.content) || isKnownData(path) ? [] : to;
  });
  const extra = used.flatMap(({ path }) => (wanted.has(path) || isInData(path) ? [] : path));
  return { layout, changes, staying, extra };
}

/** The saved scope has the data folders of another time, or of another host. */
function withPresentData(scope: FileScope, site: SiteSource | undefined): FileScope {
  const source = { configs: [], included: scope.trees, excluded: [], ignored: [] };
  const paths = withRole("root", scope.data ?? []);
  const { data = [] } = readScope({
    ...source,
    paths,
    ...(site?.writer && { writer: site.writer }),
  });
  return { ...scope, data };
}
