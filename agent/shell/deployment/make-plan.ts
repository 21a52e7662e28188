/** Looks at both hosts, and works out a deployment. It changes nothing but the store. */
import { randomUUID } from "node:crypto";
import { existsSync } from "node:fs";
import {
  byPath,
  type DeployedServer,
  type DeployStop,
  type DeployWish,
  type FileEntry,
  isExcluded,
  joinRevisions,
  judgeTrials,
  listChanges,
  listEdits,
  listUnseen,
  type PageWish,
  type Revision,
  type ShownPlan,
  withoutEdits,
} from "../../core/deployment/index.ts";
import { ask, fetchRevision, type Host, type Survey, serverOf } from "./deploy-host.ts";
import {
  chooseBackends,
  findDown,
  listUntried,
  planProbes,
  probe,
  probeFormer,
  runTrials,
} from "./probe-hosts.ts";
import { checkFiles } from "./put-files.ts";
import { isRestartDue, readText, showChange } from "./read-changes.ts";
import { Stopped } from "./stopped.ts";

/** Changes that are named, and those of them whose lines are shown. */
const NAMED_MAX = 200;
const SHOWN_MAX = 40;

/** A host before the deployment. `fallback`: the files that an undo leaves there. */
export type PlannedHost = Survey & { readonly node: string; readonly fallback: string };

/** All that both hosts need for the steps, also after a restart. */
export interface Plan {
  readonly resource: string;
  readonly wish: DeployWish;
  /** The pages of `--check` and of the service watch. */
  readonly wishes: readonly PageWish[];
  readonly revision: Revision;
  /** The list that both hosts get; it has `revision` as stopped. */
  readonly revisions: readonly Revision[];
  /** The files of the revision in force; "": there is none. */
  readonly inForce: string;
  readonly gone: readonly string[];
  /** The leader and the follower. */
  readonly hosts: readonly [PlannedHost, PlannedHost];
  readonly first: string;
  readonly needsRestart: boolean;
}

/** The plan, and its form for people; or the news that both hosts have these files already. */
export async function makePlan(host: Host, wish: DeployWish) {
  const { store, node, peer } = host;
  const cluster = await host.link.describe(wish.resource);
  const server = await serverOf(host, wish.resource);
  const { resource } = cluster.order;
  const known = await readRevisions(host, cluster, wish);
  const { current, restored } = known;
  // A revision may have files that were excluded later. They are neither removed nor written.
  const read = (digest = "") =>
    store.readFiles(digest).filter(({ path }) => !isExcluded(server.scope, path));
  const inForce = read(current?.files);
  const singles = [...inForce, ...read(restored?.files)].filter(isSingleFile);
  const wanted = restored === undefined ? [] : singles.map(({ path }) => path);
  const here = await ask(host, node, { kind: "survey", resource, names: wanted });
  if (restored === undefined && here.problem !== "") throw new Stopped("testFailed", here.problem);
  if (restored === undefined) checkWishes(wish, here);
  const names = [...here.names, ...singles.map(({ path }) => path)];
  const there = await ask(host, peer, { kind: "survey", resource, names });
  await fetchRevision(host, there.files);
  const files = restored?.files ?? here.files;
  const [own, other, next] = [read(here.files), read(there.files), read(files)];
  checkFiles(here.scope, next);
  const gone = restored ? [] : singles.map(({ path }) => path).filter((one) => !existsSync(one));
  const bases = [other, own, ...(current ? [inForce] : [])];
  const base = bases.find((one) => listChanges(one, next, gone).length > 0);
  const isKnown = known.lists.every((list) => list.inForce === current?.number);
  const outside = Object.keys(here.outside).filter(
    (one) => here.outside[one] !== there.outside[one],
  );
  if (base === undefined && isKnown && !wish.isForced) {
    return { kind: "same", revision: known.lists[0].inForce, outside } as const;
  }
  const changes = listChanges(base ?? next, next, gone);
  const [old, target] = [byPath(base ?? next), byPath(next)];
  const named = changes.find(({ path }) =>
    server.hostOnly?.test(readText(store, target.get(path))),
  );
  if (named !== undefined) throw new Stopped("namesHost", named.path);
  const first = chooseFirst(host, cluster, [here, there]);
  // Where both hosts were edited the same way, only the revision in force leads back.
  const both = base === inForce ? current?.files : undefined;
  const fallback = both ?? (await chooseFallback(host, { ...known, here, there, first }));
  const hosts = [
    { ...here, node, fallback },
    { ...there, node: peer, fallback: both ?? there.files },
  ] as const;
  const edited = hosts
    .filter((one) => one.files !== files && base !== inForce)
    .map((one) => ({ ...one, edits: listEdits(inForce, read(one.files)) }));
  const listed = listRevisions(node, { ...known, wish, files, changes, edited });
  const needsRestart = hosts.some((one) =>
    isRestartDue(store, server.startOnly, one.fallback, files),
  );
  const order = first === node ? hosts : hosts.toReversed();
  const replaced = (current ? edited : []).flatMap((one) => {
    const differing = new Set(listChanges(read(one.files), next).map(({ path }) => path));
    return one.edits.flatMap(({ path }) => (differing.has(path) ? [{ node: one.node, path }] : []));
  });
  const wishes = listWishes(wish, cluster);
  const isNew = restored === undefined && files !== current?.files;
  const { objections, unseen } = await lookAhead(host, { hosts, wishes, first, isNew });
  if (objections[0] && !wish.isForced) throw new Stopped(objections[0].code, "", objections[0]);
  const shown: ShownPlan = {
    resource,
    revision: listed.revision.number,
    restores: listed.revision.restores,
    nodes: order.map((one) => one.node),
    ...showChanges(host, changes, [old, target]),
    replaced: replaced.slice(0, NAMED_MAX),
    outside,
    needsRestart,
    isTried: order[0]?.pid !== 0,
    unseen,
  };
  const facts = { resource, wish, inForce: current?.files ?? "", gone, hosts, first, needsRestart };
  return { kind: "plan", plan: { ...facts, ...listed, wishes }, shown, objections } as const;
}

function checkWishes({ checks }: DeployWish, { served }: Survey): void {
  const ports = served.listeners.flatMap(({ port, speaks }) => (speaks === "tcp" ? [] : port));
  const unheard = checks.find(({ port }) => port !== null && !ports.includes(port));
  if (unheard !== undefined) throw new Stopped("badCheck", String(unheard.port));
}

function listWishes({ checks }: DeployWish, { paths }: DeployedServer): readonly PageWish[] {
  return [...checks, ...paths.map((path) => ({ port: null, site: null, path }))];
}

function showChanges(
  { store }: Host,
  all: Revision["changes"],
  sides: readonly [ReturnType<typeof byPath>, ReturnType<typeof byPath>],
) {
  const changes = all.slice(0, NAMED_MAX).map(({ path, how }, at) => {
    return { path, how, lines: at < SHOWN_MAX ? showChange(store, path, ...sides) : [] };
  });
  return { changes, changeCount: all.length };
}

/** Tries the new backends from both hosts, and finds the pages that no comparison will see. */
async function lookAhead(
  host: Host,
  given: Pick<Plan, "hosts" | "wishes" | "first"> & { readonly isNew: boolean },
) {
  const { hosts, wishes, first, isNew } = given;
  const [here, there] = hosts;
  const added = isNew ? chooseBackends([there], here, "new") : [];
  const { pages, spared, named, gapMs } = planProbes([there], here, wishes);
  const serving = hosts.find(({ node, pid }) => node !== first && pid !== 0)?.node ?? null;
  const [answers, ...down] = await Promise.all([
    probe(host, serving, { pages, times: 1, gapMs }),
    ...hosts.map((one) => findDown(host, one, added)),
  ]);
  const trials = pages.map((page, at) => ({
    page,
    before: answers[at] ?? [],
    after: answers[at] ?? [],
  }));
  const { unseen } = judgeTrials(trials, {
    node: first,
    named,
    hasDownBackend: false,
    isLast: true,
  });
  const logins = (here.needs?.closedPaths ?? []).filter(({ why }) => why === "login");
  const guarded = named.flatMap((page) =>
    logins.filter(({ path }) => page.path.startsWith(path)).map(({ why }) => ({ page, why })),
  );
  const refused = unseen.filter(({ why }) => why === "login");
  const objections: readonly DeployStop[] = down.flat();
  return {
    objections,
    unseen: [...listUnseen([...refused, ...guarded, ...spared]), ...listUntried(added)],
  };
}

/** The lists of both hosts, with the revision in force and the one that a rollback wants. */
async function readRevisions(host: Host, { order, peerIs }: DeployedServer, wish: DeployWish) {
  const { resource } = order;
  if (peerIs !== "member") {
    throw new Stopped(peerIs === "away" ? "peerAway" : "peerOlder", "", { node: host.peer });
  }
  const own = host.store.readList(resource);
  const other = await ask(host, host.peer, { kind: "list", resource });
  const all = joinRevisions([other, own]);
  const current = all.find(({ number }) => number === Math.max(own.inForce, other.inForce));
  // The files of a host that has replaced a dead one must not replace those of the other.
  if (wish.revision === null && own.inForce < other.inForce && !wish.isForced) {
    throw new Stopped("behind", String(other.inForce));
  }
  const restored = all.find(({ number }) => number === (wish.revision || current?.replaces));
  if (wish.revision !== null && restored === undefined) {
    throw new Stopped("noRevision", String(wish.revision || ""));
  }
  const found = { current, restored: wish.revision === null ? undefined : restored };
  for (const one of Object.values(found)) await fetchRevision(host, one?.files ?? "");
  return { ...found, lists: [other, own] as const };
}

type Known = Awaited<ReturnType<typeof readRevisions>>;

/** The host that clients need less: without a running server, or with fewer addresses. */
function chooseFirst(host: Host, { holders }: DeployedServer, [here, there]: readonly Survey[]) {
  const weigh = (node: string, survey?: Survey): number =>
    survey?.pid === 0 ? -1 : holders.filter((one) => one === node).length;
  return weigh(host.node, here) <= weigh(host.peer, there) ? host.node : host.peer;
}

/** The leader's files were edited in place, so its disk no longer has those that served. */
async function chooseFallback(
  host: Host,
  given: Known & { readonly here: Survey; readonly there: Survey; readonly first: string },
): Promise<string> {
  const { store, node, peer } = host;
  const { current, restored, lists, here, there, first } = given;
  if (restored !== undefined) return here.files;
  if (current !== undefined) {
    if (lists[0].inForce !== current.number) return current.files;
    const sides = { revision: store.readFiles(current.files), other: store.readFiles(there.files) };
    return store.write(withoutEdits(store.readFiles(here.files), sides));
  }
  // Before the first revision, the peer's files count only if they serve as well as this host.
  if (there.problem !== "") return here.files;
  if (first === node || there.pid === 0) return there.files;
  const probing = { ...planProbes([], here, []), times: 1 };
  const former = await probeFormer(host, node, { ...probing, hasTwin: true });
  const sides = { node, fresh: peer, twin: node, isTwinFresh: false };
  const findDownBackend = async () => false;
  const { worse } = await runTrials(host, former, probing, { ...sides, findDownBackend });
  return worse.length > 0 ? here.files : there.files;
}

/** The new revision, after one for the files of each host that no revision has. */
function listRevisions(
  node: string,
  given: Known &
    Pick<Revision, "files" | "changes"> &
    Pick<Plan, "wish"> & { edited: (PlannedHost & { edits: Revision["changes"] })[] },
): Pick<Plan, "revision" | "revisions"> {
  const { current, restored, lists, wish, files, changes, edited } = given;
  const all = joinRevisions(lists);
  const common = { id: randomUUID(), atWallMs: Date.now(), replaces: 0, restores: 0 };
  let number = all.at(-1)?.number ?? 0;
  const found = edited.flatMap(({ edits, ...one }): readonly Revision[] => {
    if (edits.length === 0 || all.some((each) => each.files === one.files)) return [];
    const listed = { changes: current ? edits.slice(0, NAMED_MAX) : [], changeCount: edits.length };
    const made = { state: "found", files: one.files, node: one.node, by: "" } as const;
    return [{ ...common, ...made, ...listed, number: ++number }];
  });
  const before = current ?? [...all, ...found].findLast(({ state }) => state === "found");
  const revision: Revision = {
    ...common,
    ...{ number: number + 1, state: "stopped", files, node, by: wish.by },
    ...{ replaces: before?.number ?? 0, restores: restored?.number ?? 0 },
    ...{ changes: changes.slice(0, NAMED_MAX), changeCount: changes.length },
  };
  return { revision, revisions: joinRevisions(lists, [...found, revision]) };
}

function isSingleFile({ isSingle, kind }: FileEntry): boolean {
  return isSingle === true && kind !== "folder";
}
