/** Reads the configuration and the certificates of both hosts, and chooses those of a revision. */

import { existsSync } from "node:fs";
import {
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
import type { PairSurvey } from "../plan/plan-site.ts";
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
  const { store } = host;
  const server = await serverOf(host, request.resource);
  const scope = await server.readScope(layout);
  const { readAll, singlesOf } = openRevisionReader(store, scope);
  const singles = [...singlesOf(current), ...singlesOf(restored)];
  const [here, there] = await askBoth(host, request, known, { singles, layout });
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
  const deployed = withoutContent(current);
  const chosen = chooseFiles(store, known, {
    ...sides,
    common,
    deployed,
    restored: withoutContent(restored),
  });
  const wanted = byPath(chosen.files);
  const amongContent = deployed.flatMap(({ path, kind }) =>
    kind !== "folder" && isContent(scope, path) ? path : [],
  );
  const gone = [...new Set([...singles, ...amongContent])].filter(
    (one) => !wanted.has(one) && (restored ? isContent(scope, one) : !existsSync(one)),
  );
  const owned = await findOwned(host, [here, there], (one) =>
    listChanges(readAll(one.files), chosen.files, gone),
  );
  const texts = listTexts(await server.readSource());
  const [other, own] = known.lists.map(({ inForce }) => inForce === (current?.number ?? 0));
  const hosts = {
    here: describeHost(here, sides.here, own === true),
    there: describeHost(there, sides.there, other === true),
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
  const before = restored ? byPath(withoutContent(restored)) : wanted;
  const pair: PairSurvey = {
    ...{ ...hosts, texts },
    ...{ revisions: joinRevisions(known.lists), current, restored, gone, removed, isDeployed },
    ...{ deployed: renewed.files, wanted: chosen.files },
    renewed: new Set([...diffContent(before, wanted).map(({ path }) => path), ...chosen.outdated]),
    readText: (entry) =>
      entry.kind === "file" && store.has(entry.content)
        ? readText(store, entry, COMMENTED_BYTES_MAX)
        : "",
    published: [],
  };
  const { renewals } = chosen;
  // Both hosts have got the renewals, also if no comparison has seen that yet.
  const shared = applyChanges(common, diffContent(byPath(deployed), byPath(renewed.files)));
  const found = { pair, renewals, server, scope, here, there };
  return { ...found, read, owned, inForce, common: shared };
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

function describeHost(survey: NamedSurvey, files: readonly FileEntry[], isCurrent: boolean) {
  const { node, identity, problem, isRefused, unread } = survey;
  const isUnread = unread.paths.length > 0;
  return { node, files, identity, isCurrent, isBroken: problem !== "", isRefused, isUnread };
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
async function askBoth(
  host: Host,
  request: DeployRequest,
  { restored, lists }: Known,
  { singles, layout }: { singles: readonly string[]; layout: ContentLayout },
) {
  const { node, peer } = host;
  const asked = { kind: "survey", resource: request.resource, layout } as const;
  const early = ask(host, peer, { ...asked, names: singles }).catch(() => null);
  const withData = lists[0].inForce === 0;
  const own = await ask(host, node, { ...asked, names: restored ? singles : [], withData });
  if (restored === undefined && own.problem !== "") throw new Stopped("testFailed", own.problem);
  if (restored === undefined) checkRequests(request, own);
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
  return [
    { ...own, node },
    { ...other, node: peer },
  ] as const;
}

/**
 * This host's files or those of the restored revision, with the renewals of both hosts. `renewals`
 * are the certificates that stay.
 */
function chooseFiles(
  store: RevisionStore,
  { restored, lists: [other, own] }: Known,
  given: Record<"here" | "there" | "deployed" | "restored", readonly FileEntry[]> & {
    common: Files;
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
  const present = own.inForce === 0 ? there : merged.files;
  const { files, rivals } = restored
    ? keepRenewals(store, { wanted: given.restored, present, keeps: isRenewal })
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
