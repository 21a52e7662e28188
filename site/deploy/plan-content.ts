/** Works out what a deployment or a rollback does with the content of each host. */

import { dirname, resolve } from "node:path";
import {
  byPath,
  type FileEntry,
  isData,
  isInTree,
  type KeptContent,
  listChanges,
  type Revision,
  type RevisionList,
  type SkippedContent,
} from "../../agent/core/deployment/index.ts";
import { findInnermost, isWithin } from "../../base/index.ts";
import { openWriteTest } from "../../resource-agents/server-process/written-folders.ts";
import type { ContentScan } from "../files/content-files.ts";
import type { Files } from "../files/read-changes.ts";
import { listContents } from "../files/revision-store.ts";
import type { SiteSource } from "../inventory/index.ts";
import {
  applyChanges,
  type ContentChange,
  diffContent,
  mergeContent,
  revertContent,
} from "../plan/content-changes.ts";
import {
  type ContentLayout,
  type HostContent,
  joinLayouts,
  listOutermost,
} from "../plan/content-layout.ts";
import { isSameEntry } from "../plan/three-way.ts";
import { ask, fetchObjects, fetchRevision, type Host } from "./deploy-host.ts";

/** The layout, with the host that content is copied from and the other one. */
export interface AgreedLayout {
  readonly layout: ContentLayout;
  readonly source: HostContent & { readonly node: string };
  readonly target: HostContent & { readonly node: string };
  readonly site: SiteSource;
}

/** The circumstances of a deployment. */
export interface ContentRequest extends AgreedLayout {
  readonly resource: string;
  readonly common: Files;
  /** The files and links that the revision takes care of. */
  readonly configured: ReadonlySet<string>;
  /** The target's revisions. One that has had none gets the source's content as a whole. */
  readonly list: RevisionList;
  /** True if neither host has had one. They may have served the site together all the same. */
  readonly isUndeployed: boolean;
  readonly overwrites: boolean;
  /** For a rollback, the changes that it takes back; see `listUndone`. */
  readonly undone?: readonly (readonly ContentChange[])[];
}

/** The part of a plan that concerns content. */
export interface ContentPlan {
  /** By node. */
  readonly changes: Readonly<Record<string, readonly ContentChange[]>>;
  readonly kept: readonly (KeptContent & { readonly node: string })[];
  readonly skipped: readonly SkippedContent[];
  /** The common state of the content afterwards, and the paths that neither host has any more. */
  readonly common: readonly FileEntry[];
  readonly removed: readonly string[];
  /** The common state of the changed paths before. */
  readonly former: readonly FileEntry[];
  /** The source's entries that say who can reach the written files. */
  readonly folders?: readonly FileEntry[];
}

export const NO_CONTENT: ContentPlan = {
  changes: {},
  kept: [],
  skipped: [],
  common: [],
  removed: [],
  former: [],
};

/** Asks both hosts where their content lies. */
export async function agreeOnLayout(
  host: Host,
  resource: string,
  from: string,
): Promise<AgreedLayout> {
  const to = from === host.node ? host.peer : host.node;
  const asked = { kind: "layout", resource, roots: [], included: [], adopted: [] } as const;
  const source = { ...(await ask(host, from, asked)), node: from };
  const { roots, site, places } = source;
  const hints = {
    roots,
    adopted: site.contentRoots ?? [],
    included: places.map(({ path }) => path),
  };
  const target = { ...(await ask(host, to, { ...asked, ...hints })), node: to };
  return { layout: joinLayouts(source, target), source, target, site };
}

/** The layout by this host alone. */
export async function readOwnLayout(host: Host, resource: string): Promise<ContentLayout> {
  const own = await ask(host, host.node, {
    kind: "layout",
    resource,
    roots: [],
    included: [],
    adopted: [],
  });
  return joinLayouts(own, own);
}

/** The content of both hosts, without the places that one of them could not read. */
export async function scanHosts(
  host: Host,
  given: AgreedLayout & Pick<ContentRequest, "resource" | "configured">,
  paths: readonly string[] = [],
) {
  const { resource, layout, configured } = given;
  const roots = given.source.links.map(([, root]) => root);
  const scan = async (node: string) => {
    const answer = await ask(host, node, {
      kind: "content",
      resource,
      layout,
      paths: [...paths, ...roots],
    });
    await fetchObjects(host, [answer.scan]);
    return { ...host.store.read<ContentScan>(answer.scan), existing: answer.existing, node };
  };
  // One after the other: the peer's process ends when idle, and drops what it has stored.
  const scans = [await scan(given.target.node), await scan(given.source.node)] as const;
  const unread = new Map(
    scans.flatMap((one) => [...one.large, ...one.unsafe]).map((path) => [path, true]),
  );
  const open = (one: (typeof scans)[number]) => {
    const isRead = ({ path }: FileEntry) => !configured.has(path) && !findInnermost(unread, path);
    const files = byPath(one.files.filter(isRead));
    const others = [
      ...one.files.map(({ path }) => path),
      ...one.existing.filter((path) => roots.includes(path)),
    ];
    const unlisted = [...one.unlisted, ...others.filter((path) => !files.has(path))];
    return {
      ...one,
      files,
      unlisted,
      data: byPath(one.data.filter(({ path }) => !configured.has(path))),
    };
  };
  return { target: open(scans[0]), source: open(scans[1]) };
}

type Scans = Awaited<ReturnType<typeof scanHosts>>;

/** Plans the content, and gets the files that the changes and their undo need into the store. */
export async function planContent(host: Host, request: ContentRequest): Promise<ContentPlan> {
  const { layout, undone, common } = request;
  if (layout.tops.length === 0) return NO_CONTENT;
  const links = (undone ?? []).flat().flatMap(({ from }) => (from?.kind === "link" ? from : []));
  const scans = await scanHosts(host, request, links.map(resolveLink));
  const { source, target } = scans;
  const parts =
    undone === undefined
      ? [planCopy(request, scans)]
      : [source, target].map((one) => planRevert(request, one));
  const moving = new Set<string>();
  const secure = async (node: string, all: readonly FileEntry[]): Promise<void> => {
    const entries = all.filter(({ kind, content }) => kind === "file" && !host.store.has(content));
    if (entries.length === 0) return;
    for (const path of await ask(host, node, { kind: "keep", layout, entries })) moving.add(path);
    await fetchObjects(host, listContents(entries.filter(({ path }) => !moving.has(path))));
  };
  for (const { node, changes } of parts) {
    await secure(
      node,
      changes.flatMap(({ from }) => from ?? []),
    );
    await secure(
      source.node,
      changes.flatMap(({ to }) => to ?? []),
    );
  }
  const changes = Object.fromEntries(
    parts.map((one) => [one.node, one.changes.filter(({ path }) => !moving.has(path))]),
  );
  const [ours, theirs] = [
    applyChanges(source.files, changes[source.node] ?? []),
    applyChanges(target.files, changes[target.node] ?? []),
  ];
  const tops = new Map(layout.tops.map((top) => [top, true]));
  const unlisted = new Map([...source.unlisted, ...target.unlisted].map((path) => [path, true]));
  const isListed = (path: string) => findInnermost(tops, path) && !findInnermost(unlisted, path);
  return {
    changes,
    folders: [...source.files.values(), ...source.data.values()].filter(
      ({ kind, mode, parents }) => kind === "folder" && (parents !== undefined || !(mode & 0o001)),
    ),
    former: Object.values(changes)
      .flat()
      .flatMap(({ path }) => common.get(path) ?? []),
    kept: parts.flatMap(({ node, kept }) => kept.map((one) => ({ ...one, node }))),
    skipped: [
      ...listSkipped(layout, scans, changes[target.node] ?? []),
      ...[...moving].map((path) => ({ path, why: "changing", differing: [] }) as const),
    ],
    common: [...new Set([...ours.keys(), ...theirs.keys()])].flatMap(
      (path) => (isSameEntry(ours.get(path), theirs.get(path)) ? ours : common).get(path) ?? [],
    ),
    removed: [...common.keys()].filter(
      (path) => isListed(path) && !ours.has(path) && !theirs.has(path),
    ),
  };
}

function planCopy(request: ContentRequest, { source, target }: Scans) {
  const { common, list, layout } = request;
  const { scope = { trees: [], shared: [], excluded: [] } } = list;
  const isFirst = list.inForce === 0;
  const wasDeployed = (path: string): boolean =>
    scope.content?.some((top) => isWithin(path, top)) ||
    (isInTree(scope, path) && !isData(scope, path));
  // Who includes a folder and deploys it has said which host's files count.
  const added = request.source.places.flatMap(({ path, real }) =>
    wasDeployed(path) ? [] : [path, real],
  );
  const isAdded = (path: string): boolean =>
    source.files.has(path) && !common.has(path) && added.some((top) => isWithin(path, top));
  // A new host gets the uploads once. Later only the folders of a new release are created.
  const seeds = [...source.data.values()].filter(({ path, kind }) => {
    const isUnknown = target.large.some((top) => isWithin(path, top));
    const isPlace = layout.left.some((one) => one.path === path);
    const isEmptyRoot =
      request.source.served.includes(path) && (!isFirst || source.large.includes(path));
    const isWanted = isFirst || (kind === "folder" && isPlace && !target.files.has(dirname(path)));
    return isWanted && !isUnknown && !isEmptyRoot && !target.data.has(path);
  });
  const shared = request.isUndeployed
    ? [...common.values()].filter(({ kind }) => kind !== "folder")
    : [];
  const known = layout.tops.filter((top) => shared.some(({ path }) => isWithin(path, top)));
  const isNew = (path: string): boolean => isFirst && !known.some((top) => isWithin(path, top));
  const seeded = byPath(seeds);
  const merged = mergeContent({
    source: new Map([...source.files, ...seeded]),
    ...{ target: target.files, common, unlisted: target.unlisted, links: request.source.links },
    served: {
      source: request.source.served.filter((root) => !source.unlisted.includes(root)),
      target: request.target.served,
    },
    isOverwritten: (path) => isNew(path) || request.overwrites || seeded.has(path) || isAdded(path),
  });
  return { ...merged, node: target.node };
}

function planRevert(request: ContentRequest, scan: Scans["source"]) {
  const { layout, site, undone = [] } = request;
  const isListed = ({ path }: ContentChange): boolean =>
    layout.tops.some((top) => isWithin(path, top)) &&
    !scan.unlisted.some((one) => isWithin(path, one));
  const patches = undone.map((patch) => patch.filter(isListed));
  const created = new Set(patches.flat().flatMap(({ path, from }) => (from === null ? path : [])));
  const restored = new Set(patches.flat().flatMap(({ path, from }) => (from === null ? [] : path)));
  const isWritable = openWriteTest(site.configs);
  // A release that was copied as a whole stays beside its link, and so do possible uploads.
  const permanent = [
    ...[...layout.tops, ...request.source.served].filter((path) => created.has(path)),
    ...request.source.served.filter(
      (root) => site.contentRoots?.some((one) => isWithin(root, one)) && isWritable(root),
    ),
  ];
  const reverted = revertContent(patches, {
    ...scan,
    isPermanent: (path) => permanent.some((top) => isWithin(path, top)),
    isDangling: (link) =>
      request.source.links.some(([path]) => path === link.path) &&
      (link.kind !== "link" ||
        !(scan.existing.includes(resolveLink(link)) || restored.has(resolveLink(link)))),
  });
  return { ...reverted, node: scan.node };
}

function resolveLink({ path, content }: FileEntry): string {
  return resolve(dirname(path), content);
}

function listSkipped(
  layout: ContentLayout,
  { source, target }: Scans,
  changes: readonly ContentChange[],
) {
  const made = new Set(changes.map(({ path }) => path));
  const large = [...source.large, ...target.large];
  const differing = diffContent(target.data, source.data)
    .map(({ path }) => path)
    .filter((path) => !made.has(path) && !large.some((top) => isWithin(path, top)));
  const reasons = new Map([
    ...large.map((path) => [path, "too-large"] as const),
    ...[...source.unsafe, ...target.unsafe].map((path) => [path, "unsafe"] as const),
    ...layout.left.map(({ path, why }) => [path, why] as const),
  ]);
  return listOutermost([...reasons.keys()]).flatMap((path): readonly SkippedContent[] => {
    const why = reasons.get(path) ?? "other";
    if (why === "other") return [];
    const inside = differing.filter((one) => isWithin(one, path));
    return [{ path, why, differing: why === "writable" && large.includes(path) ? null : inside }];
  });
}

/** The content changes of those deployments since a revision that changed nothing else. */
export async function listUndone(
  host: Host,
  revisions: readonly Revision[],
  back: { readonly to: number; readonly isContent: (path: string) => boolean },
): Promise<readonly (readonly ContentChange[])[]> {
  const { store } = host;
  const readPatch = async ({ content, files, replaces }: Revision) => {
    if (content === "") return [];
    if (content !== undefined) {
      await fetchObjects(host, [content]);
      const changes = store.read<readonly ContentChange[]>(content);
      await fetchObjects(host, listContents(changes.flatMap(({ from }) => from ?? [])));
      return changes;
    }
    // Up to release 0.4.0, each revision has the whole content.
    const before = revisions.find((one) => one.number === replaces && one.content === undefined);
    if (before === undefined) return [];
    for (const digest of [before.files, files]) await fetchRevision(host, digest);
    const [from, to] = [store.readFiles(before.files), store.readFiles(files)];
    const changed = new Set(listChanges(from, to).map(({ path }) => path));
    if (![...changed].every(back.isContent)) return [];
    return diffContent(byPath(from), byPath(to)).filter(({ path }) => changed.has(path));
  };
  const patches: (readonly ContentChange[])[] = [];
  for (const one of revisions) {
    if (one.number > back.to && one.state === "deployed") patches.push(await readPatch(one));
  }
  return patches;
}
