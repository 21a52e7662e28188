/** The part of a host's steps that concerns content, and the state that both hosts have. */

import {
  byPath,
  type Deployment,
  type FileEntry,
  hasReached,
  isData,
  type LeftPath,
  listChanges,
  type Revision,
} from "../../agent/core/deployment/index.ts";
import { listSparedPaths } from "../../migrations/index.ts";
import { recordCommonState } from "../drift/baseline.ts";
import { checkContent, locateContent, putContent } from "../files/content-files.ts";
import { listContents } from "../files/revision-store.ts";
import { checkWriting } from "../files/write-entries.ts";
import { withSharedAcl } from "../plan/choose-acl.ts";
import { diffContent } from "../plan/content-changes.ts";
import { type ContentPlan, NO_CONTENT } from "../plan/plan-content.ts";
import { listAgreed, withoutLeft } from "../plan/record-outcome.ts";
import { fetchObjects, type Host, type Plan } from "./deploy-host.ts";
import { readShared } from "./survey-hosts.ts";

/** Gets all that the changes and their undo need. Gives the entries that this host will write. */
export async function prepareContent(host: Host, plan: Plan): Promise<readonly FileEntry[]> {
  const { content, revision } = plan;
  await fetchObjects(
    host,
    [content.plan, revision.content || revision.pages || ""].filter(Boolean),
  );
  const { changes, folders } = readOwn(host, plan);
  checkContent(content.layout, changes, host.closed);
  const written = changes.flatMap(({ to }) => to ?? []);
  await fetchObjects(
    host,
    listContents([...written, ...changes.flatMap(({ from }) => from ?? [])]),
  );
  const [files, locate] = [[...folders, ...written], locateContent(content.layout)];
  checkWriting({ written, files, locate, mayExpose: plan.wish.isForced });
  return written;
}

/** `isKept`: there are copies of files that only this host had. */
export function putOwnContent(host: Host, plan: Plan): ReturnType<typeof putContent> {
  const { changes, folders } = readOwn(host, plan);
  if (changes.length === 0) return { isKept: false, left: [] };
  const { common } = readShared(host, plan.resource);
  const keptFolder = host.store.keptFolder(plan.resource, plan.revision.number);
  // What goes back in time, or belongs to a joining host, may exist nowhere else afterwards.
  const isUpdate = plan.revision.restores === 0 && host.store.readList(plan.resource).inForce !== 0;
  const keeping = {
    known: isUpdate ? [...common.values()] : [],
    common: plan.revision.restores === 0 ? common : undefined,
    keptFolder,
    folders,
    mayExpose: plan.wish.isForced,
    onLateEdit: "leave",
  } as const;
  return putContent(host.store, plan.content.layout, changes, keeping);
}

/** Takes back what `putOwnContent` has done, however far that got. */
export function undoContent(host: Host, plan: Plan): void {
  const made = readOwn(host, plan).changes;
  const changes = made.map(({ path, from, to }) => ({ path, from: to, to: from }));
  if (changes.length === 0) return;
  const known = changes.flatMap(({ from }) => from ?? []);
  const keptFolder = host.store.keptFolder(plan.resource, plan.revision.number);
  putContent(host.store, plan.content.layout, changes, {
    known,
    keptFolder,
    mayExpose: true,
    isUndo: true,
    onLateEdit: "leave",
  });
}

/** A comparison may have seen the new content on both hosts, and take its undo for an edit. */
export function forgetContent(host: Host, plan: Plan): void {
  const { changes, former } = readContentPlan(host, plan);
  const paths = Object.values(changes).flatMap((all) => all.map(({ path }) => path));
  if (paths.length > 0) recordCommonState(host.stateFolder, plan.resource, former, paths);
}

/** An undo that takes back an edit which both hosts had is no edit of that host. */
export function forgetEdits(host: Host, { hosts, resource }: Plan, deployment: Deployment): void {
  const { store } = host;
  const loaded = hosts.filter(({ node }) => hasReached(deployment, "load", node));
  const undone = loaded.filter(({ files, fallback }) => files !== fallback);
  // A host has its own files and those of the revision, which are the leader's.
  const isAtHand = (digest: string): boolean => digest !== "" && store.has(digest);
  if (undone.length === 0 || !hosts.every(({ files }) => isAtHand(files))) return;
  const [ours = [], theirs = []] = hosts.map(({ files }) => store.readFiles(files));
  const differing = new Set(diffContent(byPath(ours), byPath(theirs)).map(({ path }) => path));
  for (const { fallback } of undone.filter((one) => isAtHand(one.fallback))) {
    const former = byPath(store.readFiles(fallback));
    const changes = listChanges(ours, [...former.values()]);
    const paths = changes.flatMap(({ path }) => (differing.has(path) ? [] : path));
    const entries = paths.flatMap((path) => former.get(path) ?? []);
    if (paths.length > 0) recordCommonState(host.stateFolder, resource, entries, paths);
  }
}

/** The revision with the changes that the hosts have really made. */
export function describeMade(host: Host, plan: Plan, left: readonly LeftPath[]): Revision {
  if (left.length === 0) return plan.revision;
  const store = (patch: object): string => host.store.write(patch);
  return withoutLeft(plan.revision, readContentPlan(host, plan), left, store);
}

/** Records all that the deployment has made the same on both hosts. */
export function commitContent(host: Host, plan: Plan, left: readonly LeftPath[]): void {
  const { store } = host;
  const { hosts, inForce, gone } = plan;
  const { entries, removed } = listAgreed(readContentPlan(host, plan), left);
  const written = new Set(listSparedPaths(plan));
  const all = withSharedAcls(host, plan);
  const files = all.filter(({ path }) => !written.has(path));
  const dropped = listChanges(store.readFiles(inForce), all, gone).filter(
    ({ path, how }) => how === "removed" && !written.has(path),
  );
  recordCommonState(
    host.stateFolder,
    plan.resource,
    [...files.filter(({ path }) => !hosts.some(({ scope }) => isData(scope, path))), ...entries],
    [...dropped.map(({ path }) => path), ...removed],
  );
}

/** The common state, if this host has an ACL in its configuration. It may be long. */
export function readSharedAcls(host: Host, { hosts, resource }: Plan) {
  const own = hosts.flatMap(({ node, files }) =>
    node === host.node ? host.store.readFiles(files) : [],
  );
  return own.some(({ acl }) => acl?.length) ? readShared(host, resource).common : undefined;
}

/** The files of the revision. In a rollback the follower may lack the leader's list. */
function withSharedAcls(host: Host, { hosts, revision, resource }: Plan): readonly FileEntry[] {
  const { store } = host;
  const files = store.readFiles(revision.files);
  if (!hosts.every((one) => store.has(one.files))) return files;
  const [ours, theirs] = hosts.map((one) => byPath(store.readFiles(one.files)));
  const hasAcl = ({ path }: FileEntry) =>
    ours?.get(path)?.acl?.length || theirs?.get(path)?.acl?.length;
  if (!files.some(hasAcl)) return files.map((one) => ({ ...one, sharedAcl: [] }));
  const { common } = readShared(host, resource);
  return files.map((one) =>
    withSharedAcl(one, {
      here: ours?.get(one.path),
      there: theirs?.get(one.path),
      base: common.get(one.path),
    }),
  );
}

/** This host's changes, and the source's folders above them. */
function readOwn(host: Host, plan: Plan) {
  const { changes, folders } = readContentPlan(host, plan);
  return { changes: changes[host.node] ?? [], folders };
}

/** A follower may be stopped before it has fetched the plan. */
function readContentPlan({ store }: Host, { content }: Plan): ContentPlan {
  return content.plan !== "" && store.has(content.plan) ? store.read(content.plan) : NO_CONTENT;
}
