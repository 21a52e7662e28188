/** What one host answers, to itself and to the other one, and how it gets the other's objects. */

import * as fs from "node:fs";
import {
  type Deployment,
  type DeployRequest,
  type DeployStop,
  type FileChange,
  type FileEntry,
  type FileScope,
  isContent,
  isExcluded,
  type PageAnswer,
  type PageRequest,
  type ProbedPage,
  type Revision,
  type RevisionList,
  type StepAnswer,
  type StepNote,
  type Wanted,
} from "../../agent/core/deployment/index.ts";
import { isWithin } from "../../base/index.ts";
import { findPackages } from "../../linux/find-packages.ts";
import { areUnchanged } from "../../linux/host-checks/index.ts";
import { openPlan, withAbilities } from "../../migrations/index.ts";
import { countTransfer } from "../../proto/transfer-file.ts";
import type { BackendStates } from "../../resource-agents/backend-states.ts";
import type { ServedParts } from "../../resource-agents/contract.ts";
import { isCostlyToTest } from "../../resource-agents/server-process/passed-tests.ts";
import type {
  ProbeResult,
  ServerNeeds,
} from "../../resource-agents/server-process/server-files.ts";
import {
  LOADED_ROLES,
  pathsOf,
  type SitePath,
} from "../../resource-agents/server-process/site-path.ts";
import { diffConfigurations, toViewChanges } from "../access/changed-view.ts";
import { isAmong } from "../access/find-opened.ts";
import { refuseOpening } from "../access/refuse-opening.ts";
import { readCommonState, recordCommonState, toStored } from "../drift/baseline.ts";
import { openKnownDigests } from "../drift/known-digests.ts";
import { type HostHistory, readMarks } from "../drift/reverted-host.ts";
import {
  checkContent,
  readContent,
  readWritingTimes,
  scanContent,
  storeContent,
} from "../files/content-files.ts";
import { digestFile } from "../files/read-entry.ts";
import { inFolder, placeOf, withOpen } from "../files/real-paths.ts";
import { listContents, type RevisionStore } from "../files/revision-store.ts";
import { findFiles, listSeeds, scanFiles } from "../files/scan-files.ts";
import { listStockFiles } from "../files/stock-files.ts";
import { Stopped } from "../files/stopped.ts";
import { readUndated } from "../files/time-of-writing.ts";
import { listExcluded, openConfigurationTest, type SiteSource } from "../inventory/index.ts";
import type { ContentLayout, HostContent } from "../plan/content-layout.ts";
import type { ContentPlan } from "../plan/plan-content.ts";
import type { AgentLink } from "./agent-link.ts";
import { writePages } from "./differing-pages.ts";
import { listUsedPages } from "./ejecting-pages.ts";
import {
  type Backend,
  type HostPlaces,
  listIdentity,
  type openServer,
  probeBackends,
  probePages,
  resolveNames,
} from "./local-server.ts";
import { describeContent, isInRelease } from "./site-scope.ts";
import type { Staged, testStaged } from "./staged-test.ts";

/** Bytes and objects in one answer. */
const READ_BYTES_MAX = 256 * 1024;
const READ_OBJECTS_MAX = 200;

/** This host. */
export interface Host extends HostPlaces {
  readonly peer: string;
  readonly store: RevisionStore;
  readonly link: Pick<
    AgentLink<PeerCall>,
    "call" | "describe" | "request" | "tell" | "whileProbing"
  >;
  readonly openServer: typeof openServer;
  readonly testStaged: typeof testStaged;
}

/** The files and the server of a host before a deployment. */
export interface Survey {
  readonly scope: FileScope;
  /** The files that were looked for beside the trees. */
  readonly names: readonly string[];
  /** The digest of its list of files. */
  readonly files: string;
  /** Digests of the named files that lie outside of the scope. */
  readonly outside: Readonly<Record<string, string>>;
  /** The result of the server's test; "": it has passed. */
  readonly problem: string;
  /** True for a large site whose server runs the revision in force. Its reload will test it. */
  readonly isUntested?: boolean;
  readonly served: ServedParts;
  readonly pid: number;
  /** Null: the server refuses its files. */
  readonly needs: ServerNeeds | null;
  readonly wanted: readonly Wanted[];
  /** Those of the asked paths that are not there. */
  readonly absent: readonly string[];
  /** Its own names and addresses. */
  readonly identity: readonly string[];
  /** True: its files have an edit that a deployment has found bad. */
  readonly isRefused: boolean;
  /** The words of `deploy_include`. */
  readonly included: readonly string[];
  /** See `listUsedPages`. */
  readonly used: readonly string[];
  /** Files that were touched since the running server read them. */
  readonly unread: { readonly paths: readonly string[]; readonly needsRestart: boolean };
}

/** A server without its files. */
export type Outline = Pick<Survey, "served" | "pid" | "needs" | "identity" | "used">;

/** A host before the deployment. `fallback`: the files that an undo leaves there. */
export type PlannedHost = Survey & { readonly node: string; readonly fallback: string };

/** All that both hosts need for the steps, also after a restart. */
export interface Plan {
  readonly resource: string;
  /** The request. */
  readonly wish: DeployRequest;
  /** The pages of `--check` and of the service watch. */
  readonly wishes: readonly PageRequest[];
  readonly revision: Revision;
  /** The list that both hosts get; it has `revision` as stopped. */
  readonly revisions: readonly Revision[];
  /** The files of the revision in force; "": there is none. */
  readonly inForce: string;
  readonly gone: readonly string[];
  /** The first changes of the leader that are neither configuration, nor pages, nor known data. */
  readonly code?: readonly FileChange[];
  /** The leader and the follower. */
  readonly hosts: readonly [PlannedHost, PlannedHost];
  readonly first: string;
  readonly needsRestart: boolean;
  /** True: the server has data, so the host with the virtual IP keeps it during its restart. */
  readonly isInPlace?: boolean;
  /** True: only a reload brings a changed configuration, and the server may not read it then. */
  readonly isOnlyReloaded?: boolean;
  /** True: the leader's server runs the revision already, and is left alone. */
  readonly sparesLeader?: boolean;
  readonly content: {
    readonly layout: ContentLayout;
    /** For the list of revisions; absent: the plan has not read it. */
    readonly site?: SiteSource;
    /** The digest of its `ContentPlan` ("": none), and the nodes whose content it changes. */
    readonly plan: string;
    readonly nodes: readonly string[];
    /** True if the hosts may go on having other content. */
    readonly mayDiffer: boolean;
    /** True: a host reports the paths that it leaves, in the notes `skipped` and `packaged`. */
    readonly reportsSkipped: boolean;
  };
  /** Present if the server has a `probe_command`. `hadOutput`: before the change. */
  readonly probe?: { readonly hadOutput: boolean };
  /** The nodes that have passed their tests with the new files, if nobody was asked since. */
  readonly tested?: readonly string[];
  /** The sites whose pages are not compared, because only the content of others changes. */
  readonly untouched?: readonly string[];
  /**
   * Present if the folder of `--from` changes the leader's files. `added`: its paths outside of the
   * server's folders that the leader lacks, and that an undo removes again. `edited`: the paths at
   * which it overwrites an edit.
   */
  readonly handedIn?: { readonly added: readonly string[]; readonly edited?: readonly string[] };
}

/** The members of each request, and its answer. */
export interface Requests {
  readonly list: [{ readonly resource: string }, RevisionList & Pick<HostHistory, "marks">];
  /** The digest of its `StoredCommon`. */
  readonly common: [{ readonly resource: string }, string];
  /** For each of these files, its digest without its time of writing. */
  readonly undated: [
    { readonly files: readonly { readonly path: string; readonly content?: string }[] },
    readonly (string | null)[],
  ];
  /** The hints come from the host that was asked first. */
  readonly layout: [
    { readonly resource: string } & Readonly<
      Record<"roots" | "included" | "adopted", readonly string[]>
    >,
    HostContent & { readonly site: SiteSource },
  ];
  /** The digest of a `ContentScan`, and those of the paths that exist. */
  readonly content: [
    {
      readonly resource: string;
      readonly layout: ContentLayout;
      readonly paths: readonly string[];
      /** True: a new host is to get the data, so it is stored while it is listed. */
      readonly withData?: boolean;
    },
    { readonly scan: string; readonly existing: readonly string[] },
  ];
  /** When each of these versions was written, and those that a distribution has put there. */
  readonly origins: [
    {
      readonly layout: ContentLayout;
      readonly entries: readonly FileEntry[];
      readonly withStock: boolean;
    },
    { readonly writtenAtMs: readonly number[]; readonly stock: readonly string[] },
  ];
  /** Stores files of the content. The answer has the paths that have changed meanwhile. */
  readonly keep: [
    { readonly layout: ContentLayout; readonly entries: readonly FileEntry[] },
    readonly string[],
  ];
  readonly survey: [
    {
      readonly resource: string;
      readonly names: readonly string[];
      readonly paths?: readonly string[];
      /** True: the files are for a new host, which gets the data too. */
      readonly withData?: boolean;
      readonly layout: ContentLayout;
      /** True: only pages are compared, so the server's test is not needed. */
      readonly skipsTest?: boolean;
    },
    Survey,
  ];
  /** Records the common state of a `ContentPlan` that has no changes, by its digest. */
  readonly agree: [{ readonly resource: string; readonly plan: string }, null];
  /** Gives the revision `id` another record, after a folder with the same files was handed in. */
  readonly adopt: [Readonly<Record<"resource" | "id" | "brought", string>>, null];
  readonly stage: [Staged & { readonly resource: string }, string | null];
  /** Throws if the change would make closed files public. `content`: as `Plan` has its digest. */
  readonly checkAccess: [
    Omit<Staged, "layout"> &
      Readonly<Record<"resource" | "content", string>> & { readonly isFolder: boolean },
    null,
  ];
  readonly packages: [{ readonly paths: readonly string[] }, Record<string, string>];
  readonly served: [{ readonly resource: string }, ServedParts];
  readonly needs: [{ readonly resource: string }, ServerNeeds | null];
  /** The part of a survey that is needed to request pages. */
  readonly outline: [{ readonly resource: string }, Outline];
  /** Removes the record of differing pages, because the peer has a newer one. True: it had one. */
  readonly forgetPages: [{ readonly resource: string }, boolean];
  readonly pages: [
    {
      readonly pages: readonly ProbedPage[];
      readonly gapMs?: number;
      readonly masked?: readonly string[];
    },
    PageAnswer[],
  ];
  readonly checks: [{ readonly resource: string }, BackendStates["checks"]];
  /** Null: the server has no `probe_command`. */
  readonly probe: [{ readonly resource: string }, ProbeResult | null];
  readonly names: [{ readonly names: readonly string[] }, boolean[]];
  readonly members: [{ readonly members: readonly Backend[] }, string[]];
  /** Objects in order as base64, the first from a byte on. `isCut`: the last one goes on. */
  readonly read: [
    { readonly digests: readonly string[]; readonly from: number },
    { readonly parts: readonly string[]; readonly isCut: boolean },
  ];
}

type Request<Kind extends keyof Requests> = { readonly kind: Kind } & Requests[Kind][0];

/** All that one host asks or tells the other. */
export type PeerCall =
  | { [Kind in keyof Requests]: Request<Kind> }[keyof Requests]
  | { readonly kind: "certificates"; readonly call: object }
  | { readonly kind: "order"; readonly deployment: Deployment }
  | { readonly kind: "answer"; readonly answer: StepAnswer }
  | { readonly kind: "note"; readonly note: StepNote }
  | { readonly kind: "retrying"; readonly stop: DeployStop };

const ANSWERS: {
  readonly [Kind in keyof Requests]: (
    host: Host,
    request: Requests[Kind][0],
  ) => Promise<Requests[Kind][1]>;
} = {
  list: async ({ store, link, stateFolder }, asked) => {
    const { resource } = (await link.describe(asked.resource)).order;
    const marks = readMarks(stateFolder, resource);
    // Each command of the peer begins with this request.
    store.forget();
    return withAbilities({ ...store.readList(resource), marks });
  },
  common: async ({ store, stateFolder }, { resource }) =>
    store.write(toStored(readCommonState(stateFolder, resource))),
  undated: async (_host, { files }) =>
    files.map(({ path, content }) => readUndated(path, content) ?? null),
  layout: async (host, { resource, roots, included, adopted }) => {
    const own = await (await serverOf(host, resource)).readSource();
    const source = {
      ...own,
      contentRoots: [...new Set([...(own.contentRoots ?? []), ...adopted])],
    };
    const former = host.store.readList(resource).scope?.content ?? [];
    // Backups use this copy, and have to tell the configuration from the content by it.
    const isTelling = ({ path, role }: SitePath): boolean =>
      ["root", "variable-root", "state"].includes(role) ||
      ([...LOADED_ROLES, "data"].includes(role) && (!!own.writer || !isWithin(path, "/etc")));
    const paths = source.paths?.filter(isTelling);
    return {
      ...describeContent(source, { roots, included, former }),
      site: { ...source, paths: paths ?? null },
    };
  },
  content: async (host, { resource, layout, paths, withData }) => {
    const excluded = listExcluded(await (await serverOf(host, resource)).readSource());
    const found = scanContent(
      layout,
      { excluded, closed: host.closed },
      openKnownDigests(host.stateFolder, resource),
    );
    const pack = (bytes: Buffer): string => host.store.addBytes(bytes);
    const data = withData ? readContent(layout, found.data, pack, found.databases) : found.data;
    const scan = host.store.write({ ...found, data });
    return { scan, existing: paths.filter((path) => fs.existsSync(path)) };
  },
  origins: async (_host, { layout, entries, withStock }) => ({
    writtenAtMs: readWritingTimes(layout, entries),
    stock: withStock ? listStockFiles(entries) : [],
  }),
  keep: async ({ store, closed }, { layout, entries }) => {
    checkContent(
      layout,
      entries.map((to) => ({ path: to.path, from: null, to })),
      closed,
    );
    return storeContent(store, layout, entries);
  },
  survey,
  agree: async (host, { resource, plan }) => {
    await fetchObjects(host, [plan]);
    const { common, removed } = host.store.read<{ common: FileEntry[]; removed: string[] }>(plan);
    recordCommonState(host.stateFolder, resource, common, removed);
    return null;
  },
  adopt: async (host, { resource, id, brought }) => {
    await fetchObjects(host, [brought]);
    const list = host.store.readList(resource);
    const revisions = list.revisions.map((one) =>
      one.id === id && one.number === list.inForce ? { ...one, brought } : one,
    );
    host.store.writeList(resource, { ...list, revisions });
    return null;
  },
  stage: async (host, { resource, ...staged }) => {
    await fetchRevision(host, staged.to);
    const scope = await (await serverOf(host, resource)).readScope(staged.layout);
    return host.testStaged(await host.link.describe(resource), staged, { scope });
  },
  checkAccess,
  packages: async (_host, { paths }) => findPackages(paths),
  served: async (host, { resource }) => (await serverOf(host, resource)).readServed(),
  needs: async (host, { resource }) => (await serverOf(host, resource)).readNeeds(),
  outline: async (host, { resource }) => {
    const described = await host.link.describe(resource);
    const server = await host.openServer(described, host);
    const served = await server.readServed();
    const [pid, needs] = [await server.findPid(), await server.readNeeds()];
    const identity = listIdentity(host.node, described.addresses);
    return { served, pid, needs, identity, used: listUsedPages(served) };
  },
  forgetPages: async ({ store }, { resource }) => writePages(store, resource, null),
  pages: ({ link }, { pages, gapMs = 0, masked }) =>
    link.whileProbing(() => probePages(pages, gapMs, masked)),
  checks: async (host, { resource }) => (await serverOf(host, resource)).readChecks(),
  probe: async (host, { resource }) => (await serverOf(host, resource)).runProbe(),
  names: (_host, { names }) => resolveNames(names),
  members: (_host, { members }) => probeBackends(members),
  read: async ({ store, runFolder }, { digests, from }) => {
    const bytes = Buffer.allocUnsafe(READ_BYTES_MAX);
    const parts: string[] = [];
    let room = READ_BYTES_MAX;
    for (const digest of digests) {
      const at = parts.length === 0 ? from : 0;
      const read = (file: number): number => fs.readSync(file, bytes, 0, room, at);
      const size = withOpen(store.pathOf(digest), "r", read);
      parts.push(bytes.toString("base64", 0, size));
      room -= size;
      if (room === 0) break;
    }
    const isCut = room === 0;
    countTransfer(runFolder, { files: parts.length - Number(isCut), bytes: READ_BYTES_MAX - room });
    return { parts, isCut };
  },
};

/** Asks either host. */
export function ask<Kind extends keyof Requests>(
  host: Host,
  node: string,
  request: Request<Kind>,
): Promise<Requests[Kind][1]> {
  const kind: Kind = request.kind;
  return node === host.node ? ANSWERS[kind](host, request) : host.link.call(Object(request));
}

/** Asks both hosts at once. The answer of the node `first` comes first. */
export async function askTogether<Kind extends keyof Requests>(
  host: Host,
  first: string,
  request: Request<Kind>,
): Promise<readonly [Requests[Kind][1], Requests[Kind][1]]> {
  const [other, own] = await Promise.all([
    ask(host, host.peer, request),
    ask(host, host.node, request),
  ]);
  return first === host.node ? [own, other] : [other, own];
}

/** The server of a resource on this host, by this host's copy of its definition. */
export async function serverOf(host: Host, resource: string) {
  return host.openServer(await host.link.describe(resource), host);
}

/** The plan of a deployment, by its digest. */
export function readPlan(store: RevisionStore, digest: string): Plan {
  // Only the members by which files are written have a checked shape.
  return Object(store.open(digest, openPlan));
}

/** Lists the files of this host and stores them. Gives the digest of the list. */
export function storeFiles(
  host: Pick<Host, "store" | "stateFolder">,
  resource: string,
  { scope, names }: Pick<Survey, "scope" | "names">,
) {
  const digest = openKnownDigests(host.stateFolder, resource);
  const { files, outside } = scanFiles(scope, names, { isLimited: true, digest });
  for (const { kind, path, content } of files) {
    if (kind === "file") host.store.addFile(path, content);
  }
  return { files: host.store.write(files), outside };
}

/** Gets what this host lacks of a revision from the other one. */
export async function fetchRevision(host: Host, digest: string): Promise<void> {
  if (digest === "") return;
  await fetchObjects(host, [digest]);
  await fetchObjects(host, listContents(host.store.readFiles(digest)));
}

/** False if a fetch fails: the peer's process ends when idle, and drops what it has stored. */
export async function isStillStored(fetching: Promise<void>): Promise<boolean> {
  try {
    await fetching;
    return true;
  } catch (error) {
    if (error instanceof Stopped) return false;
    throw error;
  }
}

/** Gets the objects that this host lacks. */
export async function fetchObjects(host: Host, wanted: readonly string[]): Promise<void> {
  const { store, peer } = host;
  const missing = [...new Set(wanted)].filter((digest) => !store.has(digest));
  let [at, from, part] = [0, 0, ""];
  while (at < missing.length) {
    const digests = missing.slice(at, at + READ_OBJECTS_MAX);
    const { parts, isCut } = await ask(host, peer, { kind: "read", digests, from });
    const size = parts.reduce((sum, text) => sum + Buffer.byteLength(text, "base64"), 0);
    countTransfer(host.runFolder, { files: parts.length - Number(isCut), bytes: size });
    for (const [index, text] of parts.entries()) {
      const bytes = Buffer.from(text, "base64");
      part ||= store.newPart();
      fs.appendFileSync(part, bytes, { mode: 0o600 });
      from += bytes.length;
      if (isCut && index === parts.length - 1) break;
      store.adopt(part, digests[index] ?? "");
      [at, from, part] = [at + 1, 0, ""];
    }
  }
  store.settle();
}

async function checkAccess(host: Host, asked: Requests["checkAccess"][0]): Promise<null> {
  const { store } = host;
  const described = await host.link.describe(asked.resource);
  await fetchRevision(host, asked.to);
  await fetchObjects(host, [asked.content]);
  const { changes, common } = store.read<ContentPlan>(asked.content);
  const content = changes[host.node] ?? [];
  await fetchObjects(host, listContents(content.flatMap(({ to }) => to ?? [])));
  // This host's process may have ended since its survey, and dropped what it had stored.
  await fetchRevision(host, asked.from);
  const [present, list] = [store.readFiles(asked.from), store.readList(asked.resource)];
  const placeOf = (entry: FileEntry): string => store.pathOf(entry.content);
  const obtain = (digests: readonly string[]) => isStillStored(fetchObjects(host, digests));
  const history = { store, list, present, obtain };
  await refuseOpening({
    name: described.order.agent.type,
    site: list.site ?? (await (await host.openServer(described, host)).readSource()),
    changes: [
      ...diffConfigurations([present, store.readFiles(asked.to)], asked.gone, placeOf),
      ...toViewChanges(content, placeOf),
    ],
    history,
    // A joining host has no records. The files that the other one has too are the site's.
    ...(list.inForce === 0 ? { wasServed: isAmong(common) } : { isEdit: asked.isFolder }),
  });
  return null;
}

async function survey(host: Host, asked: Requests["survey"][0]): Promise<Survey> {
  const server = await serverOf(host, asked.resource);
  const { layout } = asked;
  const [scope, source] = [await server.readScope(layout), await server.readSource()];
  // What is too large is refused before the server has to read it.
  const { found } = findFiles(scope, [], true);
  const { addresses } = await host.link.describe(asked.resource);
  const readFiles = () => readSurvey(host, asked, { server, scope, source, found, addresses });
  if (asked.skipsTest) return { ...(await readFiles()), problem: "" };
  const loaded = pathsOf(source.paths ?? [], ...LOADED_ROLES);
  const mayBeSpared =
    isCostlyToTest(loaded) && (await server.findUnread(loaded)).paths.length === 0;
  if (!mayBeSpared) {
    const [problem, read] = await server.testDuring(readFiles);
    return { ...read, problem };
  }
  const read = await readFiles();
  const { inForce, revisions } = host.store.readList(asked.resource);
  const isInForce = revisions.some((one) => one.number === inForce && one.files === read.files);
  return isInForce && read.pid !== 0
    ? { ...read, problem: "", isUntested: true }
    : { ...read, problem: await server.test() };
}

/** A survey without the server's test. */
export async function readSurvey(
  host: HostPlaces & Pick<Host, "store">,
  asked: Requests["survey"][0],
  known: Partial<Pick<ReturnType<typeof findFiles>, "found">> & {
    readonly addresses: readonly string[];
    readonly server: Awaited<ReturnType<typeof serverOf>>;
    readonly scope: FileScope;
    readonly source: SiteSource;
  },
): Promise<Omit<Survey, "problem">> {
  const { server, scope, source, found = findFiles(scope, [], true).found } = known;
  const { layout } = asked;
  const needs = await server.readNeeds();
  const isOfRelease = (path: string): boolean =>
    isInRelease(layout, path) && isContent(scope, path);
  const needed = (needs?.files ?? []).filter(
    ({ kind, path }) => !isOfRelease(path) && (kind !== "content" || !isContent(scope, path)),
  );
  const own = pathsOf(source.paths ?? [], ...LOADED_ROLES);
  const isConfiguration = openConfigurationTest(source);
  const read = [
    ...asked.names,
    ...own.filter((path) => isConfiguration(path) || !isContent(scope, path)),
    ...(asked.withData ? listSeeds(scope) : []),
    ...needed.flatMap((one) => (one.kind === "data" ? one.path : [])),
  ];
  const names = [...new Set(read)]
    .filter((name) => !found.get(name)?.isFile() && !isOfRelease(name))
    .sort();
  const { files, outside } = storeFiles(host, asked.resource, { scope, names });
  const digests = [...outside.values()]
    .filter((path) => fs.statSync(path).isFile() && !isExcluded(scope, path))
    .filter((path) => !host.closed.some((folder) => isWithin(path, folder)))
    .map((path) => [path, inFolder(placeOf(path), digestFile)]);
  const certificates = pathsOf(source.paths ?? [], "certificate", "key")
    .filter((path) => fs.existsSync(path) && !isExcluded(scope, path) && !isOfRelease(path))
    .map((path) => ({ path, kind: "data" }) as const);
  const required = [...needed, ...certificates];
  const exits = findFiles(
    scope,
    required.map(({ path }) => path),
    false,
  ).outside;
  const wanted = required.flatMap(({ path: name, kind }): readonly Wanted[] => {
    const [path, isHere] = [exits.get(name) ?? name, fs.existsSync(name)];
    const isLeft = isExcluded(scope, path) || isExcluded(scope, name);
    return isHere && !exits.has(name) ? [] : [{ path, name, kind, isExcluded: isLeft, isHere }];
  });
  const served = await server.readServed();
  const { refused } = host.store.readDrafts(asked.resource);
  return {
    ...{ scope, names, files, outside: Object.fromEntries(digests), needs, wanted },
    served,
    used: listUsedPages(served),
    pid: await server.findPid(),
    absent: (asked.paths ?? []).filter((path) => !fs.existsSync(path)),
    identity: listIdentity(host.node, known.addresses),
    included: source.included,
    isRefused: refused !== null && areUnchanged(new Map(Object.entries(refused.stamps))),
    unread: await server.findUnread(own),
  };
}
