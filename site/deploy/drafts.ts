/** Keeps the edits that deployments have stopped on this host, and brings them back. */

import {
  addDraft,
  applyDraft,
  blamesEdit,
  type DeployNews,
  type DeployRequest,
  type DeployStop,
  type Draft,
  type Drafts,
  type FileEntry,
  listChanges,
  type Revision,
  type ShownDraft,
} from "../../agent/core/deployment/index.ts";
import { stampFiles } from "../../linux/host-checks/index.ts";
import { hasContentInFiles } from "../../migrations/index.ts";
import { putFiles } from "../files/put-files.ts";
import { scanFiles } from "../files/scan-files.ts";
import { Stopped, unlessFull } from "../files/stopped.ts";
import { type Host, serverOf } from "./deploy-host.ts";
import { readOwnLayout } from "./survey-content.ts";

/** Paths of a refused edit that are watched for a correction. */
const STAMPED_MAX = 50;

/** Notes an edit that is about to be taken back. */
export function keepDraft(host: Host, resource: string, draft: Omit<Draft, "path" | "pathCount">) {
  const changes = listChanges(host.store.readFiles(draft.base), host.store.readFiles(draft.files));
  const path = changes.at(-1)?.path;
  if (path === undefined) return;
  update(host, resource, (old) => addDraft(old, { ...draft, path, pathCount: changes.length }));
}

/** Notes an edit that stays in place, if the stop has shown that it is bad. */
export function noteRefused(
  host: Host,
  resource: string,
  stop: DeployStop,
  changes: Revision["changes"],
) {
  if (!blamesEdit(stop, host.node) || changes.length === 0) return;
  update(host, resource, (old) => ({ ...old, refused: stampEdit(changes) }));
}

/** Forgets the drafts whose changes are part of a revision that has come into force. */
export function closeDrafts(host: Host, resource: string, { files }: Revision): void {
  const inForce = host.store.readFiles(files);
  const isOpen = (draft: Draft): boolean =>
    listChanges(inForce, applyDraft(inForce, readDraft(host, draft))).length > 0;
  update(host, resource, (old) => ({ takenBack: old.takenBack.filter(isOpen), refused: null }));
}

/** The edits that were taken back on this host, without the digests of their files. */
export function listDrafts({ store }: Host, resource: string): readonly ShownDraft[] {
  const { takenBack } = store.readDrafts(resource);
  return takenBack.map(({ revision, path, pathCount }) => ({ revision, path, pathCount }));
}

/** Serves `lbctl resource draft`: lists the drafts, or brings one back, or drops it. */
export async function serveDraft(host: Host, request: DeployRequest): Promise<DeployNews> {
  const { store } = host;
  const { resource } = (await host.link.describe(request.resource)).order;
  const drafts = store.readDrafts(resource);
  if (request.kind === "drafts") return { kind: "drafts", drafts: drafts.takenBack };
  const draft = drafts.takenBack.findLast(
    ({ revision }) => revision === (request.revision ?? revision),
  );
  if (draft === undefined) throw new Stopped("noDraft", String(request.revision ?? ""));
  const sides = readDraft(host, draft);
  const made = store.readList(resource).revisions.find(({ number }) => number === draft.revision);
  const hasContent = made !== undefined && hasContentInFiles(made);
  const scope = await (await serverOf(host, resource)).readScope(
    hasContent ? undefined : await readOwnLayout(host, resource),
  );
  const keptFolder = store.keptFolder(resource, draft.revision);
  const restore = (): boolean => {
    const singles = [...sides.base, ...sides.files].flatMap((one) =>
      one.isSingle ? one.path : [],
    );
    const files = applyDraft(scanFiles(scope, singles).files, sides);
    return putFiles(store, {
      scope,
      files,
      gone: [],
      known: sides.base,
      keptFolder,
      mayExpose: true,
    });
  };
  const kept = request.kind === "restore" && restore() ? keptFolder : "";
  const takenBack = drafts.takenBack.filter((one) => one !== draft);
  const isBad = request.kind === "restore" && draft.isBad;
  const refused = isBad ? stampEdit(listChanges(sides.base, sides.files)) : drafts.refused;
  store.writeDrafts(resource, { takenBack, refused });
  return { kind: request.kind === "restore" ? "restored" : "dropped", draft, kept };
}

function stampEdit(changes: Revision["changes"]): Drafts["refused"] {
  const paths = changes.slice(-STAMPED_MAX).map(({ path }) => path);
  return { stamps: Object.fromEntries(stampFiles(paths.toReversed())) };
}

function readDraft({ store }: Host, draft: Draft): Record<"base" | "files", readonly FileEntry[]> {
  return { base: store.readFiles(draft.base), files: store.readFiles(draft.files) };
}

/** The list of revisions has the edit too, so this record may be lost. */
function update({ store }: Host, resource: string, change: (old: Drafts) => Drafts): void {
  unlessFull(() => store.writeDrafts(resource, change(store.readDrafts(resource))));
}
