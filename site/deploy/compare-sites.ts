/** Requests each site on two sides, for `init`, `join`, a restore and the doctor. */

import { basename, join } from "node:path";
import { setTimeout as sleep } from "node:timers/promises";
import {
  byPath,
  type DeployRequest,
  type FileChange,
  findPageDifference,
  isData,
  isExcluded,
  isProxied,
  joinPages,
  listChanges,
  listUnseen,
  type PageAnswer,
  type PageDifference,
  type PageRequest,
  type ProbedPage,
  type RecordedPages,
  renderPage,
  type SiteComparison,
} from "../../agent/core/deployment/index.ts";
import { addressFamily, isWithin, looksLikeAction } from "../../base/index.ts";
import { listFolder, readText as readFile } from "../../linux/host-checks/index.ts";
import { readText } from "../files/read-changes.ts";
import { realOf } from "../files/real-paths.ts";
import { Stopped } from "../files/stopped.ts";
import { readUndated } from "../files/time-of-writing.ts";
import { diffContent, toFileChange } from "../plan/content-changes.ts";
import { openScans } from "../plan/plan-content.ts";
import {
  ask,
  askTogether,
  fetchObjects,
  type Host,
  isStillStored,
  type Outline,
  type Plan,
  type Survey,
} from "./deploy-host.ts";
import { readPages, toRecorded, writePages } from "./differing-pages.ts";
import {
  canEject,
  EJECTED_MS,
  listWithheld,
  looksEjected,
  mayRequest,
  tryOnStandby,
} from "./ejecting-pages.ts";
import { digestBody } from "./page-content.ts";
import { planProbes, requestPages } from "./probes.ts";
import { type AgreedLayout, agreeOnLayout, readOwnLayout, scanHosts } from "./survey-content.ts";
import { hasCovered } from "./survey-hosts.ts";

const PAGES_MAX = 200;
const FILES_MAX = 50;
/** So many sites are compared within a moment. */
const FEW_SITES = 20;
/** Requests in a row that confirm a difference, so that each backend gets its turn. */
const REPEATS = 8;
/** After this time, pages that still need a confirmation count as not compared. */
const CONFIRMING_MAX_MS = 30_000;

/** A clock on a page has moved on after this time, so the page shows as dynamic. */
const CLOCK_STEP_MS = 1100;

/** A host, and the address at which it is asked; absent: that of each listener. */
type Place = { readonly node: string; readonly ip?: string };
type Side = Outline & Place;
type Sides<One = Side> = readonly [One, One];
type Requester = (side: Place, pages: readonly ProbedPage[]) => Promise<readonly PageAnswer[]>;

/**
 * Changes nothing but the store. A comparison of both hosts also renews the record of differing
 * pages, and then calls `onRecorded` if that has changed.
 */
export async function compareSites(
  host: Host,
  order: DeployRequest,
  onRecorded: () => Promise<void>,
): Promise<SiteComparison> {
  const { resource, compares } = order;
  if (compares === "differingPages") return compareAgain(host, resource, onRecorded);
  const { paths, addresses, holders, isCloned } = await host.link.describe(resource);
  const surveyed = compares === "ownPages" ? null : await surveySides(host, order);
  const sides = surveyed?.sides ?? (await outlineSides(host, resource));
  const [first, second] = sides;
  const masked = [...addresses, ...sides.flatMap((one) => one.identity)];
  const changes = [
    ...(surveyed?.agreed ? await listContentChanges(host, resource, surveyed.agreed) : []),
    ...(surveyed ? await listFileChanges(host, surveyed.sides, masked) : []),
  ];
  const chosen = choosePages(sides, paths);
  // A server without virtual hosts, such as HAProxy, produces no pages.
  const isOwn = (page: ProbedPage): boolean =>
    sides.every(({ served, needs }) => needs?.sites !== undefined && !isProxied(served, page));
  const pages = surveyed ? chosen.pages : chosen.pages.filter(isOwn);
  const how = { gapMs: chosen.gapMs, masked };
  const hasStandby = second.node !== first.node && !holders.includes(second.node);
  const { compared, allowed, failing } = await compareSafely(openRequester(host, how), sides, {
    ...{ pages, paths },
    triesOnStandby: hasStandby && surveyed !== null,
  });
  const at = first.node === host.node ? 0 : 1;
  const differing = compared.flatMap(({ page, difference, bodies, namesHost }) => {
    if (difference === null) return [];
    const source = findStartPage({ ...sides[at], body: bodies[at] }, masked);
    const scope = surveyed?.sides[0].scope;
    const isDeclared = source ? scope && isExcluded(scope, source) : first.needs?.hasCache;
    if (difference.what === "body" && isDeclared) return [];
    return { page, difference, source, counts: isOwn(page) && !namesHost };
  });
  const dated = first.ip === undefined ? await listDated(host, differing) : [];
  const found = differing.filter((one) => !dated.includes(one));
  // While a copy of the server is stopped, nothing new is known about its pages.
  if (first.ip === undefined && !(isCloned && chosen.why?.why === "notRunning")) {
    const counted = found.filter((one) => one.counts && one.difference.what !== "certificate");
    if (await record(host, resource, { ...how, pages: toRecorded(counted, at) }))
      await onRecorded();
  }
  const used = (first.needs?.files ?? []).filter(({ kind }) => /^(?:content|data)$/.test(kind));
  const places = used.flatMap(({ path }) => [path, realOf(path)]);
  // An open port is no answer.
  const pageCount = compared.filter(({ page }) => page.speaks !== "tcp").length;
  const why = pages.length === 0 ? "proxied" : compared.length > 0 ? "noPages" : "unanswered";
  return {
    sides: [nameOf(first), nameOf(second)],
    pageCount,
    ...(pageCount === 0 && { unasked: chosen.why ?? { why, side: "" } }),
    withheld: listUnseen(listWithheld(pages, allowed)).map(({ subject }) => subject),
    failing: failing.map(renderPage),
    pages: found.map(({ page, difference, source }) => {
      const cause = first.ip ? blameLine(first, page) : blameFile(difference, source, changes);
      return { ...difference, url: renderPage(page), cause };
    }),
    files: changes.filter(({ path }) => places.some((place) => isWithin(path, place))),
  };
}

/** True if a comparison of all pages would take long, and could find little after this plan. */
export function hasStaticSites({ hosts, revision }: Plan): boolean {
  const [{ served, needs }] = hosts;
  const isStatic = served.applications?.length === 0 && revision.restores === 0;
  return isStatic && (needs?.sites?.length ?? 0) > FEW_SITES;
}

/** The start pages whose files differ only in their own time of writing. */
async function listDated<Page extends { source: string | undefined; difference: PageDifference }>(
  host: Host,
  pages: readonly Page[],
): Promise<readonly Page[]> {
  const own = pages.flatMap((page) => {
    const path = page.difference.what === "body" ? page.source : undefined;
    const undated = path && readUndated(path);
    return path && undated ? { page, path, undated } : [];
  });
  if (own.length === 0) return [];
  const files = own.map(({ path }) => ({ path }));
  const other = await ask(host, host.peer, { kind: "undated", files });
  return own.flatMap(({ page, undated }, at) => (other[at] === undated ? page : []));
}

function nameOf({ ip, node }: Place): string {
  return ip ?? node;
}

function openRequester(host: Host, how: Pick<RecordedPages, "gapMs" | "masked">): Requester {
  const { gapMs, masked } = how;
  return async ({ node, ip }, some) => {
    const pages = some.map((page) => ({ ...page, host: ip ?? page.host }));
    return requestPages(host, node, pages, { gapMs, masked });
  };
}

/** Compares the pages that no balancer can take amiss, and those that work on the standby. */
async function compareSafely(
  request: Requester,
  sides: Sides,
  given: {
    readonly pages: readonly ProbedPage[];
    readonly paths: readonly string[];
    readonly triesOnStandby: boolean;
  },
) {
  const [first, second] = sides;
  const configs = sides.map(({ served }) => served);
  const evidence = { configs, requests: toRequests(given.paths), used: first.used };
  const allowed = given.pages.filter((page) => mayRequest(evidence, page, "none"));
  const compared = await comparePages(request, sides, allowed);
  const doubtful = given.triesOnStandby ? given.pages.filter((one) => !allowed.includes(one)) : [];
  const failing: ProbedPage[] = [];
  for await (const batch of tryOnStandby(doubtful, (some) => request(second, some))) {
    const working = [...batch.keys()].filter((page) =>
      mayRequest(evidence, page, isServed(batch.get(page)) ? "works" : "fails"),
    );
    failing.push(...[...batch.keys()].filter((page) => batch.get(page) && !working.includes(page)));
    allowed.push(...working);
    const tried = working.map((page) => batch.get(page) ?? null);
    compared.push(...(await comparePages(request, sides, working, tried)));
  }
  return { compared, allowed, failing };
}

/** Requests the recorded pages again. One that a host cannot be asked for stays. */
async function compareAgain(host: Host, resource: string, onRecorded: () => Promise<void>) {
  const before = readPages(host.store, resource) ?? { pages: [], gapMs: 0, masked: [] };
  const none = { sides: [host.node, host.peer] as const, pageCount: 0, pages: [], files: [] };
  if (before.pages.length === 0) return none;
  const outlined = await outlineSides(host, resource);
  const sides: Sides = outlined[0].node === host.node ? outlined : [outlined[1], outlined[0]];
  const pages = sides.some(({ pid }) => pid === 0) ? [] : before.pages.map(({ page }) => page);
  const given = { pages, paths: [], triesOnStandby: false };
  const { compared } = await compareSafely(openRequester(host, before), sides, given);
  const isGone = ({ page }: RecordedPages["pages"][number]): boolean =>
    compared.some((one) => one.page === page && one.difference === null);
  const left = { ...before, pages: before.pages.filter((one) => !isGone(one)) };
  if (writePages(host.store, resource, left)) await onRecorded();
  return { ...none, pageCount: compared.length };
}

/** Replaces the record, whichever host has it. True if that has changed anything. */
async function record(host: Host, resource: string, next: RecordedPages): Promise<boolean> {
  const isChanged = writePages(host.store, resource, next);
  return (await ask(host, host.peer, { kind: "forgetPages", resource })) || isChanged;
}

/**
 * The pages that both sides have answered, each with its confirmed difference. `ofSecond`: the
 * answers that the second side has given already.
 */
async function comparePages(
  request: Requester,
  [first, second]: Sides,
  pages: readonly ProbedPage[],
  ofSecond?: readonly PageAnswer[],
) {
  const probe = async (some: readonly ProbedPage[]) => {
    // Two addresses of one balancer would share its backends in lockstep.
    if (first.node === second.node)
      return [await request(first, some), await request(second, some)] as const;
    return Promise.all([request(first, some), request(second, some)]);
  };
  const [before, after] = ofSecond ? [await request(first, pages), ofSecond] : await probe(pages);
  const mayBeEjected = (page: ProbedPage, at: number): boolean =>
    canEject([second.served], page) && isServed(before[at]) && looksEjected(after[at]);
  const differs = (at: number) => findPageDifference([before[at] ?? null], [after[at] ?? null]);
  // The trial of another path may have ejected the standby's backends.
  if (pages.some(mayBeEjected)) await sleep(EJECTED_MS);
  else if (pages.some((_page, at) => differs(at)?.what === "body")) await sleep(CLOCK_STEP_MS);
  const endsAtMs = performance.now() + CONFIRMING_MAX_MS;
  const answered = pages.flatMap((page, at) => {
    const [one, other] = [before[at], after[at]];
    const isHarmful = differs(at) !== null && canEject([first.served], page) && !isServed(one);
    return one && other && !isHarmful ? { page, one, other, isSuspect: differs(at) !== null } : [];
  });
  // One more request shows a page that is made anew each time, which may be expensive.
  const suspects = answered.filter(({ isSuspect }) => isSuspect);
  const again = suspects.length > 0 ? await probe(suspects.map(({ page }) => page)) : [[], []];
  const compared = [];
  for (const found of answered) {
    const { page, one, other } = found;
    const at = suspects.indexOf(found);
    const ones: PageAnswer[] = [one, again[0]?.[at] ?? null];
    const others: PageAnswer[] = [other, again[1]?.[at] ?? null];
    if (findPageDifference(ones, others) !== null) {
      if (performance.now() > endsAtMs) continue;
      const more = await probe(Array(REPEATS - 1).fill(page));
      ones.push(...more[0]);
      others.push(...more[1]);
    }
    const difference = findPageDifference(ones, others);
    const namesHost = one.namesHost === true && other.namesHost === true;
    compared.push({ page, difference, bodies: [one.body, other.body] as const, namesHost });
  }
  return compared;
}

async function outlineSides(host: Host, resource: string): Promise<Sides> {
  const { node, peer } = host;
  const { peerIs, holders } = await host.link.describe(resource);
  if (peerIs !== "member") throw new Stopped("peerAway", "", { node: peer });
  const [own, other] = await askTogether(host, node, { kind: "outline", resource });
  const sides: Sides = [
    { ...own, node },
    { ...other, node: peer },
  ];
  return holders[0] === peer ? [sides[1], sides[0]] : sides;
}

function isServed(answer: PageAnswer | undefined): boolean {
  return answer?.status !== undefined && answer.status < 500;
}

function toRequests(paths: readonly string[]): readonly PageRequest[] {
  return paths.map((path) => ({ port: null, site: null, path }));
}

async function surveySides(host: Host, { resource, compares }: DeployRequest) {
  const { node, peer } = host;
  const asked = { kind: "survey", resource, names: [], skipsTest: true } as const;
  if (typeof compares === "object") {
    const own = await ask(host, node, { ...asked, layout: await readOwnLayout(host, resource) });
    const sides: Sides<Survey & Place> = [
      { ...own, node, ip: compares[0] },
      { ...own, node, ip: compares[1] },
    ];
    return { sides };
  }
  const { peerIs, holders } = await host.link.describe(resource);
  if (peerIs !== "member") throw new Stopped("peerAway", "", { node: peer });
  // The peer refuses this call during a deployment.
  await ask(host, peer, { kind: "list", resource });
  const agreed = await agreeOnLayout(host, resource, holders[0] ?? node);
  const both = { ...asked, layout: agreed.layout };
  const [ours, early] = await askTogether(host, node, both);
  const isOfUse =
    hasCovered(early, { names: ours.names, paths: [] }) &&
    (await isStillStored(fetchObjects(host, [early.files])));
  const theirs = isOfUse ? early : await ask(host, peer, { ...both, names: ours.names });
  const [own, other] = [
    { ...ours, node },
    { ...theirs, node: peer },
  ];
  await fetchObjects(host, [other.files]);
  const sides: Sides<Survey & Place> = holders[0] === peer ? [other, own] : [own, other];
  return { sides, agreed };
}

async function listContentChanges(host: Host, resource: string, agreed: AgreedLayout) {
  if (agreed.layout.tops.length === 0) return [];
  const { source, target } = openScans(await scanHosts(host, { ...agreed, resource }), new Set());
  return diffContent(target.files, source.files).slice(0, FILES_MAX).map(toFileChange);
}

/** The pages of a deployment and the start page of each site, by the watch's rules for probes. */
function choosePages(sides: Sides, paths: readonly string[]) {
  const [first] = sides;
  const names = (first.needs?.sites ?? []).filter((name) => /^[a-z\d][\w.-]*$/i.test(name));
  const { pages, gapMs } = planProbes([], first, toRequests(paths));
  const roots = pages.filter(({ path }) => path === "/");
  const starts = [...new Map(roots.map((page) => [`${page.host} ${page.port}`, page])).values()]
    .slice(0, PAGES_MAX)
    .flatMap((page) => ["", ...names.slice(0, PAGES_MAX)].map((site) => ({ ...page, site })));
  const closed = new Set(first.needs?.closedPaths.map(({ path }) => path));
  const isSpared = (path: string): boolean =>
    !paths.includes(path) && (closed.has(path) || looksLikeAction(path));
  const { ip } = first;
  const isReached = (listener: string): boolean =>
    ip === undefined || ["*", addressFamily(ip) === 6 ? "::" : "0.0.0.0"].includes(listener);
  const reached = joinPages([], [...pages, ...starts]).filter(({ host }) => isReached(host));
  const chosen = reached.filter(({ path }) => !isSpared(path)).slice(0, PAGES_MAX);
  const stopped = sides.find(({ pid }) => pid === 0);
  const none = (why: NonNullable<SiteComparison["unasked"]>["why"], side: string) => {
    return { pages: [], gapMs, why: { why, side } };
  };
  if (stopped !== undefined) return none("notRunning", stopped.node);
  if (!first.served.listeners.some(({ host }) => isReached(host)))
    return none("notListening", nameOf(sides[1]));
  return chosen.length === 0 ? none("closed", "") : { pages: chosen, gapMs, why: undefined };
}

/** The files that differ, apart from data and from pages that only name their host. */
async function listFileChanges(
  host: Host,
  sides: Sides<Survey & Place>,
  masked: readonly string[],
): Promise<readonly FileChange[]> {
  const { store } = host;
  const [first, second] = sides;
  const [wanted, present] = [store.readFiles(first.files), store.readFiles(second.files)];
  const changes = listChanges(present, wanted)
    .filter(({ path }) => !sides.some(({ scope }) => isData(scope, path)))
    .slice(0, FILES_MAX);
  const lists = [byPath(wanted), byPath(present)];
  const found: FileChange[] = [];
  for (const change of changes) {
    const entries = lists.flatMap((list) => list.get(change.path) ?? []);
    const isPage =
      change.how === "changed" &&
      entries.every(({ kind }) => kind === "file") &&
      isStartPage(change.path);
    if (isPage)
      await fetchObjects(
        host,
        entries.map(({ content }) => content),
      );
    const digests = isPage ? entries.map((one) => digestBody(readText(store, one), masked)) : [];
    if (new Set(digests).size !== 1) found.push(change);
  }
  const lacking = second.wanted.filter(
    ({ name, isHere, isExcluded }) =>
      !isHere && !isExcluded && first.wanted.some((one) => one.name === name && one.isHere),
  );
  const outside = Object.keys(first.outside).filter(
    (path) => (second.outside[path] ?? first.outside[path]) !== first.outside[path],
  );
  return [
    ...found,
    ...lacking.map(({ path }) => ({ path, how: "added" }) as const),
    ...outside.map((path) => ({ path, how: "changed" }) as const),
  ];
}

function isStartPage(path: string): boolean {
  return basename(path).startsWith("index.");
}

/** The start page on this host that has this body. */
function findStartPage(
  { needs, body }: Side & { readonly body: string | undefined },
  masked: readonly string[],
) {
  return (needs?.files ?? [])
    .filter(({ kind }) => kind === "content")
    .flatMap(({ path }) =>
      listFolder(path)
        .filter(isStartPage)
        .map((name) => join(path, name)),
    )
    .find((path) => digestBody(readFile(path), masked) === body);
}

function blameFile(
  { what }: PageDifference,
  source: string | undefined,
  changes: readonly FileChange[],
): string {
  const paths = changes.map(({ path }) => path);
  if (what === "certificate")
    return paths.find((path) => /\.(?:pem|crt|cer)$/.test(path)) ?? paths[0] ?? "";
  return paths.find((path) => isWithin(source ?? "", path)) ?? paths[0] ?? source ?? "";
}

/** The first line of the configuration that has the former address. */
function blameLine({ needs, ip }: Side, { port }: ProbedPage): string {
  const places = [`${ip}:${port}`, `[${ip}]:${port}`, `${ip}>`, `${ip};`];
  for (const { path } of needs?.files.filter(({ kind }) => kind === "config") ?? []) {
    const at = readFile(path)
      .split("\n")
      .findIndex((line) => places.some((one) => line.includes(one)));
    if (at >= 0) return `${path}:${at + 1}`;
  }
  return "";
}
