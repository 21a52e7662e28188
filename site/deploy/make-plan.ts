/** Surveys both hosts, has `planSite` decide, and adds the steps. It changes only the store. */

import { randomUUID } from "node:crypto";
import { isDeepStrictEqual } from "node:util";
import {
  byPath,
  type DeployedServer,
  type DeployRequest,
  type DeployStop,
  type FileChange,
  isContent,
  isExcluded,
  isInTree,
  joinRevisions,
  listChanges,
  type NewRoot,
  type PageRequest,
  type Revision,
  type ShownPlan,
  withoutEdits,
} from "../../agent/core/deployment/index.ts";
import { isWithin } from "../../base/index.ts";
import { answersOrigins, keepsBrought, withNoteFlags } from "../../migrations/index.ts";
import type { ServerFiles } from "../../resource-agents/server-process/server-files.ts";
import { isRenewal, keepRenewals } from "../certificates/renewals.ts";
import { listLoneCertificates, reviewCertificates } from "../certificates/review-deployment.ts";
import { hasChangedSince } from "../files/changed-since.ts";
import { checkFiles } from "../files/put-files.ts";
import { isRestartDue, readText } from "../files/read-changes.ts";
import { openGateLister, openResolver, realOf } from "../files/real-paths.ts";
import { Stopped } from "../files/stopped.ts";
import { restartsInPlace } from "../inventory/index.ts";
import { withSharedAcl } from "../plan/choose-acl.ts";
import { isPage, listCodeChanges } from "../plan/code-changes.ts";
import { toFileChange } from "../plan/content-changes.ts";
import { type ContentLayout, targetOfLink } from "../plan/content-layout.ts";
import { withHanded, withinFiles, withRestored } from "../plan/hand-in.ts";
import { listRevisions, NAMED_MAX } from "../plan/list-revisions.ts";
import { type PairSurvey, planSite, type SitePlan } from "../plan/plan-site.ts";
import { isSameEntry } from "../plan/three-way.ts";
import { findOpening } from "./check-opening.ts";
import { chooseRestored } from "./choose-restored.ts";
import {
  ask,
  fetchRevision,
  type Host,
  type Plan,
  type PlannedHost,
  type Survey,
} from "./deploy-host.ts";
import { listDrafts, noteRefused } from "./drafts.ts";
import { canEject } from "./ejecting-pages.ts";
import { readBrought } from "./from-folder.ts";
import { findOutdated } from "./joining-host.ts";
import { findLater } from "./later-files.ts";
import { listObjections, nameWays, tryAhead } from "./look-ahead.ts";
import { findNewRoots, findSharedRoots } from "./new-roots.ts";
import { planProbeCommand } from "./probe-command.ts";
import { chooseBackends, planProbes, probeFormer, runTrials } from "./probes.ts";
import { describeOrigin } from "./revision-origin.ts";
import { showChanges, showPlan } from "./show-plan.ts";
import {
  type AgreedLayout,
  agreeOnLayout,
  listPublished,
  scanHosts,
  secureContent,
  withUndated,
} from "./survey-content.ts";
import { type Known, type Surveyed, surveyHosts } from "./survey-hosts.ts";
import { listUntouchedSites } from "./touched-sites.ts";
import { listUncopied } from "./uncopied-pages.ts";
import { answeringForPeer, checkCompany } from "./without-peer.ts";

/** The plan, and its form for people; or the news that both hosts have these files already. */
export async function makePlan(given: Host, request: DeployRequest) {
  const cluster = await given.link.describe(request.resource);
  checkCompany(given, cluster, request);
  const host = request.isAlone ? answeringForPeer(given) : given;
  const { store, node } = host;
  const { resource } = cluster.order;
  const found = await readSites(host, cluster, { ...request, resource });
  const { current, restored, server, here, there, files, content, site } = found;
  const { gone, changes: configured, areBothEdited } = site;
  const remarks = await listRemarks(host, { ...request, resource }, found);
  const brought = await recordBrought(host, found);
  const isRestartUnread = [here, there].some(({ unread }) => unread.needsRestart);
  const isEqual = configured.length === 0;
  const stale = isEqual || isRestartUnread ? await listStale(host, resource, [here, there]) : [];
  if (isEqual && stale.length === 0) refuseIfOnlyContent(found);
  const sharedRoots = await offerShared(request, found);
  if (isEqual && stale.length + sharedRoots.length === 0 && !isDueAnyway(request, found)) {
    if (!request.isAlone) await recordEqual(host, resource, found);
    if (found.folder && !request.isPlanOnly && current && brought && brought !== current.brought) {
      for (const one of [host.peer, node])
        await ask(host, one, { kind: "adopt", resource, id: current.id, brought });
    }
    return { kind: "same", revision: found.lists[0].inForce, ...remarks } as const;
  }
  const changes = [...configured, ...content.patch.map(toFileChange)];
  const next = byPath(site.files);
  for (const { path } of server.hostOnly ? configured : []) {
    if (server.hostOnly?.test(readText(store, next.get(path))))
      throw new Stopped("namesHost", path);
  }
  const first = request.isAlone ? host.peer : chooseFirst(host, cluster, [here, there]);
  const mayBeCopy = !here.isRefused && !request.isAlone;
  const isCopy = mayBeCopy && (await isFirstCopy(host, resource, found, here));
  const hosts = await addFallbacks(host, found, { first, isCopy, areBothEdited });
  const edited = site.edits
    .flatMap((one) => hosts.flatMap((each) => (each.node === one.node ? { ...each, ...one } : [])))
    .filter((one) => one.files !== files);
  const doubled = restored ? [] : (here.needs?.doubledNames ?? []).map(({ key }) => key);
  const undefinedNames = [...((restored ?? here.needs)?.undefinedNames ?? []), ...doubled];
  const patch = content.isReversible ? store.write(content.patch) : "";
  const listed = listRevisions(
    {
      ...{ ...found, request, changes, edited, undefinedNames, patch, brought },
      ...{ configCount: configured.length, isCatchingUp: isCatchingUp(request, found) },
      ...describeOrigin(found),
    },
    { node, id: randomUUID(), atWallMs: Date.now() },
  );
  const code = listCodeChanges(found.pair.content, content.patch);
  const method = await chooseMethod(host, { ...found, cluster, request, hosts, stale, code });
  const probe =
    server.probe && (await planProbeCommand(host, { ...request, resource }, found.lists[0]));
  const plan: Plan = {
    ...{ resource, inForce: found.inForce, gone, hosts, first, ...method, ...listed },
    sparesLeader: isCopy && first !== node && !request.isRestart && files === here.files,
    ...{ wish: request, wishes: listRequests(request, cluster) },
    content: content.planned,
    ...(probe && { probe }),
    ...(code.length > 0 && { code: code.slice(0, NAMED_MAX) }),
    ...(isEqual && stale.length === 0 && { untouched: listUntouched(found, request) }),
    ...(found.pair.isHandedIn && { handedIn: describeHandedIn(found) }),
  };
  const unread = stale.flatMap((one) => one.unread.paths.map((path) => ({ node: one.node, path })));
  const { objections, unseen, newRoots, tested } = await check(host, plan, {
    ...found,
    unread,
    sharedRoots,
  });
  const replaced = edited.flatMap(({ node, lost }) => lost.map(({ path }) => ({ node, path })));
  const shown: ShownPlan = {
    ...showPlan(plan, cluster),
    ...showChanges(store, found, request.isFull === true),
    ...(newRoots.length > 0 && { newRoots }),
    ...(server.hasCertificateSocket &&
      listLoneCertificates(toReviewed(found)).length > 0 && { isOfCertificates: true }),
    replaced: current ? replaced.slice(0, NAMED_MAX) : [],
    unread: isEqual ? unread.slice(0, NAMED_MAX) : [],
    ...{ unseen, ...remarks },
  };
  return { kind: "plan", plan: { ...plan, tested }, shown, objections } as const;
}

type Found = Awaited<ReturnType<typeof readSites>>;

/** What the operator should know, whether or not there is anything to deploy. */
async function listRemarks(host: Host, request: DeployRequest, found: Found) {
  const { outside, folder, pair } = found;
  const packaged = Object.entries(folder?.packages ?? {}).flatMap(([path, by]) =>
    [host.node, host.peer].map((node) => ({ node, path, by })),
  );
  const owned = [...found.owned, ...packaged].filter(isOfPresent(host, request));
  const present = byPath(pair.here.files);
  const unpruned = request.prunes ? [] : (folder?.dropped ?? []).filter((one) => present.has(one));
  return {
    ...{ outside, drafts: listDrafts(host, request.resource), owned: owned.slice(0, NAMED_MAX) },
    ...(await describeLeft(host, found)),
    ...(unpruned.length > 0 && { unpruned }),
    ...(folder?.leftOut.length && { leftOut: folder.leftOut }),
    ...(request.isAlone && { without: host.peer }),
  };
}

/** Returns a test for facts about a host that takes part. */
function isOfPresent({ node }: Host, { isAlone }: DeployRequest) {
  return (one: { readonly node: string }): boolean => !isAlone || one.node === node;
}

/** Stores the record of the files that were handed in, and gives its digest if it has any. */
async function recordBrought(host: Host, { brought, folder, restored, pair, site }: Found) {
  const files = { before: pair.here.files, after: site.files };
  const all = restored
    ? withRestored(brought, await readBrought(host, restored), files)
    : folder
      ? withHanded(brought, folder, files)
      : brought;
  const kept = withinFiles(all, files.after);
  // A file of a package is reported once, and is the package's again.
  const paths = kept.paths.filter((path) => folder?.packages[path] === undefined);
  return paths.length + kept.adopted.length + (kept.versions?.length ?? 0) === 0
    ? undefined
    : host.store.write({ ...kept, paths });
}

function describeHandedIn({ pair, site }: Found): NonNullable<Plan["handedIn"]> {
  const present = byPath(pair.here.files);
  return {
    added: site.files.flatMap(({ path, isSingle }) => (isSingle && !present.has(path) ? path : [])),
    edited: site.edits.flatMap(({ lost }) => lost.map(({ path }) => path)),
  };
}

function isCatchingUp({ isAlone }: DeployRequest, { current, pair, site }: Found): boolean {
  const isDue = current?.isAlone === true && !isAlone;
  return isDue && listChanges(pair.deployed, site.files, site.gone).length === 0;
}

/** Whether the servers are reloaded or restarted. */
async function chooseMethod(
  { store }: Host,
  given: Found & {
    readonly cluster: DeployedServer;
    readonly request: DeployRequest;
    readonly hosts: Plan["hosts"];
    readonly stale: readonly Survey[];
    readonly code: readonly FileChange[];
  },
): Promise<Pick<Plan, "needsRestart" | "isInPlace" | "isOnlyReloaded">> {
  const { server, cluster, request, hosts, stale, files, lists, site, code } = given;
  const isUnit = server.readWriter !== undefined;
  const needsRestart =
    request.isRestart === true ||
    // Only a start shows that a new host's unit runs with these files.
    (isUnit && lists.some(({ inForce }) => inForce === 0)) ||
    stale.some(({ unread }) => unread.needsRestart) ||
    code.some(({ path }) => server.isReadAtStart?.(path)) ||
    listOrigins(server, hosts).some(({ facts, from }) => isRestartDue(store, facts, from, files));
  if (!isUnit) return { needsRestart };
  return needsRestart
    ? { needsRestart, isInPlace: cluster.hasData || restartsInPlace(await server.readSource()) }
    : { needsRestart, isOnlyReloaded: site.changes.length + code.length + stale.length > 0 };
}

/** The sites that need no comparison, if both servers have loaded this configuration before. */
function listUntouched({ here, there, content, lists }: Found, request: DeployRequest) {
  const isLoaded = [here, there].every(({ pid }) => pid !== 0);
  const isPlain = !request.isRestart && lists.every(({ inForce }) => inForce !== 0);
  if (!isLoaded || !isPlain || content.patch.length === 0) return [];
  const follow = openResolver();
  return listUntouchedSites(here.needs?.siteRoots ?? [], {
    changed: Object.values(content.changes).flatMap((all) => all.map(({ path }) => path)),
    entries: content.common,
    realOf: (path) => follow(path).real,
  });
}

/** The revisions, the files and the content of both hosts. */
async function readSites(host: Host, cluster: DeployedServer, request: DeployRequest) {
  const known = await readRevisions(host, cluster, request);
  const [other, own] = known.lists;
  // A new host fetches the site with a rollback.
  const from = known.restored && own.inForce === 0 && other.inForce !== 0 ? host.peer : host.node;
  const agreed = await agreeOnLayout(host, request.resource, from);
  const found = { ...known, ...(await surveyHosts(host, request, known, agreed.layout)) };
  const { here, there, common, scope } = found;
  const outside = Object.keys(here.outside).filter(
    (one) => here.outside[one] !== there.outside[one],
  );
  const contentPaths = findContentPaths(request, agreed.layout);
  const asked = { ...request, contentPaths, protectsEdits: cluster.protectsEdits === true };
  let pair = await surveyContent(host, cluster, { ...found, asked }, agreed);
  let site = planSite(pair, common, asked);
  const contested = [...site.conflicts, ...site.content.rivals].map(({ path }) => path);
  if (contested.length > 0 && other.inForce !== 0) {
    pair = await withUndated(host, pair, new Set(contested));
    site = planSite(pair, common, asked);
  }
  if (pair.content) {
    const moving = await secureContent(host, agreed, site.content);
    // The plan looks into pages that both hosts have changed, which are at hand only now.
    if (moving.size > 0 || site.content.rivals.length > 0)
      site = planSite({ ...pair, content: { ...pair.content, moving } }, common, asked);
  }
  checkFiles(
    here.scope,
    site.files.filter(({ path }) => !isExcluded(scope, path)),
  );
  if (request.isAlone) site = withoutAbsent(host, site);
  const content = describeContent(host, { ...found, pair, site }, agreed);
  return { ...found, pair, site, outside, content, files: host.store.write(site.files) };
}

/** The absent host stands for the files that have served here, and has no edits of its own. */
function withoutAbsent({ node, peer }: Host, site: SitePlan): SitePlan {
  const served = site.edits.filter((one) => one.node === peer && one.wasOnBoth);
  const own = site.edits.filter((one) => one.node === node);
  return {
    ...site,
    edits: [...served.map((one) => ({ ...one, node, lost: [] })), ...own],
    conflicts: site.conflicts.filter((one) => one.node === node),
  };
}

async function surveyContent(
  host: Host,
  { order: { resource }, holders }: DeployedServer,
  { pair, lists, here, asked }: Known & Surveyed & { readonly asked: DeployRequest },
  agreed: AgreedLayout,
): Promise<PairSurvey> {
  if (agreed.layout.tops.length === 0) return pair;
  const list = lists[agreed.target.node === host.node ? 1 : 0];
  const published =
    pair.restored === undefined || list.inForce === 0
      ? []
      : await listPublished(host, pair.revisions, {
          to: findLastKept(pair.restored, pair.current),
          isContent: (path) => isContent(here.scope, path),
          stoppedAfter: asked.contentPaths?.length ? pair.current?.number : undefined,
        });
  const links = published
    .flatMap(({ changes }) => changes)
    .flatMap(({ from }) => (from?.kind === "link" ? targetOfLink(from) : []));
  const scans = await scanHosts(host, { ...agreed, resource }, links, list.inForce === 0);
  // Half of a release must not start, so code is never left out as large pages are.
  const large = scans.source.scan.large.find(
    (path) => agreed.layout.tops.includes(path) && !isPage(agreed.source, path),
  );
  if (large !== undefined && pair.restored === undefined) throw new Stopped("tooLarge", large);
  const isUndeployed = pair.current === undefined;
  const isRecent = (path: string): boolean => hasChangedSince(path, pair.current?.atWallMs ?? 0);
  const content = { ...scans, list, isUndeployed, moving: new Set<string>(), isRecent };
  const isTargetServing = holders.includes(agreed.target.node);
  const history = { revisions: pair.revisions, hasOrigins: answersOrigins(lists[0]) };
  const ages =
    list.inForce === 0
      ? { outdated: await findOutdated(host, content, history) }
      : history.hasOrigins && { later: await findLater(host, content) };
  return { ...pair, published, content: { ...content, isTargetServing, ...ages } };
}

/**
 * The last revision whose content a rollback leaves. A restore may have skipped some, and a step
 * back to the revision that the present one has replaced must not undo those too.
 */
function findLastKept(restored: Revision, current: Revision | undefined): number {
  return current?.replaces === restored.number ? current.number - 1 : restored.number;
}

/** The content's part of the plan, in the form that both hosts store. */
function describeContent(
  { store }: Host,
  { pair, site, here, there }: Surveyed & { readonly site: SitePlan },
  agreed: AgreedLayout,
) {
  const { plan, patch } = site.content;
  const hasOthers = [here, there].some(({ wanted }) =>
    wanted.some(({ kind, isHere }) => kind === "content" && isHere),
  );
  const mayDiffer =
    pair.restored !== undefined ||
    hasOthers ||
    plan.kept.length > 0 ||
    plan.skipped.some(({ why, differing }) => why !== "writable" || differing?.length !== 0);
  const nodes = Object.keys(plan.changes).filter((node) => plan.changes[node]?.length);
  const isReversible = pair.content?.list.inForce !== 0 && patch.length > 0;
  const planned = withNoteFlags({
    ...{ layout: agreed.layout, site: agreed.site, plan: store.write(plan), nodes, mayDiffer },
    reportsSkipped: isReversible,
  });
  return { ...plan, patch, planned, isReversible };
}

/** What another tool has brought to both hosts is the base of the next change. */
async function recordEqual(host: Host, resource: string, { content, common, pair, scope }: Found) {
  const theirs = byPath(pair.there.files);
  const ours = byPath(pair.here.files);
  const equal = [...ours.values()].flatMap((here) => {
    const [there, base] = [theirs.get(here.path), common.get(here.path)];
    const isEqual = pair.isDeployed(here.path) && isSameEntry(here, there);
    return isEqual ? withSharedAcl(here, { here, there, base }) : [];
  });
  const entries = [...equal, ...content.common];
  const isGone = (path: string): boolean =>
    isInTree(scope, path) && pair.isDeployed(path) && !ours.has(path) && !theirs.has(path);
  const removed = [...[...common.keys()].filter(isGone), ...content.removed];
  const isKnown = entries.every((one) => {
    const base = common.get(one.path);
    return isSameEntry(one, base) && String(one.sharedAcl ?? "") === String(base?.sharedAcl ?? "");
  });
  if (isKnown && removed.length === 0) return;
  const plan = host.store.write({ common: entries, removed });
  for (const node of [host.node, host.peer])
    await ask(host, node, { kind: "agree", resource, plan });
}

/** The folders that releases share and the other host lacks, for the client to include. */
async function offerShared(request: DeployRequest, { pair, server, lists }: Found) {
  const { source, target } = pair.content ?? {};
  // A new host gets what `init` has included.
  if (!request.mayInclude || request.revision !== null || lists[0].inForce === 0) return [];
  const lacking = (source?.ofReleases ?? []).filter((path) => !target?.existing.includes(path));
  return findSharedRoots(await server.readSource(), lacking);
}

/** True if there is something to do although both hosts have the configuration already. */
function isDueAnyway(
  request: DeployRequest,
  { lists, current, restored, content }: Found,
): boolean {
  // Without a new revision, the next rollback would not get further back.
  const isStepBack = request.revision === 0 && restored?.number !== current?.number;
  const isBehind =
    lists.some((list) => list.inForce !== current?.number) ||
    (current?.isAlone === true && !request.isAlone);
  return (
    isStepBack ||
    isBehind ||
    content.patch.length > 0 ||
    request.isForced ||
    request.isRestart === true
  );
}

async function describeLeft(
  { peer }: Host,
  { here, there, content, renewals, site, pair, source, restored }: Found,
): Promise<Pick<ShownPlan, "data" | "left">> {
  const hasChanges = site.changes.length + content.patch.length > 0;
  const deployedAtMs = pair.current?.atWallMs ?? 0;
  const uncopied = restored ? [] : listUncopied(source, { hasChanges, deployedAtMs });
  const own = new Set([here, there].flatMap(({ scope }) => scope.data ?? []));
  const listGates = openGateLister();
  const skipped = [
    ...[...own].map((path) => ({ path, why: "writable", differing: null }) as const),
    ...content.skipped.map((one) => ({ ...one, gates: listGates(one.path) })),
  ];
  const kept = { kept: content.kept.slice(0, NAMED_MAX), keptCount: content.kept.length };
  return {
    data: skipped.flatMap(({ path, why }) => (why === "writable" ? path : [])).slice(0, NAMED_MAX),
    left: {
      ...{ peer, ...kept, skipped, renewals, included: here.included },
      ...{ unmet: site.content.unmet, edits: site.later, pages: site.content.pages },
      unread: site.content.unread,
      ofReleases: (pair.content?.source.ofReleases ?? []).filter((path) =>
        pair.content?.target.existing.includes(path),
      ),
      unfollowed: pair.content?.source.unfollowed ?? [],
      ...(uncopied.length > 0 && { uncopied: uncopied.slice(0, NAMED_MAX) }),
    },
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

/** Throws for a rollback that would leave all that the undone deployments have changed. */
function refuseIfOnlyContent({ content, site, lists, current }: Found): void {
  const { pages: staying, unmet } = site.content;
  const isBehind = lists.some(({ inForce }) => inForce !== current?.number);
  if (staying.length > 0 && content.patch.length + unmet.length === 0 && !isBehind)
    throw new Stopped("onlyContent", "", { staying });
}

/** The paths of `--with-content`, also without their links. Throws for one that is not deployed. */
function findContentPaths({ contentPaths = [] }: DeployRequest, layout: ContentLayout) {
  const follow = openResolver();
  return contentPaths.flatMap((path) => {
    const names = [...new Set([path, follow(path).real])];
    const overlaps = (top: string) => names.some((one) => isWithin(one, top) || isWithin(top, one));
    if (!layout.tops.some(overlaps)) throw new Stopped("notContent", path);
    return names;
  });
}

/** Throws if an edit would be lost. */
function refuseConflicts({ site: { conflicts }, restored, folder, pair }: Found): void {
  const [first] = conflicts;
  if (first === undefined) return;
  const detail = String(new Set(conflicts.map(({ path }) => path)).size);
  const code = restored ? "laterEdit" : folder ? "folderEdit" : "otherEdit";
  throw new Stopped(code, first.path, {
    node: first.node,
    detail,
    isBehind: !pair.there.isCurrent,
  });
}

/** The files from which each host changes. Usually they are the same, and are judged once. */
function listOrigins(server: ServerFiles, hosts: Plan["hosts"]) {
  const all = hosts.map((one) => ({ facts: restartFacts(server, one), from: one.fallback }));
  return isDeepStrictEqual(all[0], all[1]) ? all.slice(1) : all;
}

function restartFacts({ needsRestart, isReadAtStart }: ServerFiles, { needs }: Survey) {
  const configs = needs?.files.flatMap(({ kind, path }) => (kind === "config" ? path : [])) ?? [];
  return { rule: needsRestart, configs, isReadAtStart };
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
  const touched = hosts.filter(({ unread }) => unread.paths.length > 0);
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
  given: Found & Pick<ShownPlan, "unread"> & { readonly sharedRoots: readonly NewRoot[] },
) {
  const { hosts, revision, resource, wish: request } = plan;
  const refuse = (stops: readonly DeployStop[]): void => {
    const [stop] = stops;
    if (stop === undefined || request.isForced) return;
    if (revision.restores === 0 && !plan.handedIn)
      noteRefused(host, resource, stop, listOwnChanges(host, plan));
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
      isUnchecked: given.server.needsRoots === true,
    }),
    ...lone,
    ...nameWays(hosts[0], leftOut),
    ...(await listBadCertificates(host, given)),
  ];
  const mayInclude = request.mayInclude === true && !request.isForced;
  const newRoots = mayInclude ? findNewRoots(given.source, hosts[0], read) : [];
  const stops = read.filter(({ code }) => newRoots.length === 0 || code !== "lacksFile");
  refuse(stops);
  refuseConflicts(given);
  const [opening, { unseen, down, failed, tested }] = await Promise.all([
    findOpening(host, plan, { ...given, staying: given.site.content.pages }),
    tryAhead(host, plan, given.begun),
  ]);
  // A configuration that fails its test may be misread.
  if (opening !== undefined) throw failed ?? opening;
  refuse(down);
  // The test may miss the new roots. It is repeated once they are included.
  if (failed !== undefined && newRoots.length === 0) throw failed;
  const objections = [...stops, ...down];
  return { objections, unseen, tested, newRoots: [...newRoots, ...given.sharedRoots] };
}

/** A rollback brings files that have served, and so does a first copy of loaded ones. */
async function listBadCertificates(host: Host, found: Found): Promise<readonly DeployStop[]> {
  const isLoadedCopy = found.lists[0].inForce === 0 && !found.here.unread.paths.length;
  if (found.restored !== undefined || (isLoadedCopy && !found.pair.isHandedIn)) return [];
  return reviewCertificates(host, toReviewed(found));
}

function toReviewed({ source, here, there, read, files, inForce }: Found) {
  return {
    paths: source.paths ?? [],
    next: read(files),
    bases: [there.files, here.files, inForce].filter(Boolean).map((one) => read(one)),
    unread: here.unread.paths,
  };
}

/** True for a first copy whose files both servers have loaded: it only has to be recorded. */
export function isRunningAlready({
  sparesLeader,
  needsRestart,
  revision,
  content,
  hosts: [, other],
}: Plan): boolean {
  const isLoaded = !needsRestart && other.pid !== 0 && other.unread.paths.length === 0;
  return (
    sparesLeader === true && other.files === revision.files && isLoaded && !content.nodes.length
  );
}

/** What was edited on the leader since its files served. */
export function listOwnChanges({ store }: Host, { hosts: [own], code = [] }: Plan) {
  const edits = listChanges(store.readFiles(own.fallback), store.readFiles(own.files));
  // New files beside the code may be uploads, and would crowd the edit out.
  const all = [...edits, ...code.filter(({ how }) => how !== "added")];
  return all.length > 0 ? all : code;
}

function listRequests(
  { checks }: DeployRequest,
  { paths }: DeployedServer,
): readonly PageRequest[] {
  return [...checks, ...paths.map((path) => ({ port: null, site: null, path }))];
}

/** The lists of both hosts, with the revision in force and the one that a rollback wants. */
async function readRevisions(host: Host, { order }: DeployedServer, request: DeployRequest) {
  const { resource } = order;
  const own = host.store.readList(resource);
  const other = await ask(host, host.peer, { kind: "list", resource });
  if (request.from !== undefined && !keepsBrought(other))
    throw new Stopped("oldPeer", "--from", { node: host.peer });
  const all = joinRevisions([other, own]);
  const current = all.find(({ number }) => number === Math.max(own.inForce, other.inForce));
  // The files of a host that has replaced a dead one must not replace those of the other.
  if (request.revision === null && own.inForce < other.inForce && !request.isForced) {
    throw new Stopped("behind", String(other.inForce));
  }
  const restored = chooseRestored(host, { ...request, resource }, all, current?.number ?? 0);
  const found = { current, restored };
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
