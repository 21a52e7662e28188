import { isReachedHere, withoutBrackets } from "../../linux/host-checks/index.ts";
import {
  checkPage,
  explainPage,
  type FetchOptions,
  fetchOptions,
  fetchPage,
  originOf,
  portOf,
  REQUEST_TIMEOUT_MAX_MS,
  tryConnect,
} from "../../linux/web-checks/index.ts";
import type { DeepFinding, ResourceAgentResult } from "../contract.ts";
import {
  readWebChecks,
  type WebChecksResult,
} from "../server-process/deep-checks/read-web-checks.ts";
import { findDeepHere, runChecksUntil } from "../server-process/deep-checks/run-web-checks.ts";
import type { Listen, StatusPage } from "./config-facts.ts";
import { describeServer, findParent, type Server } from "./server.ts";

const STATUS_REFUSED: readonly number[] = [401, 403, 404];
const HTML_END = /<\/ *html *>/i;
const HTML_END_OR_AUTO = /<\/ *html *>|BusyWorkers/i;

/**
 * Null when the server's status page is as expected; otherwise what came instead. If neither a page
 * nor `testregex` was given, any answer to `OPTIONS *` passes: `ProxyPass /` may hide the page, and
 * with `failonstatus` a backend's error would eject that backend.
 */
export async function explainStatus(server: Server): Promise<string | null> {
  const { settings } = server;
  if (settings.statusUrl !== null) return explainGivenPage(server, settings.statusUrl);
  // A server whose configuration cannot be read has no known port: its process has to suffice.
  if (server.config === null && settings.port === null) return null;
  const { url, host } = findStatusPlace(server);
  // The same holds for one that listens only on addresses that are not here yet.
  if (!isReachedHere(url.hostname)) return null;
  const options = { ...optionsOf(server), host };
  if (settings.testRegex !== null) return checkPage(url, settings.testRegex, options);
  const page = await fetchPage(url, { ...options, wants: "server" });
  if (page.kind === "answered") return null;
  // The kernel accepts connections for a server that hangs.
  if (page.isLate) return explainPort(url, page.reason);
  const refusal = await tryConnect(url, options);
  return refusal === null ? null : explainPort(url, refusal);
}

export function explainPort(url: URL, reason: string): string {
  return `port ${portOf(url)}: ${reason}`;
}

/**
 * True when the server works but refuses its status page. That is a matter of configuration and
 * will not change, whereas an application behind any other page may still be starting.
 */
export async function refusesStatus(server: Server): Promise<boolean> {
  const { statusUrl: url } = server.settings;
  if (url?.pathname.endsWith("/server-status") !== true) return false;
  const page = await fetchPage(url, optionsOf(server));
  return page.kind === "answered" && STATUS_REFUSED.includes(page.status);
}

async function explainGivenPage(server: Server, url: URL): Promise<string | null> {
  const text = server.settings.testRegex ?? defaultRegex(url);
  const page = await fetchPage(url, optionsOf(server));
  const problem = explainPage(url, page, { statuses: null, text });
  if (problem === null || page.kind === "failed") return problem;
  return `${problem}${adviseOnStatus(page.status)}`;
}

/** Runs the deep checks, after the status page has passed. Ends at `endsAt` at the latest. */
export function checkDeep(server: Server, endsAt: number): Promise<ResourceAgentResult> {
  const limits = { endsAt, maxMs: REQUEST_TIMEOUT_MAX_MS };
  return runChecksUntil(readServerChecks(server), optionsOf(server), limits);
}

/** Finds the deep checks that fail on this host, whether the server runs here or not. */
export function findServerDeep(server: Server): Promise<DeepFinding> {
  const { context, settings } = server;
  const read = readServerChecks(server);
  return findDeepHere(context, {
    isRunning: findParent(settings) !== null,
    checks: read.kind === "checks" ? read.checks : [],
    explainServing: () => explainStatus(server),
    runChecks: (endsAt) => checkDeep(server, endsAt),
    findGroups: async () => {
      const described = await describeServer(context, settings, true);
      return described.config?.facts.backendGroups ?? null;
    },
  });
}

/** The deep checks of the parameters and of the file that they name. */
export function readServerChecks(server: Server): WebChecksResult {
  const { deepChecks } = server.settings;
  const { url } = findStatusPlace(server);
  // The listener for clients does not have the status page.
  const place = (text: string) =>
    text.split("?")[0] === url.pathname ? new URL(text, url).href : text;
  const { testUrl, addresses } = deepChecks;
  const placed = {
    testUrl: testUrl === null ? null : place(testUrl),
    addresses: addresses.map(place),
  };
  return readWebChecks({ ...deepChecks, ...placed, base: findDeepBase(server) });
}

function defaultRegex(url: URL): RegExp {
  return /^\?auto\b/.test(url.search) ? HTML_END_OR_AUTO : HTML_END;
}

function optionsOf({ context, settings }: Server): FetchOptions {
  return fetchOptions(context, settings.isIpv6First);
}

const PORT_DEFAULT = 80;
const PATH_DEFAULT = "/server-status";

/** The place of the status page. `host` is the Host header for a page of a named virtual host. */
export interface StatusPlace {
  readonly url: URL;
  readonly host: string | null;
}

/** The parts of a server that are needed to find its status page. */
export type StatusServer = Pick<Server, "settings" | "config">;

/** Advice for a configuration that has no status page. */
export const STATUS_PAGE_ADVICE =
  "expected mod_status and the page of /usr/share/doc/lb-cluster/examples/httpd/serverstatus.conf";

/**
 * The status page: where `statusurl` says, else where the configuration has it, else where the
 * first Listen would have it.
 */
export function findStatusPlace({ settings, config }: StatusServer): StatusPlace {
  const { statusUrl, port, isIpv6First } = settings;
  if (statusUrl !== null) return { url: statusUrl, host: null };
  const loopback = isIpv6First ? "::1" : "127.0.0.1";
  const all = config?.facts.listens ?? [];
  const here = all.filter(({ host }) => host === null || isReachedHere(host));
  const listens = here.length > 0 ? here : all;
  const page = choosePage(config?.facts.statusPages ?? []);
  if (page === null) {
    const url = makeUrl({ listen: listens[0] ?? null, port, loopback }, PATH_DEFAULT);
    return { url, host: null };
  }
  const { path, vhost } = page;
  if (vhost === null) {
    const listen = listens.find(({ isTls }) => !isTls) ?? listens[0] ?? null;
    return { url: makeUrl({ listen, port, loopback }, path), host: null };
  }
  const listen = listenOfVhost(vhost, listens);
  const host = vhost.serverName?.replace(/^https?:\/\//i, "") ?? null;
  return { url: makeUrl({ listen, port, loopback }, path), host };
}

/**
 * The base of deep checks without a host: that of the status page, unless that has a listener on
 * loopback to itself. Then it is the first listener for clients, without TLS if there is one.
 */
function findDeepBase(server: StatusServer): URL {
  const { url } = findStatusPlace(server);
  const { listens = [], statusPages = [] } = server.config?.facts ?? {};
  const isOwnPlace = statusPages.some(({ vhost }) => {
    const listen = vhost === null ? null : listenOfVhost(vhost, listens);
    return listen?.port === portOf(url) && isLoopback(listen.host);
  });
  const open = listens.filter(({ host }) => !isLoopback(host));
  const here = open.filter(({ host }) => host === null || isReachedHere(host));
  const choice = here.length > 0 ? here : open;
  const listen = choice.find(({ isTls }) => !isTls) ?? choice[0];
  if (!isOwnPlace || listen === undefined) return url;
  const loopback = server.settings.isIpv6First && listen.isIpv4Only !== true ? "::1" : "127.0.0.1";
  return makeUrl({ listen, port: null, loopback }, "/");
}

function isLoopback(host: string | null): boolean {
  return host !== null && /^(?:127\.|::1$|localhost$)/.test(host);
}

/** Advice for an unexpected HTTP status of the status page; empty when there is none. */
function adviseOnStatus(status: number): string {
  if (status === 404) return `; ${STATUS_PAGE_ADVICE}`;
  if (status === 401 || status === 403) return "; expected it to allow 127.0.0.1, with ?auto";
  if (status < 502 || status > 504) return "";
  return '; expected "ProxyPass !" in <Location /server-status>';
}

/** Chooses the most reliable page: one that all virtual hosts have, else one on loopback. */
function choosePage(pages: readonly StatusPage[]): StatusPage | null {
  const isLocal = ({ vhost }: StatusPage) => /^(?:127\.|\[::1\])/.test(vhost?.address ?? "");
  return pages.find(({ vhost }) => vhost === null) ?? pages.find(isLocal) ?? pages[0] ?? null;
}

function listenOfVhost(
  { address, isTls }: NonNullable<StatusPage["vhost"]>,
  listens: readonly Listen[],
): Listen | null {
  const match = /^(\[[^\]]+\]|[^:]*)(?::([0-9]+|\*))?$/.exec(address);
  const name = withoutBrackets(match?.[1] ?? "");
  const isAny = name === "" || name === "*" || name === "_default_";
  const port = /^[0-9]+$/.test(match?.[2] ?? "") ? Number(match?.[2]) : (listens[0]?.port ?? null);
  if (port === null) return null;
  const ofPort = listens.find((listen) => listen.port === port);
  return { host: isAny ? (ofPort?.host ?? null) : name, port, isTls };
}

function makeUrl(
  at: { readonly listen: Listen | null; readonly port: number | null; readonly loopback: string },
  path: string,
): URL {
  const { listen, port, loopback } = at;
  const isTls = listen?.isTls === true && port === null;
  const place = { port: port ?? listen?.port ?? PORT_DEFAULT, isTls };
  return new URL(path, originOf(listen?.host ?? loopback, place));
}
