/** Looks at both hosts, and works out a deployment. It changes nothing but the store. */

import { randomUUID } from "node:crypto";
import {
  byPath,
  type DeployedServer,
  type DeployRequest,
  type DeployStop,
  findStepBack,
  findWithdrawal,
  isContent,
  joinRevisions,
  listChanges,
  listEdits,
  type PageRequest,
  type Revision,
  type ShownPlan,
  withoutEdits,
} from "../../agent/core/deployment/index.ts";
import { coversPath } from "../../base/index.ts";
import type { ServerFiles } from "../../resource-agents/server-process/server-files.ts";
import { isRenewal, keepRenewals } from "../certificates/renewals.ts";
import { type Files, isRestartDue, readText, showChange } from "../files/read-changes.ts";
import { openClosedTest, realOf } from "../files/real-paths.ts";
import { Stopped } from "../files/stopped.ts";
import { toFileChange } from "../plan/content-changes.ts";
import { listLostEdits } from "../plan/other-edits.ts";
import { isSameEntry } from "../plan/three-way.ts";
import {
  ask,
  fetchRevision,
  type Host,
  type Plan,
  type PlannedHost,
  type Survey,
} from "./deploy-host.ts";
import { canEject } from "./ejecting-pages.ts";
import { listDrafts, noteRefused } from "./host-steps.ts";
import { chooseBackends, planProbes, probeFormer, runTrials } from "./leader-steps.ts";
import { listObjections, nameWays, tryAhead } from "./look-ahead.ts";
import {
  type AgreedLayout,
  agreeOnLayout,
  listUndone,
  NO_CONTENT,
  planContent,
} from "./plan-content.ts";
import { type Known, type Surveyed, surveyHosts } from "./survey-hosts.ts";

/** Changes that are named, and those of them whose lines are shown. */
const NAMED_MAX = 200;
const SHOWN_MAX = 40;

/** The plan, and its form for people; or the news that both hosts have these files already. */
export async function makePlan(host: Host, request: DeployRequest) {
  const { store, node } = host;
  const cluster = await host.link.describe(request.resource);
  const { resource } = cluster.order;
  const found = await readSites(host, cluster, { ...request, resource });
  const { current, restored, server, here, there, files, gone, read, owned, outside, content } =
    found;
  const [inForce, next] = [read(found.inForce), read(files)];
  const bases = [read(there.files), read(here.files), ...(current ? [inForce] : [])];
  const base = bases.find((one) => listChanges(one, next, gone).length > 0);
  const remarks = { outside, drafts: listDrafts(host, resource), ...describeLeft(host, found) };
  const isRestartUnread = [here, there].some(({ unread }) => unread?.needsRestart);
  const stale =
    base === undefined || isRestartUnread ? await listStale(host, resource, [here, there]) : [];
  if (base === undefined && stale.length === 0 && !isDueAnyway(request, found)) {
    await recordEqual(host, resource, found);
    return { kind: "same", revision: found.lists[0].inForce, ...remarks } as const;
  }
  const configured = listChanges(base ?? next, next, gone);
  const changes = [...configured, ...content.patch.map(toFileChange)];
  const old = byPath([
    ...content.folders,
    ...(base ?? next),
    ...content.patch.flatMap(({ from }) => from ?? []),
  ]);
  const target = byPath([
    ...content.folders,
    ...next,
    ...content.patch.flatMap(({ to }) => to ?? []),
  ]);
  for (const { path } of server.hostOnly ? configured : []) {
    if (server.hostOnly?.test(readText(store, target.get(path))))
      throw new Stopped("namesHost", path);
  }
  const first = chooseFirst(host, cluster, [here, there]);
  const isCopy = !here.isRefused && (await isFirstCopy(host, resource, found, here));
  const hosts = await addFallbacks(host, found, { first, isCopy, areBothEdited: base === inForce });
  const edited = (restored ? hosts : [hosts[1]])
    .filter((one) => one.files !== files && base !== inForce)
    .map((one) => ({ ...one, ...findEdits(found, one.files) }));
  const { undefinedNames = [] } = restored ?? here.needs ?? {};
  const isContentOnly = configured.length === 0 && content.isReversible;
  const patch = content.planned && (isContentOnly ? store.write(content.patch) : "");
  const listed = listRevisions(node, { ...found, request, changes, edited, undefinedNames, patch });
  const needsRestart =
    request.isRestart === true ||
    stale.some(({ unread }) => unread?.needsRestart) ||
    hosts.some((one) => isRestartDue(store, restartFacts(server, one), one.fallback, files));
  const plan: Plan = {
    ...{ resource, inForce: found.inForce, gone, hosts, first, needsRestart, ...listed },
    sparesLeader: isCopy && first !== node && !request.isRestart && files === here.files,
    ...{ wish: request, wishes: listRequests(request, cluster) },
    ...(content.planned && { content: content.planned }),
  };
  const unread = stale.flatMap((one) =>
    (one.unread?.paths ?? []).map((path) => ({ node: one.node, path })),
  );
  const isProtected = cluster.protectsEdits === true && !request.overwrites;
  const { objections, unseen } = await check(host, plan, { ...found, unread, isProtected });
  const replaced = edited.flatMap(({ node, lost }) => lost.map(({ path }) => ({ node, path })));
  const shown: ShownPlan = {
    ...showPlan(host, plan, cluster, [changes, old, target]),
    replaced: current ? replaced.slice(0, NAMED_MAX) : [],
    owned: owned.slice(0, NAMED_MAX),
    unread: base === undefined ? unread.slice(0, NAMED_MAX) : [],
    ...{ unseen, ...remarks },
  };
  return { kind: "plan", plan, shown, objections } as const;
}

type Found = Awaited<ReturnType<typeof readSites>>;

/** The revisions, the files and the content of both hosts. */
async function readSites(host: Host, cluster: DeployedServer, request: DeployRequest) {
  const known = await readRevisions(host, cluster, request);
  const [other, own] = known.lists;
  // A new host fetches the site with a rollback.
  const from = known.restored && own.inForce === 0 && other.inForce !== 0 ? host.peer : host.node;
  const agreed = other.hasLayouts && (await agreeOnLayout(host, request.resource, from));
  const found = { ...known, ...(await surveyHosts(host, request, known, agreed?.layout)) };
  const { here, there } = found;
  const outside = Object.keys(here.outside).filter(
    (one) => here.outside[one] !== there.outside[one],
  );
  if (agreed !== undefined)
    return { ...found, outside, content: await readContent(host, request, found, agreed) };
  const none = { ...NO_CONTENT, planned: undefined, patch: [], folders: [], isReversible: false };
  return { ...found, outside, content: none };
}

async function readContent(
  host: Host,
  request: DeployRequest,
  found: Known & Surveyed,
  agreed: AgreedLayout,
) {
  const { restored, lists, read, here, there } = found;
  const list = lists[agreed.target.node === host.node ? 1 : 0];
  const findUndone = async ({ number }: Revision) => {
    if (listChanges(read(found.inForce), read(found.files)).length > 0) return [];
    const back = { to: number, isContent: (path: string) => isContent(here.scope, path) };
    return listUndone(host, joinRevisions(lists), back);
  };
  const plan = await planContent(host, {
    ...{ ...agreed, resource: request.resource, list },
    ...{ common: found.common, configured: found.configured },
    isUndeployed: found.current === undefined,
    overwrites: request.overwritesContent === true,
    ...(restored && list.inForce !== 0 && { undone: await findUndone(restored) }),
  });
  const all = Object.values(plan.changes).flat();
  const nodes = Object.keys(plan.changes).filter((node) => plan.changes[node]?.length);
  const hasOthers = [here, there].some(({ wanted }) =>
    wanted?.some(({ kind, isHere }) => kind === "content" && isHere),
  );
  const mayDiffer =
    restored !== undefined ||
    hasOthers ||
    plan.kept.length > 0 ||
    plan.skipped.some(({ why, differing }) => why !== "writable" || differing?.length !== 0);
  return {
    ...plan,
    planned: {
      layout: agreed.layout,
      site: agreed.site,
      plan: host.store.write(plan),
      nodes,
      mayDiffer,
    },
    patch: [...new Map(all.map((one) => [one.path, one])).values()],
    // Their modes tell which files may be shown.
    folders: plan.common.filter(({ kind }) => kind === "folder"),
    isReversible: list.inForce !== 0 && all.length > 0,
  };
}

/** Content that another tool has brought to both hosts is the base of the next change. */
async function recordEqual(host: Host, resource: string, { content, common }: Found) {
  const isKnown =
    content.removed.length === 0 &&
    content.common.every((one) => isSameEntry(one, common.get(one.path)));
  if (content.planned === undefined || isKnown) return;
  const { plan } = content.planned;
  for (const node of [host.node, host.peer])
    await ask(host, node, { kind: "agree", resource, plan });
}

/** True if there is something to do although both hosts have the configuration already. */
function isDueAnyway(
  request: DeployRequest,
  { lists, current, restored, content }: Found,
): boolean {
  // Without a new revision, the next rollback would not get further back.
  const isStepBack = request.revision === 0 && restored?.number !== current?.number;
  const isBehind = lists.some((list) => list.inForce !== current?.number);
  return (
    isStepBack ||
    isBehind ||
    content.patch.length > 0 ||
    request.isForced ||
    request.isRestart === true
  );
}

function describeLeft(
  { peer }: Host,
  { here, there, content, renewals }: Found,
): Pick<ShownPlan, "data" | "left"> {
  const own = new Set([here, there].flatMap(({ scope }) => scope.data ?? []));
  const skipped = [
    ...[...own].map((path) => ({ path, why: "writable", differing: null }) as const),
    ...content.skipped.map((one) => ({ ...one, isBehindClosed: openClosedTest()(one.path) })),
  ];
  const kept = { kept: content.kept.slice(0, NAMED_MAX), keptCount: content.kept.length };
  return {
    data: skipped.flatMap(({ path, why }) => (why === "writable" ? path : [])).slice(0, NAMED_MAX),
    left: { peer, ...kept, skipped, renewals, included: here.included ?? [] },
  };
}

/** The leader and the follower, each with the files that an undo leaves there. */
async function addFallbacks(
  host: Host,
  found: Found,
  { first, isCopy, areBothEdited }: { first: string; isCopy: boolean; areBothEdited: boolean },
): Promise<Plan["hosts"]> {
  const { store } = host;
  const { here, there, inForce } = found;
  // Where both hosts were edited the same way, only the revision in force leads back. Going back
  // must not load an edit that is known to be bad, either.
  const [own, other] = [here, there].map((one) => (areBothEdited || one.isRefused ? inForce : ""));
  const follower = { ...there, fallback: other || there.files };
  const former = isCopy
    ? here.files
    : own || (await chooseFallback(host, { ...found, there: follower, first }));
  // A certificate that has lost a name may be the very edit that fails.
  const { files } = keepRenewals(store, {
    ...{ wanted: store.readFiles(former), present: store.readFiles(here.files) },
    keeps: (rivalry) => isRenewal(rivalry) && rivalry.hasAllNames,
  });
  return [{ ...here, fallback: store.write(files) }, follower];
}

/** Throws if an edit of the other host would be lost. */
function refuseLostEdits({ store, peer }: Host, found: Found): void {
  const { lists, current, here, there, read, common } = found;
  if (lists[0].inForce !== (current?.number ?? 0)) return;
  const named = (here.included ?? []).flatMap((word) =>
    word.endsWith("/") ? word.slice(0, -1) : [],
  );
  const lost = listLostEdits({
    ...{ there: read(there.files), next: read(found.files), revision: read(found.inForce), common },
    readText: (entry) => readText(store, entry),
  }).filter(
    (path) => !found.outdated.includes(path) && !named.some((one) => coversPath(one, path)),
  );
  // A file without which the other server cannot start was lost, and not removed on purpose.
  const present = byPath(read(there.files));
  const edits = lost.filter((one) => there.problem === "" || present.has(one));
  const [path] = edits;
  if (path !== undefined)
    throw new Stopped("otherEdit", path, { node: peer, detail: String(edits.length) });
}

function restartFacts({ needsRestart }: ServerFiles, { needs }: Survey) {
  const configs = needs?.files.flatMap(({ kind, path }) => (kind === "config" ? path : [])) ?? [];
  return { rule: needsRestart, configs };
}

/** True if the peer has never had a revision, and is to get what this host's server runs. */
async function isFirstCopy(
  host: Host,
  resource: string,
  { lists, restored }: Known,
  here: Omit<PlannedHost, "fallback">,
): Promise<boolean> {
  if (lists[0].inForce !== 0 || restored !== undefined || here.pid === 0) return false;
  return (await listStale(host, resource, [here])).length === 0;
}

/** The hosts whose servers are older than their files. Their agents know what was only touched. */
async function listStale(
  { link }: Host,
  resource: string,
  hosts: readonly Omit<PlannedHost, "fallback">[],
) {
  const touched = hosts.filter(({ unread }) => (unread?.paths.length ?? 0) > 0);
  if (touched.length === 0) return [];
  await Promise.all(touched.map(({ node }) => link.request({ kind: "inspectNow", node })));
  const reply = await link.request({ kind: "getStatus" });
  const found =
    reply.kind === "status" ? reply.status.readiness.flatMap((one) => one.findings) : [];
  const unread = found.filter((one) => one.code === "files-unread" && one.resource === resource);
  return touched.filter(({ node }) => unread.some((one) => one.node === node));
}

/** Throws for the first objection, unless `--force` overrules it. A failed test always stops. */
async function check(
  host: Host,
  plan: Plan,
  given: Found & Pick<ShownPlan, "unread"> & { readonly isProtected: boolean },
) {
  const { hosts, revision, resource, wish: request } = plan;
  const refuse = (stops: readonly DeployStop[]): void => {
    const [stop] = stops;
    if (stop === undefined || request.isForced) return;
    if (revision.restores === 0) noteRefused(host, resource, stop, listOwnChanges(host, plan));
    throw new Stopped(stop.code, "", stop);
  };
  // A server that goes on reading a file which the other host lacks would answer differently.
  const lone = given.owned.flatMap(({ node, path, by }): readonly DeployStop[] => {
    const isRead = hosts
      .find((one) => one.node === node)
      ?.needs?.files.some((one) => one.path === path);
    const isOnBoth = given.owned.some((one) => one.path === path && one.node !== node);
    return isRead && !isOnBoth ? [{ code: "ownedFile", node, subject: path, detail: by }] : [];
  });
  // A roll would hand the clients to a host that has the older file.
  const leftOut = given.unread.flatMap(({ node, path: name }): readonly DeployStop[] => {
    const path = given.outside.find((one) => one === name || one === realOf(name));
    const isOnBoth = given.unread.some((one) => one.path === name && one.node !== node);
    return path === undefined || isOnBoth ? [] : [{ code: "leftOut", node, subject: path }];
  });
  const former = given.current?.undefinedNames ?? [];
  const read = [
    ...listObjections(host, plan, {
      former,
      read: given.read,
      isFirstCopy: given.lists[0].inForce === 0,
    }),
    ...lone,
    ...nameWays(hosts[0], leftOut),
  ];
  refuse(read);
  if (given.isProtected) refuseLostEdits(host, given);
  const { unseen, down, failed } = await tryAhead(host, plan);
  refuse(down);
  if (failed !== undefined) throw failed;
  return { objections: [...read, ...down], unseen };
}

/** True for a first copy whose files both servers have loaded: it only has to be recorded. */
export function isRunningAlready({
  sparesLeader,
  revision,
  content,
  hosts: [, other],
}: Plan): boolean {
  const isLoaded = other.pid !== 0 && other.unread?.paths.length === 0;
  return (
    sparesLeader === true && other.files === revision.files && isLoaded && !content?.nodes.length
  );
}

/** What was edited on the leader since its files served. */
export function listOwnChanges({ store }: Host, { hosts: [own] }: Plan): Revision["changes"] {
  return listChanges(store.readFiles(own.fallback), store.readFiles(own.files));
}

function listRequests(
  { checks }: DeployRequest,
  { paths }: DeployedServer,
): readonly PageRequest[] {
  return [...checks, ...paths.map((path) => ({ port: null, site: null, path }))];
}

function showPlan(
  { store }: Host,
  { resource, revision, revisions, hosts, first, needsRestart, sparesLeader }: Plan,
  { holders, handsOver }: DeployedServer,
  [all, ...sides]: readonly [Revision["changes"], Files, Files],
) {
  const isMoving =
    hosts.every(({ pid }) => pid !== 0) &&
    holders.some((one) => one === first || (needsRestart && !sparesLeader));
  const order = hosts[0].node === first ? hosts : hosts.toReversed();
  const changes = all.slice(0, NAMED_MAX).map(({ path, how }, at) => {
    return { path, how, lines: at < SHOWN_MAX ? showChange(store, path, ...sides) : [] };
  });
  return {
    resource,
    revision: revision.number,
    restores: revision.restores,
    withdrawnBy: revision.restores === 0 ? 0 : findWithdrawal(revisions, revision.restores),
    nodes: order.map((one) => one.node),
    changes,
    changeCount: all.length,
    needsRestart,
    move: !isMoving ? "none" : handsOver ? "handover" : "stop",
    isTried: order[0]?.pid !== 0,
  } as const;
}

/** The lists of both hosts, with the revision in force and the one that a rollback wants. */
async function readRevisions(
  host: Host,
  { order, peerIs }: DeployedServer,
  request: DeployRequest,
) {
  const { resource } = order;
  if (peerIs !== "member") {
    throw new Stopped(peerIs === "away" ? "peerAway" : "peerOlder", "", { node: host.peer });
  }
  const own = host.store.readList(resource);
  const other = await ask(host, host.peer, { kind: "list", resource });
  const all = joinRevisions([other, own]);
  const current = all.find(({ number }) => number === Math.max(own.inForce, other.inForce));
  // The files of a host that has replaced a dead one must not replace those of the other.
  if (request.revision === null && own.inForce < other.inForce && !request.isForced) {
    throw new Stopped("behind", String(other.inForce));
  }
  const wanted = request.revision || findStepBack(all, current?.number ?? 0);
  const restored = all.find(({ number }) => number === wanted);
  if (request.revision !== null && restored === undefined) {
    throw new Stopped("noRevision", String(request.revision || ""));
  }
  const found = { current, restored: request.revision === null ? undefined : restored };
  for (const one of Object.values(found)) await fetchRevision(host, one?.files ?? "");
  return { ...found, lists: [other, own] as const };
}

/** The host that clients need less: without a running server, or with fewer addresses. */
function chooseFirst(host: Host, { holders }: DeployedServer, [here, there]: readonly Survey[]) {
  const weigh = (node: string, survey?: Survey): number =>
    survey?.pid === 0 ? -1 : holders.filter((one) => one === node).length;
  return weigh(host.node, here) <= weigh(host.peer, there) ? host.node : host.peer;
}

/** The leader's files were edited in place, so its disk no longer has those that served. */
async function chooseFallback(
  host: Host,
  given: Found & { readonly there: PlannedHost; readonly first: string },
): Promise<string> {
  const { store, node, peer } = host;
  const { current, restored, lists, here, there, first } = given;
  if (restored !== undefined) return here.files;
  if (current !== undefined) {
    if (lists[0].inForce !== current.number) return given.inForce;
    const sides = {
      revision: store.readFiles(given.inForce),
      other: store.readFiles(there.fallback),
    };
    return store.write(withoutEdits(store.readFiles(here.files), sides));
  }
  // Before the first revision, the peer's files count only if they serve as well as this host.
  if (there.problem !== "") return here.files;
  if (first === node || there.pid === 0) return there.files;
  const all = planProbes([], here, []);
  const pages = all.pages.filter((page) => !canEject([here.served, there.served], page));
  // The other pages are not requested. A peer that has none of the backends cannot serve them.
  if (pages.length < all.pages.length && chooseBackends([there], here, "old").length === 0) {
    return here.files;
  }
  const probing = { ...all, pages, times: 1 };
  const former = await probeFormer(host, node, { ...probing, hasTwin: true });
  const sides = { node, fresh: peer, twin: node, isTwinFresh: false };
  const findDownBackend = async () => false;
  const { worse } = await runTrials(host, former, probing, { ...sides, findDownBackend });
  return worse.length > 0 ? here.files : there.files;
}

/** A host's edits since the revision in force, and those that the new files replace. */
function findEdits({ read, inForce, files, common }: Found, ofHost: string) {
  const present = read(ofHost);
  const edits = listEdits(read(inForce), present);
  const differing = new Set(listChanges(present, read(files)).map(({ path }) => path));
  const lost = edits.filter(({ path }) => differing.has(path));
  const entries = byPath(present);
  // If the deployment changes the same file again, only the common state shows that both had it.
  const isCommon = (path: string) =>
    common.has(path) && isSameEntry(entries.get(path), common.get(path));
  const wasOnBoth = edits.some(({ path }) => !differing.has(path) || isCommon(path));
  return { edits, lost, wasOnBoth };
}

/** The new revision, after one for the files of each host that no revision has. */
function listRevisions(
  node: string,
  given: Known &
    Required<Pick<Revision, "files" | "changes" | "undefinedNames">> & {
      request: DeployRequest;
      edited: (PlannedHost & ReturnType<typeof findEdits>)[];
      patch: string | undefined;
    },
): Pick<Plan, "revision" | "revisions"> {
  const { current, restored, lists, request, files, changes, edited } = given;
  const all = joinRevisions(lists);
  const common = { id: randomUUID(), atWallMs: Date.now(), replaces: 0, restores: 0 };
  const format = given.patch === undefined ? {} : { content: "" };
  let number = all.at(-1)?.number ?? 0;
  const found = edited.flatMap(({ edits, ...one }): readonly Revision[] => {
    if (edits.length === 0 || all.some((each) => each.files === one.files)) return [];
    const listed = { changes: current ? edits.slice(0, NAMED_MAX) : [], changeCount: edits.length };
    const made = { state: "found", files: one.files, node: one.node, by: "" } as const;
    return [
      {
        ...common,
        ...format,
        ...made,
        ...listed,
        replaces: current?.number ?? 0,
        number: ++number,
      },
    ];
  });
  // An edit that was made on both hosts has served before this deployment, and is no part of it.
  const served = restored ? undefined : edited.find(({ wasOnBoth }) => wasOnBoth);
  const before =
    [...all, ...found].findLast((one) => one.files === served?.files) ??
    current ??
    [...all, ...found].findLast(({ state }) => state === "found");
  const revision: Revision = {
    ...common,
    ...{ number: number + 1, state: "stopped", files, node, by: request.by },
    ...{ replaces: before?.number ?? 0, restores: restored?.number ?? 0 },
    ...{ changes: changes.slice(0, NAMED_MAX), changeCount: changes.length },
    ...(given.patch !== undefined && { content: given.patch }),
    ...(given.undefinedNames.length === 0 ? {} : { undefinedNames: given.undefinedNames }),
  };
  return { revision, revisions: joinRevisions(lists, [...found, revision]) };
}
