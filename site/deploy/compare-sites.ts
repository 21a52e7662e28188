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
  joinPages,
  listChanges,
  listUnseen,
  type PageAnswer,
  type PageDifference,
  type PageRequest,
  type ProbedPage,
  renderPage,
  type SiteComparison,
} from "../../agent/core/deployment/index.ts";
import { addressFamily, isWithin, looksLikeAction } from "../../base/index.ts";
import { listFolder, readText as readFile } from "../../resource-agents/host-checks/index.ts";
import { readText } from "../files/read-changes.ts";
import { realOf } from "../files/real-paths.ts";
import { Stopped } from "../files/stopped.ts";
import { diffContent, toFileChange } from "../plan/content-changes.ts";
import { openScans } from "../plan/plan-content.ts";
import { ask, fetchObjects, type Host, type Survey } from "./deploy-host.ts";
import {
  canEject,
  EJECTED_MS,
  listWithheld,
  looksEjected,
  mayRequest,
  tryOnStandby,
} from "./ejecting-pages.ts";
import { planProbes } from "./leader-steps.ts";
import { digestBody } from "./page-content.ts";
import { type AgreedLayout, agreeOnLayout, readOwnLayout, scanHosts } from "./survey-content.ts";

const PAGES_MAX = 200;
const FILES_MAX = 50;
/** Requests in a row that confirm a difference, so that each backend gets its turn. */
const REPEATS = 8;
/** After this time, pages that still need a confirmation count as not compared. */
const CONFIRMING_MAX_MS = 30_000;

/** A host, and the address at which it is asked; absent: that of each listener. */
type Side = Survey & { readonly node: string; readonly ip?: string };
type Sides = readonly [Side, Side];
type Requester = (side: Side, pages: readonly ProbedPage[]) => Promise<readonly PageAnswer[]>;

/** Changes nothing but the store. */
export async function compareSites(host: Host, order: DeployRequest): Promise<SiteComparison> {
  const { paths, addresses, holders } = await host.link.describe(order.resource);
  const { sides, agreed } = await surveySides(host, order);
  const [first, second] = sides;
  const masked = [...addresses, ...sides.flatMap((one) => one.identity ?? [one.node])];
  const changes = [
    ...(agreed ? await listContentChanges(host, order.resource, agreed) : []),
    ...(await listFileChanges(host, sides, masked)),
  ];
  const { pages, gapMs } = choosePages(sides, paths);
  const request: Requester = ({ node, ip }, some) => {
    const placed = some.map((page) => ({ ...page, host: ip ?? page.host }));
    return ask(host, node, { kind: "pages", pages: placed, times: 1, gapMs, masked });
  };
  const configs = sides.map(({ served }) => served);
  const evidence = { configs, requests: toRequests(paths), used: first.used ?? [] };
  const allowed = pages.filter((page) => mayRequest(evidence, page, "none"));
  const compared = await comparePages(request, sides, allowed);
  const hasStandby = second.node !== first.node && !holders.includes(second.node);
  const doubtful = hasStandby ? pages.filter((one) => !allowed.includes(one)) : [];
  const failing: ProbedPage[] = [];
  for await (const batch of tryOnStandby(doubtful, (some) => request(second, some))) {
    const working = [...batch.keys()].filter((page) =>
      mayRequest(evidence, page, isServed(batch.get(page)) ? "works" : "fails"),
    );
    failing.push(...[...batch.keys()].filter((page) => batch.get(page) && !working.includes(page)));
    allowed.push(...working);
    compared.push(...(await comparePages(request, sides, working)));
  }
  const found = compared.flatMap(({ page, difference, bodies }) => {
    if (difference === null) return [];
    const at = first.node === host.node ? 0 : 1;
    const source = findStartPage({ ...sides[at], body: bodies[at] }, masked);
    const isDeclared =
      source === undefined ? first.needs?.hasCache : isExcluded(first.scope, source);
    if (difference.what === "body" && isDeclared) return [];
    const cause =
      first.ip === undefined ? blameFile(difference, source, changes) : blameLine(first, page);
    return { ...difference, url: renderPage(page), cause };
  });
  const used = (first.needs?.files ?? []).filter(
    ({ kind }) => kind === "content" || kind === "data",
  );
  const places = used.flatMap(({ path }) => [path, realOf(path)]);
  const files = changes.filter(({ path }) => places.some((place) => isWithin(path, place)));
  return {
    sides: [first.ip ?? first.node, second.ip ?? second.node],
    pageCount: compared.length,
    withheld: listUnseen(listWithheld(pages, allowed)).map(({ subject }) => subject),
    failing: failing.map(renderPage),
    pages: found,
    files,
  };
}

/** The pages that both sides have answered, each with its confirmed difference. */
async function comparePages(
  request: Requester,
  [first, second]: Sides,
  pages: readonly ProbedPage[],
) {
  // One after the other: two addresses of one balancer would share its backends in lockstep.
  const probe = async (some: readonly ProbedPage[]) =>
    [await request(first, some), await request(second, some)] as const;
  const [before, after] = await probe(pages);
  const mayBeEjected = (page: ProbedPage, at: number): boolean =>
    canEject([second.served], page) && isServed(before[at]) && looksEjected(after[at]);
  // The trial of another path may have ejected the standby's backends.
  if (pages.some(mayBeEjected)) await sleep(EJECTED_MS);
  const endsAtMs = performance.now() + CONFIRMING_MAX_MS;
  const compared = [];
  for (const [at, page] of pages.entries()) {
    const [one, other] = [before[at], after[at]];
    if (!one || !other) continue;
    const isSuspect = findPageDifference([one], [other]) !== null;
    const isHarmful = canEject([first.served], page) && !isServed(one);
    if (isSuspect && (isHarmful || performance.now() > endsAtMs)) continue;
    const [ones, others] = isSuspect ? await probe(Array(REPEATS).fill(page)) : [[], []];
    const difference = findPageDifference([one, ...ones], [other, ...others]);
    compared.push({ page, difference, bodies: [one.body, other.body] as const });
  }
  return compared;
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
    const sides: Sides = [
      { ...own, node, ip: compares[0] },
      { ...own, node, ip: compares[1] },
    ];
    return { sides };
  }
  const { peerIs, holders } = await host.link.describe(resource);
  if (peerIs !== "member")
    throw new Stopped(peerIs === "away" ? "peerAway" : "peerOlder", "", { node: peer });
  const { hasLayouts } = await ask(host, peer, { kind: "list", resource });
  const agreed = hasLayouts && (await agreeOnLayout(host, resource, holders[0] ?? node));
  const both = { ...asked, ...(agreed && { layout: agreed.layout }) };
  const own = { ...(await ask(host, node, both)), node };
  const other = { ...(await ask(host, peer, { ...both, names: own.names })), node: peer };
  await fetchObjects(host, [other.files]);
  const sides: Sides = holders[0] === peer ? [other, own] : [own, other];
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
  const starts = pages
    .filter(({ path }) => path === "/")
    .slice(0, PAGES_MAX)
    .flatMap((page) => ["", ...names.slice(0, PAGES_MAX)].map((site) => ({ ...page, site })));
  const closed = new Set(first.needs?.closedPaths.map(({ path }) => path));
  const isSpared = (path: string): boolean =>
    !paths.includes(path) && (closed.has(path) || looksLikeAction(path));
  const { ip } = first;
  const isReached = (listener: string): boolean =>
    ip === undefined || ["*", addressFamily(ip) === 6 ? "::" : "0.0.0.0"].includes(listener);
  const chosen = joinPages([], [...pages, ...starts]).filter(
    ({ host, path }) => isReached(host) && !isSpared(path),
  );
  return { pages: sides.some(({ pid }) => pid === 0) ? [] : chosen.slice(0, PAGES_MAX), gapMs };
}

/** The files that differ, apart from data and from pages that only name their host. */
async function listFileChanges(
  host: Host,
  sides: Sides,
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
  const lacking = (second.wanted ?? []).filter(
    ({ name, isHere, isExcluded }) =>
      !isHere && !isExcluded && first.wanted?.some((one) => one.name === name && one.isHere),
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
