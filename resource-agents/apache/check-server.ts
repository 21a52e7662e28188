import type { DeepFinding, ResourceAgentResult } from "../contract.ts";
import { isReachedHere } from "../host-checks/index.ts";
import {
  checkPage,
  explainPage,
  type FetchOptions,
  fetchOptions,
  fetchPage,
  findDeepHere,
  portOf,
  REQUEST_TIMEOUT_MAX_MS,
  readWebChecks,
  runChecksUntil,
  tryConnect,
  type WebChecksResult,
} from "../web-checks/index.ts";
import { describeServer, findParent, type Server } from "./server.ts";
import { adviseOnStatus, findDeepBase, findStatusPlace } from "./status-page.ts";

const STATUS_REFUSED: readonly number[] = [401, 403, 404];
const HTML_END = /<\/ *html *>/i;
const HTML_END_OR_AUTO = /<\/ *html *>|BusyWorkers/i;

/**
 * Null when the server's status page is as expected; otherwise what came instead. If neither a page
 * nor `testregex` was given, any answer passes, because another rule may take precedence over the
 * page.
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
  const page = await fetchPage(url, options);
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
      return described.config?.facts.memberGroups ?? null;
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
