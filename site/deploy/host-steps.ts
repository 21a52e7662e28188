/** The steps of a deployment that each host does for itself. */

import { setTimeout as sleep } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import {
  blamesEdit,
  byPath,
  type DeployedServer,
  type Deployment,
  decideUndo,
  hasReached,
  type LeftPath,
  listChanges,
  type StepNote,
} from "../../agent/core/deployment/index.ts";
import { type Command, renderProblem, withoutNumber } from "../../agent/core/model/index.ts";
import { listSparedPaths } from "../../migrations/index.ts";
import { setAwaitsFiles } from "../../resource-agents/external/unit-server/awaited-files.ts";
import { listRestorable } from "../../resource-agents/reload-losses.ts";
import { withRenewals } from "../certificates/renewals.ts";
import { listLoneCertificates } from "../certificates/review-deployment.ts";
import { openKnownDigests } from "../drift/known-digests.ts";
import { checkNumbers } from "../files/check-readers.ts";
import {
  checkFiles,
  checkPutting,
  checkSpace,
  putFiles,
  scanForPutting,
} from "../files/put-files.ts";
import { Stopped, toStop, unlessFull } from "../files/stopped.ts";
import { isGenerated } from "../plan/by-products.ts";
import { openDataFinder } from "../plan/written-files.ts";
import { forgetAttempt } from "./attempt-mark.ts";
import {
  commitContent,
  describeMade,
  forgetContent,
  forgetEdits,
  prepareContent,
  putOwnContent,
  readSharedAcls,
  undoContent,
} from "./content-steps.ts";
import {
  fetchObjects,
  fetchRevision,
  type Host,
  type Plan,
  serverOf,
  storeFiles,
} from "./deploy-host.ts";
import { closeDrafts, keepDraft } from "./drafts.ts";

const POLL_MS = 50;
/** Longest wait for the cluster: for a restart, or for an agent that has just started. */
const WAIT_MAX_MS = 120_000;
const RELOADS_MAX = 3;
/** Paths that are named because they have changed during the deployment. */
const SKIPPED_MAX = 10;

/** One step under way. `note` tells the operator, if one is watching. */
export interface StepContext {
  readonly host: Host;
  readonly plan: Plan;
  readonly deployment: Deployment;
  readonly note: (code: StepNote["code"], value?: string | number, node?: string) => void;
}

/** Makes sure that nothing has changed since the plan, and that all files are here. */
export async function prepare(context: StepContext): Promise<void> {
  const { host, plan } = context;
  const { store } = host;
  const own = ownPart(context);
  // The scope is this host's own, never that of an order.
  const scope = await (await serverOf(host, plan.resource)).readScope(plan.content.layout);
  const list = store.readList(plan.resource);
  const isLatest = list.revisions.every(({ number }) => number < plan.revision.number);
  if (!isLatest || !isDeepStrictEqual(scope, own.scope)) throw new Stopped("changed");
  if (storeFiles(host, plan.resource, own).files !== own.files) throw new Stopped("changed");
  for (const digest of [plan.revision.files, own.fallback, plan.inForce]) {
    await fetchRevision(host, digest);
  }
  await fetchObjects(host, plan.revision.brought === undefined ? [] : [plan.revision.brought]);
  const files = store.readFiles(plan.revision.files);
  const putting = { scope, files, mayExpose: plan.wish.isForced };
  const written = [
    ...checkPutting(putting, store.readFiles(own.files)),
    ...(await prepareContent(host, plan)),
  ];
  // Stored files cannot be given another owner any more.
  if (!plan.wish.isForced && plan.revision.restores === 0) checkNumbers(written);
  // An undo that could not be done would be repeated for ever.
  checkFiles(scope, store.readFiles(own.fallback));
  checkSpace(
    store,
    written.filter(({ kind }) => kind === "file"),
  );
  store.writeList(plan.resource, { ...list, revisions: plan.revisions });
}

/** Puts the files in place, and has the server test them. Gives the paths that it has left. */
export async function put(context: StepContext): Promise<readonly LeftPath[]> {
  const { host, plan, note } = context;
  const { isKept, left } = putOwnContent(host, plan);
  const placeOf = openDataFinder(plan.content.layout);
  // A folder stays for the files in it, which are this host's own or are reported themselves.
  const unmet = left.filter(
    ({ path, why }) =>
      !isGenerated(path) &&
      placeOf(path) === undefined &&
      why !== "filled" &&
      plan.content.reportsSkipped,
  );
  for (const { path, why } of unmet.slice(0, SKIPPED_MAX))
    note(why === "packaged" ? why : "skipped", path);
  replaceFiles(context, plan.revision.files, plan.gone, isKept);
  const { isUntested, files } = ownPart(context);
  // A reload tests the configuration itself, which is enough if that has not changed.
  const isChanged = files !== plan.revision.files;
  // So it is if the plan has tested it on this host a moment ago.
  if (plan.tested?.includes(host.node) && !plan.needsRestart) note("tested");
  else if (!isUntested || isChanged || plan.needsRestart) {
    const problem = await (await serverOf(host, plan.resource)).test(true);
    if (problem !== "") throw new Stopped("testFailed", problem);
    note("tested");
  }
  return left.map(({ path }) => ({ node: host.node, path }));
}

/** Makes the server use the files. One that should run here, and could not, gets a new try. */
export async function load(context: StepContext): Promise<void> {
  const { host, plan } = context;
  const { findPid, readErrors } = await serverOf(host, plan.resource);
  setAwaitsFiles(host.runFolder, plan.resource, false);
  // A new server may still be starting with files that lack its status page. That start will fail.
  if (host.store.readList(plan.resource).inForce === 0 && (await findPid()) !== 0)
    await until(context, ({ isBusy }) => !isBusy);
  const [pid, sinceWallMs] = [await findPid(), Date.now()];
  if (pid !== 0) await renew(context, pid);
  else if ((await host.link.describe(plan.resource)).isCloned) {
    await command(context, "cleanup");
    if (readErrors !== undefined) await expectStart(context, sinceWallMs);
  }
  const errors = (await readErrors?.(sinceWallMs)) ?? "";
  if (errors !== "") context.note("complains", errors);
}

/** Throws if the cluster tries to start the server here and fails. It may have no reason to try. */
async function expectStart(context: StepContext, sinceWallMs: number): Promise<void> {
  await untilStarted(context);
  const detail = await findStartFailure(context, sinceWallMs);
  if (detail !== "") throw new Stopped("loadFailed", "", { detail });
}

/** Waits until the server runs, or the cluster has given up. */
async function untilStarted(context: StepContext): Promise<void> {
  const { findPid } = await serverOf(context.host, context.plan.resource);
  await until(context, async (_, idleMs) => idleMs > ((await findPid()) === 0 ? 1000 : 0));
}

/** The reason of a start that has failed on this host since a time; "": none has. */
async function findStartFailure({ host, plan }: StepContext, sinceWallMs: number) {
  const reply = await host.link.request({ kind: "getStatus" });
  const failure = (reply.kind === "status" ? reply.status.failures : []).find(
    ({ resource, node, operation, atWallMs }) =>
      withoutNumber(resource) === plan.resource &&
      node === host.node &&
      operation === "start" &&
      atWallMs >= sinceWallMs,
  );
  return failure === undefined ? "" : failure.reason || failure.outcome;
}

/** Notes that the revision is in force on this host. */
export function commit(context: StepContext): void {
  const { resource, revisions, content } = context.plan;
  const { left = [] } = context.deployment;
  let { revision } = context.plan;
  unlessFull(() => {
    revision = describeMade(context.host, context.plan, left);
  });
  const marked = revisions.map((one) =>
    one.number === revision.number ? ({ ...revision, state: "deployed" } as const) : one,
  );
  const list = { inForce: revision.number, revisions: marked, scope: ownPart(context).scope };
  // The common state stays what the absent host has, so that it counts as behind when it is back.
  if (!revision.isAlone) unlessFull(() => commitContent(context.host, context.plan, left));
  setAwaitsFiles(context.host.runFolder, resource, false);
  closeDrafts(context.host, resource, revision);
  forgetAttempt(context.host, resource);
  context.host.store.writeList(resource, { ...list, ...(content.site && { site: content.site }) });
}

/** Restores the files, and the server if it may have read the new ones. Only the first can fail. */
export async function undo(context: StepContext): Promise<void> {
  const { host, plan, deployment, note } = context;
  const own = ownPart(context);
  const { resource, revision } = plan;
  // A resource that was deleted meanwhile has no server, and its files go back all the same.
  const cluster = await host.link.describe(resource).catch(() => null);
  const server = await serverOf(host, resource).catch(() => null);
  const read = (digest: string) => host.store.readFiles(host.store.has(digest) ? digest : "");
  if (hasReached(deployment, "put", host.node)) undoContent(host, plan);
  unlessFull(() => forgetContent(host, plan));
  if (!revision.isAlone) unlessFull(() => forgetEdits(host, plan, deployment));
  // All that a deployment changes on its leader is a certificate that the peer has renewed.
  const isSource = host.node === deployment.leader && revision.restores === 0 && !plan.handedIn;
  const isReplaced = !isSource && listChanges(read(own.files), read(revision.files)).length > 0;
  const hasEdit = own.fallback !== own.files && !isReplaced;
  const work = decideUndo(deployment, {
    ...{ node: host.node, hasEdit, isCloned: cluster?.isCloned === true },
    ...{ pidBefore: own.pid, pid: (await server?.findPid()) ?? 0 },
  });
  if (work === "nothing") return void host.link.tell({ kind: "filesWhole" });
  // An earlier edit that the revision has replaced comes back, unless the server would load it now.
  const base = isReplaced && work === "files" ? own.files : own.fallback;
  const isBad = isReplaced || (deployment.stop !== null && blamesEdit(deployment.stop, host.node));
  keepDraft(host, resource, { revision: revision.number, files: own.files, base, isBad });
  const had = byPath(read(own.files));
  const added = plan.handedIn?.added.filter((path) => !had.has(path)) ?? [];
  replaceFiles(context, base, added);
  host.link.tell({ kind: "filesWhole" });
  try {
    await until(context, ({ isSettled }) => isSettled);
    const { findPid } = await serverOf(host, plan.resource);
    const isLoaded = work === "server" || (await findPid()) !== own.pid;
    for (let tries = 1; isLoaded; tries++) {
      const pid = await findPid();
      const error = pid === 0 ? "" : await renew(context, pid).catch((each: unknown) => each);
      if (error === undefined || (pid === 0 && own.pid === 0)) break;
      if (tries === RELOADS_MAX) throw error;
      // The new files may have ended the server, and have failed its next start too.
      await until(context, ({ isBusy }) => !isBusy);
      if ((await findPid()) !== 0) await sleep(tries * 500);
      else {
        await command(context, "cleanup");
        await untilStarted(context);
        if ((await findPid()) === 0) return;
        break;
      }
    }
    if (own.fallback !== plan.revision.files) note("restored");
  } catch (error) {
    // Without an operator to read the note, the status reports the server or its unread files.
    note("stuck", toStop(error, host.node).subject || "the server does not run");
  }
}

function replaceFiles(
  context: StepContext,
  digest: string,
  gone: readonly string[],
  isKept = false,
): void {
  const { host, plan, deployment, note } = context;
  const { store } = host;
  // The leader keeps the edits of a deployment that is taken back; the follower has only copies.
  const copies = host.node === deployment.leader && !plan.handedIn ? "" : plan.revision.files;
  const isUndo = deployment.stop !== null;
  const isFirst = host.node !== deployment.leader && store.readList(plan.resource).inForce === 0;
  // An edit that a folder overwrites is kept, also if the revision in force has it.
  const edited = new Set(isUndo ? [] : plan.handedIn?.edited);
  const known = (isFirst && !isUndo ? [] : [plan.inForce, copies])
    .flatMap((one) => store.readFiles(one))
    .filter(({ path }) => !edited.has(path));
  const keptFolder = store.keptFolder(plan.resource, plan.revision.number);
  const { scope, files: before } = ownPart(context);
  // An ACME client may have renewed since the plan, above all before an undo after a crash.
  const judged = [before, plan.revision.files].flatMap((one) =>
    store.readFiles(store.has(one) ? one : ""),
  );
  const wanted = store.readFiles(digest);
  const present = scanForPutting(
    { scope, files: wanted, gone },
    openKnownDigests(host.stateFolder, plan.resource),
  );
  const files = withRenewals(store, scope, wanted, { judged, present });
  const putting = {
    scope,
    files,
    // A renewal may have files of its own.
    ...(isDeepStrictEqual(files, wanted) && { present }),
    gone,
    known,
    mayExpose: isUndo || plan.wish.isForced,
    isUndo,
    written: listSparedPaths(plan),
    common: isUndo || plan.revision.restores !== 0 ? undefined : readSharedAcls(host, plan),
    surveyed: { files: judged, onEdit: isUndo ? "leave" : "stop" } as const,
  };
  if (putFiles(store, { ...putting, keptFolder, isFirst }) || isKept) note("kept", keptFolder);
}

/** Reloads or restarts through the cluster, which so expects what happens to the server. */
async function renew(context: StepContext, pid: number): Promise<void> {
  const { host, plan, note, deployment } = context;
  if (!plan.needsRestart) {
    const how = await reload(context);
    if (deployment.stop === null) note("loaded", how);
    return;
  }
  const sinceWallMs = Date.now();
  await command(context, "restartResource");
  const { findPid } = await serverOf(host, plan.resource);
  await until(context, async ({ isBusy }) => !isBusy && (await findPid()) !== pid);
  await untilStarted(context);
  if ([0, pid].includes(await findPid())) {
    throw new Stopped("loadFailed", "", { detail: await findStartFailure(context, sinceWallMs) });
  }
  if (deployment.stop === null) note("restarted");
}

/** Keeps runtime changes if only certificates change. Returns a note; "": a plain reload. */
async function reload(context: StepContext): Promise<string> {
  const { host, plan } = context;
  const { files, fallback, unread } = ownPart(context);
  const server = await serverOf(host, plan.resource);
  const lists = [files, fallback, plan.inForce].filter((one) => one !== "" && host.store.has(one));
  const lone = listLoneCertificates({
    paths: server.hasCertificateSocket ? ((await server.listPaths()) ?? []) : [],
    next: host.store.readFiles(plan.revision.files),
    bases: lists.map((one) => host.store.readFiles(one)),
    unread: unread.paths,
  });
  const taken = lone.length > 0 && (await server.commitCertificates(lone));
  if (typeof taken === "number" && taken > 0) return "has loaded the certificate without a reload";
  const kept = lone.length > 0 ? listRestorable(await server.findReloadLosses()) : [];
  const { lost } = await server.keepRuntime(kept, () => command(context, "reloadResource"));
  return lost.length === 0
    ? ""
    : `reloaded, which dropped the runtime changes to ${lost.join(", ")}`;
}

async function command(
  { host, plan }: StepContext,
  kind: Command["kind"] & ("cleanup" | "restartResource" | "reloadResource"),
): Promise<void> {
  const { resource, revision } = plan;
  const verb = { cleanup: "clean up", restartResource: "restart", reloadResource: "reload" }[kind];
  const reply = await host.link.request({
    kind: "command",
    command: { kind, resource, node: host.node },
    by: `deployment ${revision.number}`,
    atWallMs: Date.now(),
    asked: { command: `${verb} ${resource} on ${host.node}`, at: "" },
  });
  if (reply.kind === "failed") throw new Stopped("loadFailed", reply.text);
  if (reply.kind !== "refused") return;
  throw new Stopped("loadFailed", reply.problems.map(renderProblem).join("; "));
}

/** Waits for a condition, which also learns for how long the cluster has done nothing. */
export async function until(
  { host, plan }: { readonly host: Host; readonly plan: Pick<Plan, "resource"> },
  holds: (cluster: DeployedServer, idleMs: number) => boolean | Promise<boolean>,
  maxMs = WAIT_MAX_MS,
): Promise<void> {
  for (let [waitedMs, idleMs] = [0, 0]; waitedMs < maxMs; waitedMs += POLL_MS) {
    const cluster = await host.link.describe(plan.resource);
    idleMs = cluster.isBusy ? 0 : idleMs + POLL_MS;
    if (await holds(cluster, idleMs)) return;
    await sleep(POLL_MS);
  }
}

function ownPart({ host, plan, deployment }: StepContext) {
  return plan.hosts[host.node === deployment.leader ? 0 : 1];
}
