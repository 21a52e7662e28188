/** Reads the content of both hosts, and gets the files that a plan needs into the store. */

import { isDeepStrictEqual } from "node:util";
import {
  byPath,
  type FileEntry,
  findWithdrawal,
  type Revision,
} from "../../agent/core/deployment/index.ts";
import { isWithin } from "../../base/index.ts";
import {
  listContentAmongFiles,
  listLeftOfTarget,
  openContentChanges,
} from "../../migrations/index.ts";
import { openWriteTest } from "../../resource-agents/server-process/written-folders.ts";
import { listContents } from "../files/revision-store.ts";
import { Stopped } from "../files/stopped.ts";
import type { SiteSource } from "../inventory/index.ts";
import type { ContentChange } from "../plan/content-changes.ts";
import {
  type ContentLayout,
  type ContentScan,
  type HostContent,
  joinLayouts,
} from "../plan/content-layout.ts";
import type { ContentPlan, ScannedHost } from "../plan/plan-content.ts";
import type { PairSurvey, PublishedPages } from "../plan/plan-site.ts";
import { ask, askTogether, fetchObjects, type Host, isStillStored } from "./deploy-host.ts";

/** Pages that both hosts have changed, and that are looked into. */
const RIVALS_MAX = 20;

/** The layout, with the host that content is copied from and the other one. */
export interface AgreedLayout {
  readonly layout: ContentLayout;
  readonly source: HostContent & { readonly node: string };
  readonly target: HostContent & { readonly node: string };
  readonly site: SiteSource;
}

/** Asks both hosts where their content lies. */
export async function agreeOnLayout(
  host: Host,
  resource: string,
  from: string,
): Promise<AgreedLayout> {
  const to = from === host.node ? host.peer : host.node;
  const asked = { kind: "layout", resource, roots: [], included: [], adopted: [] } as const;
  const [ofSource, unhinted] = await askTogether(host, from, asked);
  const source = { ...ofSource, node: from };
  const { site } = source;
  const hints = toHints(source);
  // Hosts usually have the same configuration, and the hints then tell the target nothing new.
  const isSame = isDeepStrictEqual(hints, toHints(unhinted));
  const target = { ...(isSame ? unhinted : await ask(host, to, { ...asked, ...hints })), node: to };
  const layout = joinLayouts(source, target, listLeftOfTarget(source, target));
  return { layout, source, target, site };
}

function toHints({ roots, site, places }: HostContent & { readonly site: SiteSource }) {
  return { roots, adopted: site.contentRoots ?? [], included: places.map(({ path }) => path) };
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

/** Has both hosts list their content, and say which of `paths` exist. */
export async function scanHosts(
  host: Host,
  { resource, layout, source, target, site }: AgreedLayout & { readonly resource: string },
  paths: readonly string[] = [],
  withData = false,
) {
  const asked = [...paths, ...source.links.map(([, root]) => root), ...(source.ofReleases ?? [])];
  const request = { kind: "content", resource, layout, paths: asked } as const;
  const ofSource = { ...request, ...(withData && { withData }) };
  // The peer is asked first, so that both work at once.
  const askOf = (node: string) => ask(host, node, node === source.node ? ofSource : request);
  const [other, own] = await Promise.all([askOf(host.peer), askOf(host.node)]);
  const answers = target.node === host.node ? ([own, other] as const) : ([other, own] as const);
  const open = async (one: AgreedLayout["source"], first: (typeof answers)[number]) => {
    const isStored = await isStillStored(fetchObjects(host, [first.scan]));
    const { scan, existing } = isStored ? first : await askOf(one.node);
    await fetchObjects(host, [scan]);
    return { ...one, scan: host.store.read<ContentScan>(scan), existing };
  };
  const isWritable = openWriteTest(site.configs);
  const writableRoots = source.served.filter(
    (root) => site.contentRoots?.some((one) => isWithin(root, one)) && isWritable(root),
  );
  const scans = { target: await open(target, answers[0]), source: await open(source, answers[1]) };
  return { layout, writableRoots, ...scans };
}

/** Has both hosts look for their own times of writing in these files. */
export async function withUndated(
  host: Host,
  pair: PairSurvey,
  paths: ReadonlySet<string>,
): Promise<PairSurvey> {
  const mark = async (node: string, all: readonly FileEntry[]): Promise<readonly FileEntry[]> => {
    const due = all.filter(({ path, kind }) => kind === "file" && paths.has(path));
    const files = due.map(({ path, content }) => ({ path, content }));
    const found = due.length === 0 ? [] : await ask(host, node, { kind: "undated", files });
    const marked = due.flatMap((one, at) => (found[at] ? { ...one, undated: found[at] } : []));
    return [...byPath([...all, ...marked]).values()];
  };
  const markScan = async (one: ScannedHost): Promise<ScannedHost> => ({
    ...one,
    scan: { ...one.scan, files: await mark(one.node, one.scan.files) },
  });
  const { here, there, content } = pair;
  return {
    ...pair,
    here: { ...here, files: await mark(here.node, here.files) },
    there: { ...there, files: await mark(there.node, there.files) },
    ...(content && {
      content: {
        ...content,
        source: await markScan(content.source),
        target: await markScan(content.target),
      },
    }),
  };
}

/** Stores the files of the changes and of their undo. Gives those that have changed meanwhile. */
export async function secureContent(
  host: Host,
  { layout, source, target }: AgreedLayout,
  planned: { readonly plan: ContentPlan; readonly rivals: readonly ContentChange[] },
): Promise<ReadonlySet<string>> {
  const moving = new Set<string>();
  const secure = async (node: string, all: readonly FileEntry[]): Promise<void> => {
    const entries = all.filter(({ kind, content }) => kind === "file" && !host.store.has(content));
    if (entries.length === 0) return;
    for (const path of await ask(host, node, { kind: "keep", layout, entries })) moving.add(path);
    await fetchObjects(host, listContents(entries.filter(({ path }) => !moving.has(path))));
  };
  for (const [node, own] of Object.entries(planned.plan.changes)) {
    const changes = [...own, ...(node === target.node ? planned.rivals.slice(0, RIVALS_MAX) : [])];
    await secure(
      node,
      changes.flatMap(({ from }) => from ?? []),
    );
    await secure(
      source.node,
      changes.flatMap(({ to }) => to ?? []),
    );
  }
  return moving;
}

/**
 * The changes of the content by the deployments since a revision, oldest first. Those after
 * `stoppedAfter` count even if they were stopped, because their leader has kept its files.
 */
export async function listPublished(
  host: Host,
  revisions: readonly Revision[],
  back: {
    readonly to: number;
    readonly isContent: (path: string) => boolean;
    readonly stoppedAfter?: number | undefined;
    /** True: nothing is to be taken back, so the former files are not fetched. */
    readonly isListOnly?: true;
  },
): Promise<readonly PublishedPages[]> {
  const { store } = host;
  const readPatch = async ({ content, pages }: Revision): Promise<readonly ContentChange[]> => {
    const digest = content || pages;
    if (!digest) return [];
    await fetchObjects(host, [digest]);
    return store.open(digest, openContentChanges);
  };
  const readAmongFiles = async (from: Revision, to: Revision) => {
    await fetchObjects(host, [from.files, to.files]);
    const [before, after] = [store.readFiles(from.files), store.readFiles(to.files)];
    return listContentAmongFiles({ before, after }, back.isContent);
  };
  /** A host that has joined since lacks the objects of a revision. */
  const unlessLost = async (reading: Promise<readonly ContentChange[]>) => {
    try {
      const changes = await reading;
      const former = back.isListOnly ? [] : changes.flatMap(({ from }) => from ?? []);
      await fetchObjects(host, listContents(former));
      return changes;
    } catch (error) {
      if (error instanceof Stopped && error.stop.code === "failed") return [];
      throw error;
    }
  };
  const read = async (revision: Revision): Promise<PublishedPages> => {
    const before = revisions.find(({ number }) => number === revision.replaces);
    const isFirstCopy = before === undefined || (before.state === "found" && before.replaces === 0);
    const isOfFiles = !back.isListOnly && before !== undefined && before.files !== revision.files;
    const changes = [
      ...(await unlessLost(readPatch(revision))),
      ...(isOfFiles ? await unlessLost(readAmongFiles(before, revision)) : []),
    ];
    const isKnown = changes.length > 0 || isFirstCopy || revision.pages === "";
    const lost = isKnown ? [] : revision.changes.map(({ path }) => path).filter(back.isContent);
    const earlier = revisions.filter(({ number }) => number < revision.number);
    const wentBack = revision.restores !== 0 && findWithdrawal(earlier, revision.restores) === 0;
    return { changes, wentBack, lost };
  };
  const published: PublishedPages[] = [];
  for (const one of revisions) {
    const isLeftBehind =
      one.state === "stopped" && one.restores === 0 && one.number > (back.stoppedAfter ?? Infinity);
    if (one.number > back.to && (one.state === "deployed" || isLeftBehind))
      published.push(await read(one));
  }
  return published;
}
