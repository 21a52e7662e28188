/** A plan in the form that `lbctl` shows. */
import {
  byPath,
  type DeployedServer,
  type FileEntry,
  findWithdrawal,
  listChanges,
  type ShownPlan,
} from "../../agent/core/deployment/index.ts";
import { compareText } from "../../base/index.ts";
import { type Files, showAccess, showChange } from "../files/read-changes.ts";
import type { RevisionStore } from "../files/revision-store.ts";
import { toFileChange } from "../plan/content-changes.ts";
import { NAMED_MAX } from "../plan/list-revisions.ts";
import type { PairSurvey, SitePlan } from "../plan/plan-site.ts";
import { sumUpByFolder } from "../plan/sum-up.ts";
import { isSameEntry } from "../plan/three-way.ts";
import type { Plan } from "./deploy-host.ts";
import type { Folder } from "./from-folder.ts";

/** Changes whose lines are shown. */
const SHOWN_MAX = 40;

export function showPlan(
  { resource, revision, revisions, hosts, first, needsRestart, sparesLeader, isInPlace }: Plan,
  { holders, handsOver }: DeployedServer,
) {
  const isMoving =
    hosts.every(({ pid }) => pid !== 0) &&
    holders.some((one) => one === first || (needsRestart && !sparesLeader && !isInPlace));
  const order = hosts[0].node === first ? hosts : hosts.toReversed();
  return {
    resource,
    revision: revision.number,
    restores: revision.restores,
    replaces: revision.replaces,
    withdrawnBy: revision.restores === 0 ? 0 : findWithdrawal(revisions, revision.restores),
    nodes: (revision.isAlone ? hosts.slice(0, 1) : order).map((one) => one.node),
    needsRestart,
    ...(isInPlace && { isInPlace }),
    ...(revision.commit?.hasUncommittedChanges && { hasUncommittedChanges: true as const }),
    move: !isMoving ? "none" : handsOver ? "handover" : "stop",
    isTried: order[0]?.pid !== 0,
  } as const;
}

/** The changes with their lines: first those of the configuration. `isFull`: without a limit. */
export function showChanges(
  store: RevisionStore,
  { pair, site, folder }: { pair: PairSurvey; site: SitePlan; folder: Folder | null },
  isFull: boolean,
): Pick<ShownPlan, "changes" | "changeCount" | "content" | "modes"> {
  const { patch, plan } = site.content;
  // Their modes tell which files may be shown.
  const folders = plan.common.filter(({ kind }) => kind === "folder");
  const old = byPath([...folders, ...site.base, ...patch.flatMap(({ from }) => from ?? [])]);
  const next = byPath([...folders, ...site.files, ...patch.flatMap(({ to }) => to ?? [])]);
  const pages = patch.map(toFileChange);
  const all: readonly (Omit<ShownPlan["changes"][number], "lines"> & { from?: Files })[] = [
    ...(folder && !site.areBothEdited ? listByHost(pair, site) : site.changes),
    ...pages.map((one) => ({ ...one, isContent: true }) as const),
  ];
  const changes = (isFull ? all : all.slice(0, NAMED_MAX)).map(({ from = old, ...one }, at) => ({
    ...one,
    lines: isFull || at < SHOWN_MAX ? showChange(store, one.path, from, next) : [],
  }));
  const tops = pair.content?.layout.tops ?? [];
  const modes = all.flatMap(({ path, how, from = old, isContent }) =>
    isContent || (how !== "changed" && !folder) ? [] : showMode(from.get(path), next.get(path)),
  );
  return {
    ...{ changes, changeCount: all.length, content: sumUpByFolder(pages, tops) },
    ...(modes.length > 0 && { modes: [...new Map(modes.map((one) => [one.path, one])).values()] }),
  };
}

/** Another owner or mode, or those of a new entry that is closed to other users. */
function showMode(
  old: FileEntry | undefined,
  next: FileEntry | undefined,
): NonNullable<ShownPlan["modes"]> {
  if (next === undefined || next.kind === "link") return [];
  const shown = { path: next.path, after: showAccess(next) };
  if (old?.kind !== next.kind) return next.mode & 0o004 ? [] : [shown];
  return showAccess(old) === shown.after ? [] : [{ ...shown, before: showAccess(old) }];
}

/** A folder changes both hosts. Where they differ, each has a change of its own. */
function listByHost({ here, there, isDeployed }: PairSurvey, { files, gone }: SitePlan) {
  const [ours, theirs] = [byPath(here.files), byPath(there.files)];
  const isAlike = (path: string): boolean => isSameEntry(ours.get(path), theirs.get(path));
  return [here, there]
    .flatMap(({ node, files: present }) =>
      listChanges(present, files, gone).flatMap((one) => {
        const from = node === here.node ? ours : theirs;
        if (!isDeployed(one.path) || (isAlike(one.path) && from === theirs)) return [];
        return { ...one, from, ...(!isAlike(one.path) && { node }) };
      }),
    )
    .sort((a, b) => compareText(a.path, b.path));
}
