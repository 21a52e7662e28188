/**
 * Applies the service watch's rule for probes to deployments and comparisons. A balancer ejects
 * backends for failed requests, ours included. So a host with clients gets a request that could do
 * that only if it has worked on the standby or for a client, or the operator has named its path.
 */
import { constants, fstatSync, readSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import {
  keyOf,
  type PageAnswer,
  type PageRequest,
  type ProbedPage,
} from "../../agent/core/deployment/index.ts";
import { isSafeToProbe } from "../../agent/core/service-watch/index.ts";
import {
  groupBy,
  hasLogField,
  makeLogScanner,
  type ServedPage,
  type ServedParts,
} from "../../base/index.ts";
import { statOf } from "../../linux/host-checks/index.ts";
import { withOpen } from "../files/real-paths.ts";

/** The end of an access log that is searched for successful requests. */
const TAIL_BYTES = 256 * 1024;
const LOGS_MAX = 64;
/** nginx ejects a backend for 10 s by default. */
export const EJECTED_MS = 12_000;

/** The pages of a listener by their sites, because each of thousands is looked up. */
const indexes = new WeakMap<readonly ServedPage[], ReadonlyMap<string, readonly ServedPage[]>>();

/** What is known about the pages of a server. */
export interface PageEvidence {
  /** The configurations that the host with clients may be running. */
  readonly configs: readonly ServedParts[];
  readonly requests: readonly PageRequest[];
  /** The result of `listUsedPages`. */
  readonly used: readonly string[];
}

/** True if a host with clients may get the request. `peer` is the result on the standby. */
export function mayRequest(
  { configs, requests, used }: PageEvidence,
  page: ProbedPage,
  peer: "works" | "fails" | "none",
): boolean {
  return isSafeToProbe({
    canEject: canEject(configs, page),
    hasWorked: requests.some(({ path }) => path === page.path),
    isUsed: used.includes(page.site + page.path),
    ...{ peer, isActive: true, failures: 0, waitedMs: 0 },
  });
}

/** True if the request may reach backends that the balancer ejects. */
export function canEject(configs: readonly ServedParts[], page: ProbedPage): boolean {
  const listeners = configs
    .flatMap((one) => one.listeners)
    .filter(({ port }) => port === page.port);
  return listeners.some(({ pages, speaks }) => {
    const bySite = indexes.get(pages) ?? groupBy(pages, ({ site }) => site);
    indexes.set(pages, bySite);
    const own = page.site === "" ? undefined : bySite.get(page.site);
    // Any other name may be an alias, or lead to the default site.
    const reached = own === undefined ? pages : [...own, ...(bySite.get("") ?? [])];
    return (
      speaks !== "tcp" && reached.some((one) => one.canEject && page.path.startsWith(one.path))
    );
  });
}

/** The pages that are not among the allowed ones, for the list of what was not compared. */
export function listWithheld(all: readonly ProbedPage[], allowed: readonly ProbedPage[]) {
  const keys = new Set(allowed.map(keyOf));
  return all.flatMap((page) => (keys.has(keyOf(page)) ? [] : ({ page, why: "eject" } as const)));
}

/**
 * Requests the pages on the standby, and yields the answers in two batches. `/` comes last, because
 * backends most often refuse that, after which the other paths fail too.
 */
export async function* tryOnStandby(
  pages: readonly ProbedPage[],
  request: (pages: readonly ProbedPage[]) => Promise<readonly PageAnswer[]>,
): AsyncGenerator<ReadonlyMap<ProbedPage, PageAnswer>> {
  const send = async (some: readonly ProbedPage[]) => {
    const answers = some.length === 0 ? [] : await request(some);
    return some.map((page, at) => [page, answers[at] ?? null] as const);
  };
  const paths = await send(pages.filter(({ path }) => path !== "/"));
  const again = paths.flatMap(([page, answer]) => (looksEjected(answer) ? page : []));
  if (again.length > 0) await sleep(EJECTED_MS);
  yield new Map([...paths, ...(await send(again))]);
  yield new Map(await send(pages.filter(({ path }) => path === "/")));
}

/** True for the answer of a balancer whose backends an earlier probe may have ejected. */
export function looksEjected(answer: PageAnswer | undefined): boolean {
  return answer?.status === 502 || answer?.status === 503;
}

/** Site and path of the ejecting pages whose last request in this host's access logs succeeded. */
export function listUsedPages({ listeners, logs = [] }: ServedParts): readonly string[] {
  const all = listeners.flatMap(({ pages }) => pages);
  const ofEjecting = new Set(all.flatMap(({ canEject, log }) => (canEject ? (log ?? []) : [])));
  const wanted = logs.filter(({ file }) => ofEjecting.has(file));
  return wanted.slice(0, LOGS_MAX).flatMap(({ file, format }) => {
    const logged = all.filter(({ log }) => log === file);
    // A line without a site proves nothing if several sites share the log.
    const sites = new Set(logged.map(({ site }) => site));
    const isOneSite = sites.size === 1;
    if (!isOneSite && !sites.has("") && !hasLogField(format, "site")) return [];
    const scan = makeLogScanner(format);
    const statuses = new Map<string, number>();
    for (const line of readTail(file).split("\n")) {
      const { site = "", path, status } = scan(line) ?? {};
      if (path !== undefined) statuses.set(site + path, Number(status));
    }
    return logged.flatMap(({ site, path }) => {
      const status = statuses.get(site + path) ?? (isOneSite ? statuses.get(path) : undefined);
      // A redirect may be the balancer's own, from HTTP to HTTPS.
      return status !== undefined && status >= 200 && status < 300 ? site + path : [];
    });
  });
}

function readTail(path: string): string {
  if (statOf(path)?.isFile() !== true) return "";
  try {
    return withOpen(path, constants.O_RDONLY | constants.O_NONBLOCK, (file) => {
      const bytes = Buffer.allocUnsafe(TAIL_BYTES);
      const from = Math.max(0, fstatSync(file).size - TAIL_BYTES);
      return bytes.toString("latin1", 0, readSync(file, bytes, 0, TAIL_BYTES, from));
    });
  } catch {
    return ""; // Its pages are reported as not compared.
  }
}
