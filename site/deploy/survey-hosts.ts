/** Reads the configuration and the certificates of both hosts, and chooses those of a revision. */

import { existsSync } from "node:fs";
import {
  type BroughtFiles,
  byPath,
  type DeployRequest,
  type FileChange,
  type FileEntry,
  type FileScope,
  isContent,
  isData,
  isExcluded,
  joinRevisions,
  listChanges,
  type Revision,
  type RevisionList,
} from "../../agent/core/deployment/index.ts";
import { isSingleOf, selectConfiguration } from "../../migrations/index.ts";
import {
  isRenewal,
  keepRenewals,
  listWay,
  type Rivalry,
  targetOf,
} from "../certificates/renewals.ts";
import { fromStored, readCommonState } from "../drift/baseline.ts";
import { type HostHistory, isReverted, readPeerMark } from "../drift/reverted-host.ts";
import type { Files } from "../files/read-changes.ts";
import { readText } from "../files/read-changes.ts";
import { openResolver } from "../files/real-paths.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { Stopped } from "../files/stopped.ts";
import type { SiteSource } from "../inventory/index.ts";
import { TEXT_ROLES } from "../inventory/inventory-item.ts";
import { applyChanges, diffContent } from "../plan/content-changes.ts";
import type { ContentLayout } from "../plan/content-layout.ts";
import { fillGaps, pickWithFolders } from "../plan/hand-in.ts";
import type { PairSurvey, SurveyedHost } from "../plan/plan-site.ts";
import { COMMENTED_BYTES_MAX } from "../plan/same-meaning.ts";
import { isSameEntry } from "../plan/three-way.ts";
import {
  ask,
  fetchObjects,
  fetchRevision,
  type Host,
  isStillStored,
  type Survey,
  serverOf,
} from "./deploy-host.ts";
import { completeBase, listLineage, readHistories } from "./folder-history.ts";
import {
  applyFolder,
  completeRestored,
  type Folder,
  listNamed,
  openFolder,
  readBrought,
  stageFolder,
} from "./from-folder.ts";
import { surveyStaged } from "./staged-survey.ts";
import { asAbsent } from "./without-peer.ts";

/** The revision in force, the one that a rollback wants, and the lists of both hosts. */
export interface Known {
  readonly current: Revision | undefined;
  readonly restored: Revision | undefined;
  readonly lists: readonly [other: RevisionList & Pick<HostHistory, "marks">, own: RevisionList];
}

export type Surveyed = Awaited<ReturnType<typeof surveyHosts>>;

/** The configuration of both hosts. `read` gives those that it may touch. */
export async function surveyHosts(
  host: Host,
  request: DeployRequest,
  known: Known,
  layout: ContentLayout,
) {
  const { current, restored } = known;
  const [{ store }, revisions] = [host, joinRevisions(known.lists)];
  const server = await serverOf(host, request.resource);
  const scope = await server.readScope(layout);
  const { readAll, singlesOf } = openRevisionReader(store, scope);
  const singles = [...singlesOf(current), ...singlesOf(restored)];
  const brought = await readBrought(host, current);
  const folder = await findFolder(host, request, known, { scope, layout, brought });
  const named = listNamed(scope, { brought, folder, restored: readAll(restored?.files) });
  const both = await askBoth(host, request, known, { singles, named, layout, folder });
  const { here, there, staged, begun } = both;
  const sides = { here: readAll(here.files), there: readAll(there.files) };
  const present = byPath([...sides.there, ...sides.here]);
  const isRead = (path: string): boolean => present.has(path);
  const withoutContent = (one: Revision | undefined): readonly FileEntry[] =>
    one ? selectConfiguration(one, store.readFiles(one.files), { scope, isRead }) : [];
  const { common, removed } = readShared(
    host,
    request.resource,
    readAll(current?.files).filter(({ path }) => isContent(scope, path)),
    await fetchRevertedRecord(host, request.resource, known),
  );
  const recorded = byPath(withoutContent(current));
  const [other, own] = known.lists.map(({ inForce }) => inForce === (current?.number ?? 0));
  // Files outside of the server's folders become part of the revisions when they are handed in.
  const untracked = pickWithFolders(other ? sides.there : sides.here, named);
  const withUntracked = (one: Revision) => fillGaps(withoutContent(one), untracked);
  const deployed = current ? withUntracked(current) : [];
  const chosen = await chooseWanted(host, known, {
    ...{ ...sides, own: here, scope, common, deployed, singles, named, folder, brought },
    restored: withoutContent(restored),
  });
  const { gone, renewals } = chosen;
  const owned = await findOwned(host, [here, there], (one) =>
    listChanges(readAll(one.files), chosen.files, gone),
  );
  const source = staged?.source ?? (await server.readSource());
  const bases = listBases(known);
  for (const one of bases) await fetchRevision(host, one?.files ?? "");
  const handed = { revisions, files: pickWithFolders(sides.there, named), present: deployed };
  const ofOther = bases[0] && completeBase(store, bases[0], withoutContent(bases[0]), handed);
  const ofOwn = bases[1] && withUntracked(bases[1]);
  const hosts = {
    here: describeHost(here, sides.here, own === true, ofOwn),
    there: describeHost(there, sides.there, other === true, ofOther),
  };
  const staying = new Set(owned.map(({ path }) => path));
  // A data folder itself is created where it is missing.
  const isLeft = (path: string): boolean =>
    isData(there.scope, path) || (isData(here.scope, path) && !here.scope.data?.includes(path));
  const isDeployed = (path: string): boolean =>
    !isExcluded(scope, path) && !staying.has(path) && !isLeft(path);
  const read = (digest = "") => store.readFiles(digest).filter(({ path }) => isDeployed(path));
  // A renewal reaches the hosts without a revision, and is no edit.
  const renewed = keepRenewals(store, { wanted: deployed, present: sides.there, keeps: isRenewal });
  const inForce = current === undefined ? "" : store.write(renewed.files);
  const compared = { hosts: [sides.here, sides.there], wanted: chosen.files };
  const pair: PairSurvey = {
    ...{ ...hosts, texts: listTexts(source), isHandedIn: staged !== null },
    untracked: named.filter((path) => current !== undefined && !recorded.has(path)),
    ...(folder && { histories: readHistories(store, folder, { scope, recorded, ...compared }) }),
    ...{ revisions, current, restored, gone, removed, isDeployed },
    ...{ deployed: renewed.files, wanted: chosen.files, renewed: chosen.settled },
    readText: (entry) =>
      entry.kind === "file" && store.has(entry.content)
        ? readText(store, entry, COMMENTED_BYTES_MAX)
        : "",
    published: [],
  };
  // Both hosts have got the renewals, also if no comparison has seen that yet.
  const shared = applyChanges(common, diffContent(byPath(deployed), byPath(renewed.files)));
  const found = { pair, renewals, server, source, scope, here, there, folder, brought, begun };
  return { ...found, read, owned, inForce, common: shared };
}

/** The folder of `--from`; null without that option. */
async function findFolder(
  host: Host,
  request: DeployRequest,
  { lists, current }: Known,
  site: {
    readonly scope: FileScope;
    readonly layout: ContentLayout;
    readonly brought: BroughtFiles;
  },
): Promise<Folder | null> {
  if (request.from === undefined) return null;
  const lineage = listLineage(joinRevisions(lists), current);
  const source = await (await serverOf(host, request.resource)).readSource();
  return openFolder(host, request, { ...site, lineage, source });
}

/**
 * The files of the new revision, and the single files that it removes. `settled` are the paths that
 * the choice of certificates has decided.
 */
async function chooseWanted(
  host: Host,
  known: Known,
  given: Omit<Asking, "layout"> &
    Record<"here" | "there" | "deployed" | "restored", readonly FileEntry[]> & {
      readonly own: Survey;
      readonly scope: FileScope;
      readonly common: Files;
      readonly brought: BroughtFiles;
    },
) {
  const { restored } = known;
  const { scope, folder, brought } = given;
  const later = joinRevisions(known.lists).filter(({ number }) => number > (restored?.number ?? 0));
  const back =
    restored &&
    (await completeRestored(host, given.restored, {
      ...{ restored, later, brought, scope },
      present: given.here,
    }));
  const asked = folder ? applyFolder(host, folder, given.own) : back?.files;
  const { files, renewals, outdated } = chooseFiles(host.store, known, { ...given, asked });
  const wanted = byPath(files);
  const amongContent = given.deployed.flatMap(({ path, kind }) =>
    kind !== "folder" && isContent(scope, path) ? path : [],
  );
  const lacking = [...given.singles, ...amongContent, ...(restored ? [] : given.named)].filter(
    (one) => (restored ? isContent(scope, one) : !existsSync(one)),
  );
  const gone = [...new Set([...lacking, ...(back?.gone ?? []), ...(folder?.pruned ?? [])])];
  const kept = diffContent(asked ? byPath(asked) : wanted, wanted).map(({ path }) => path);
  const settled = new Set([...kept, ...outdated]);
  return { files, renewals, settled, gone: gone.filter((one) => !wanted.has(one)) };
}

/**
 * The revisions against which the edits of the peer and of this host count: for a host that is
 * behind, as after a restore, and for both after a deployment with `--alone`. If each host has made
 * one, all that the peer has done since is an edit.
 */
function listBases({ lists, current }: Known): readonly (Revision | undefined)[] {
  const [theirs, ours] = lists.map(({ inForce, revisions }) =>
    revisions.find(({ number }) => number === inForce),
  );
  if (!theirs?.isAlone && !ours?.isAlone)
    return [theirs, ours].map((one) => (one?.number === current?.number ? undefined : one));
  const isSplit = theirs?.isAlone && ours?.isAlone && theirs.id !== ours.id;
  const isShared = ({ state, isAlone }: Revision): boolean => state === "deployed" && !isAlone;
  return [isSplit ? lists[0].revisions.findLast(isShared) : theirs, ours];
}

function openRevisionReader(store: RevisionStore, scope: FileScope) {
  // A revision may have files that were excluded later. They are neither removed nor written.
  const readAll = (digest = "") =>
    store.readFiles(digest).filter(({ path }) => !isExcluded(scope, path));
  const singlesOf = (revision: Revision | undefined) =>
    readAll(revision?.files).flatMap((one) =>
      revision && one.kind !== "folder" && isSingleOf(scope, revision, one) ? one.path : [],
    );
  return { readAll, singlesOf };
}

type NamedSurvey = Survey & { readonly node: string };

function describeHost(
  survey: NamedSurvey,
  files: readonly FileEntry[],
  isCurrent: boolean,
  base: readonly FileEntry[] | undefined,
): SurveyedHost {
  const { node, identity, problem, isRefused, unread } = survey;
  const isUnread = unread.paths.length > 0;
  const state = { isCurrent, isBroken: problem !== "", isRefused, isUnread };
  return { node, files, identity, ...state, ...(base && { base }) };
}

/** The files that the server reads as text, by their names and their real paths. */
function listTexts({ paths }: SiteSource): ReadonlySet<string> {
  const names = (paths ?? []).flatMap(({ path, role }) => (TEXT_ROLES.includes(role) ? path : []));
  return new Set([...names, ...names.map(openResolver()).map(({ real }) => real)]);
}

/** The files that would be removed from a host, and that a package owns there. */
async function findOwned(
  host: Host,
  hosts: readonly NamedSurvey[],
  changesOf: (one: NamedSurvey) => readonly FileChange[],
) {
  const find = async (one: NamedSurvey) => {
    const paths = changesOf(one).flatMap(({ path, how }) => (how === "removed" ? path : []));
    const packages = paths.length > 0 ? await ask(host, one.node, { kind: "packages", paths }) : {};
    return Object.entries(packages).map(([path, by]) => ({ node: one.node, path, by }));
  };
  return (await Promise.all(hosts.map(find))).flat();
}

/** The last common state, over the entries of a revision that stand in where none is recorded. */
export function readShared(
  { stateFolder }: Host,
  resource: string,
  older: readonly FileEntry[] = [],
  { common, removed } = readCommonState(stateFolder, resource),
) {
  const recorded = [...common].map(([path, state]) => ({ ...state, path }));
  return { common: byPath([...older, ...recorded]), removed };
}

/** The record of a peer that has gone back in time. It has the last state that both hosts share. */
async function fetchRevertedRecord(host: Host, resource: string, { lists: [other, own] }: Known) {
  const { marks, inForce } = other;
  const seen = { mark: readPeerMark(host.stateFolder, resource), inForce: own.inForce };
  if (!isReverted({ marks, inForce }, seen)) return undefined;
  const digest = await ask(host, host.peer, { kind: "common", resource });
  await fetchObjects(host, [digest]);
  return fromStored(host.store.read(digest));
}

/** Both hosts work at once. The peer is asked again if that fails or has missed files. */
async function askBoth(host: Host, request: DeployRequest, known: Known, given: Asking) {
  const { node, peer } = host;
  const { singles, named, layout } = given;
  const asked = { kind: "survey", resource: request.resource, layout } as const;
  const early = request.isAlone
    ? Promise.resolve(null)
    : ask(host, peer, { ...asked, names: [...singles, ...named] }).catch(() => null);
  const { live, staged, begun } = await askOwn(host, request, known, { ...given, early });
  const own = { ...live, ...staged?.reading };
  if (known.restored === undefined) checkRequests(request, own);
  const here = { ...own, node };
  if (request.isAlone) {
    const former = await readFormer(host, request, known, { live, layout });
    return { here, there: { ...asAbsent({ ...live, ...former }), node: peer }, staged, begun };
  }
  const names = [
    ...own.names.filter((name) => !isData(own.scope, name)),
    ...singles,
    ...Object.keys(own.outside),
  ];
  const paths = own.wanted.map(({ path }) => path);
  const first = await early;
  const isOfUse =
    first !== null &&
    hasCovered(first, { names, paths }) &&
    (await isStillStored(fetchRevision(host, first.files)));
  const other = isOfUse ? first : await ask(host, peer, { ...asked, names, paths });
  await fetchRevision(host, other.files);
  return { here, there: { ...other, node: peer }, staged, begun };
}

/** What the surveys look for: the single files of revisions, and those that were handed in. */
interface Asking {
  readonly singles: readonly string[];
  readonly named: readonly string[];
  readonly layout: ContentLayout;
  readonly folder: Folder | null;
}

/** This host as it is, and with the folder. Throws if the files to deploy fail its test. */
async function askOwn(
  host: Host,
  { resource }: DeployRequest,
  { current, restored, lists }: Known,
  { singles, named, layout, folder, early }: Asking & { readonly early: Promise<Survey | null> },
) {
  const withData = lists[0].inForce === 0;
  const survey = (names: readonly string[], skipsTest: boolean) =>
    ask(host, host.node, { kind: "survey", resource, layout, withData, names, skipsTest });
  const own = await survey([...(restored ? singles : []), ...named], folder !== null);
  if (restored === undefined && own.problem !== "") throw new Stopped("testFailed", own.problem);
  if (folder === null) return { live: own, staged: null, begun: [] };
  const { staged, begun } = await stageFolder(host, folder, {
    resource,
    layout,
    own,
    other: early,
  });
  if (staged === null) {
    const problem =
      own.files === current?.files ? "" : await (await serverOf(host, resource)).test();
    if (problem !== "") throw new Stopped("testFailed", problem);
    return { live: own, staged, begun };
  }
  // The new configuration may refer to files that this host has, and has not read so far.
  const seen = new Set([...named, ...host.store.readFiles(own.files).map(({ path }) => path)]);
  const more = staged.singles.filter((path) => !seen.has(path));
  return { live: more.length > 0 ? await survey([...named, ...more], true) : own, staged, begun };
}

/** The configuration that has served. Without a peer, only the revision in force tells it. */
async function readFormer(
  host: Host,
  { resource }: DeployRequest,
  { current }: Known,
  { live, layout }: { readonly live: Survey; readonly layout: ContentLayout },
) {
  if (current === undefined || current.files === live.files) return {};
  const staged = { from: live.files, to: current.files, gone: [], layout };
  const former = await surveyStaged(host, resource, staged, live.scope);
  if (former?.problem !== "") return {};
  const { served, needs, used } = former.reading;
  return { served, needs, used };
}

/**
 * This host's files, or the `asked` ones of a rollback or a folder, with the renewals of both
 * hosts. `renewals` are the certificates that stay.
 */
function chooseFiles(
  store: RevisionStore,
  { restored, lists: [other, own] }: Known,
  given: Record<"here" | "there" | "deployed", readonly FileEntry[]> & {
    common: Files;
    asked: readonly FileEntry[] | undefined;
  },
) {
  const { here, there } = given;
  const [deployed, ours, theirs] = [byPath(given.deployed), byPath(here), byPath(there)];
  const common = new Map([...deployed, ...given.common]);
  const isAs = (base: Files, path: string, { content }: FileEntry) =>
    targetOf(base, path)?.content === content;
  const isTheirs = ({ path, wanted, choose }: Rivalry): boolean => {
    const present = targetOf(common, path);
    // A host that was restored from a backup is behind, and has not chosen an older certificate.
    const before = { present, wanted: isAs(deployed, path, wanted) ? wanted : present };
    const { order, isPutBack } = choose(before);
    return order > 0 && !isPutBack;
  };
  const merged = keepRenewals(store, {
    wanted: here,
    // A host that has never had the site may have a newer certificate that its package has made.
    present: other.inForce === 0 && own.inForce !== 0 ? [] : there,
    keeps: (rivalry) =>
      rivalry.isSuccessor && isTheirs(rivalry) && (other.inForce !== 0 || !rivalry.isSelfSigned),
    keepsState: (path) =>
      !isSameEntry(theirs.get(path), common.get(path)) &&
      (!ours.has(path) || isSameEntry(ours.get(path), common.get(path))),
  });
  const present = restored && own.inForce === 0 ? there : merged.files;
  const { files, rivals } = given.asked
    ? keepRenewals(store, { wanted: given.asked, present, keeps: isRenewal })
    : merged;
  const beaten = merged.rivals.filter(
    ({ rivalry }) => !isTheirs(rivalry) && !isAs(common, rivalry.path, rivalry.wanted),
  );
  return {
    files,
    renewals: rivals.flatMap(({ rivalry, isKept }) => (isKept ? rivalry.path : [])),
    /** The peer's files of certificates that this host has replaced with later ones. */
    outdated: beaten
      .flatMap(({ paths }) => paths.flatMap((one) => listWay(theirs, one)))
      .map(({ path }) => path),
  };
}

/** True if a survey has looked for all these names, and has found all these paths. */
export function hasCovered(
  survey: Survey,
  asked: Record<"names" | "paths", readonly string[]>,
): boolean {
  const names = new Set(survey.names);
  const present = new Set(survey.wanted.flatMap(({ path, isHere }) => (isHere ? path : [])));
  return asked.names.every((one) => names.has(one)) && asked.paths.every((one) => present.has(one));
}

function checkRequests({ checks }: DeployRequest, { served }: Survey): void {
  const ports = served.listeners.flatMap(({ port, speaks }) => (speaks === "tcp" ? [] : port));
  const unheard = checks.find(({ port }) => port !== null && !ports.includes(port));
  if (unheard !== undefined) throw new Stopped("badCheck", String(unheard.port));
}
