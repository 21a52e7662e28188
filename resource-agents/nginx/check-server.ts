import { OCF_STATUS } from "../../base/index.ts";
import { isDone } from "../../linux/command-result.ts";
import { explainClosed, isReachedHere } from "../../linux/host-checks/index.ts";
import {
  askSocket,
  checkPage,
  type FetchOptions,
  fetchOptions,
  fetchPage,
  originOf,
} from "../../linux/web-checks/index.ts";
import { type DeepFinding, failed, type ResourceAgentResult, SUCCEEDED } from "../contract.ts";
import {
  hasDeepChecks,
  readWebChecks,
  type WebChecksResult,
} from "../server-process/deep-checks/read-web-checks.ts";
import {
  findDeepHere,
  joinResults,
  runChecksUntil,
} from "../server-process/deep-checks/run-web-checks.ts";
import { DEEP_CHECK_LEVEL } from "../server-process/server-agent.ts";
import { hostOfListen, type Listen, tcpListens } from "./read-config.ts";
import { findMaster, type NginxServer } from "./server.ts";

/** Check levels of further checks, the same as in the shell agent. */
const LEVEL_TEST20 = 20;
const LEVEL_EXTERNAL = 30;

/** Null when a worker answers, and the status page is as expected where it was given. */
export async function explainServing(server: NginxServer): Promise<string | null> {
  const { settings, config } = server;
  const options = fetchOptions(server.context);
  if (settings.statusUrl !== null)
    return checkPage(settings.statusUrl, settings.statusRegex, options);
  // A page found in the configuration may refuse this client, so any answer proves a live worker.
  const { statusPage } = config;
  if (statusPage !== null && settings.port === null && isReachedHere(statusPage.url.hostname)) {
    const { url, host } = statusPage;
    const page = await fetchPage(url, { ...options, host });
    if (page.kind === "answered") return null;
    // Nobody asked for this page: if it closes the connection, a worker is asked in another way.
    if (page.isLate) return `page ${url.href}: ${page.reason}`;
  }
  const listen = chooseListen(server);
  // If it listens only on unix sockets or on absent addresses, its process has to suffice.
  return listen === null ? null : askWorker(listen, options);
}

/** Runs the configured checks of level 10 and above; those of pages end at `endsAt`. */
export async function checkDeeper(
  server: NginxServer,
  endsAt: number,
): Promise<ResourceAgentResult> {
  const { context, settings } = server;
  const pages = await checkPages(server, endsAt);
  const isServing = pages.status === OCF_STATUS.ok || pages.status === OCF_STATUS.degraded;
  if (isServing && context.checkLevel >= LEVEL_EXTERNAL && settings.external30Command !== null) {
    return (await runExternal(server, settings.external30Command)) ?? pages;
  }
  return pages;
}

/** Finds the deep checks that fail on this host, whether the server runs here or not. */
export function findNginxDeep(server: NginxServer): Promise<DeepFinding> {
  const reads = readChecks(server);
  return findDeepHere(server.context, {
    isRunning: findMaster(server.settings) !== null,
    checks: reads.flatMap((read) => (read.kind === "checks" ? read.checks : [])),
    explainServing: () => explainServing(server),
    runChecks: (endsAt) => checkPages(server, endsAt),
    findGroups: async () => server.config.backendGroups,
  });
}

/** The checks of each level, up to the monitor's, that has any. */
function readChecks(server: NginxServer): readonly WebChecksResult[] {
  const { context, settings } = server;
  return [
    ...(context.checkLevel >= DEEP_CHECK_LEVEL ? [settings.deepChecks] : []),
    ...(context.checkLevel >= LEVEL_TEST20 ? [settings.level20Checks] : []),
  ]
    .filter(hasDeepChecks)
    .map((checks) => readWebChecks({ ...checks, base: baseUrl(server) }));
}

async function checkPages(server: NginxServer, endsAt: number): Promise<ResourceAgentResult> {
  let joined = SUCCEEDED;
  const options = fetchOptions(server.context);
  for (const read of readChecks(server)) {
    if (read.kind === "refused") return failed(read.status, read.reason);
    const result = await runChecksUntil(read, options, { endsAt });
    joined = joinResults(joined, result);
    if (joined.status === OCF_STATUS.error) return joined;
  }
  return joined;
}

async function runExternal(
  server: NginxServer,
  command: string,
): Promise<ResourceAgentResult | null> {
  const result = await server.context.run("/bin/sh", ["-c", command]);
  if (isDone(result)) return null;
  const found = result.kind === "exited" ? `exit status ${result.status}` : result.kind;
  const reason = `external_monitor30_cmd "${command}": ${found}, expected 0`;
  return failed(OCF_STATUS.error, reason);
}

/** The base of an address without a host. */
function baseUrl(server: NginxServer): URL {
  const { settings } = server;
  const listen = chooseListen(server);
  if (listen === null) return settings.statusUrl ?? new URL("http://127.0.0.1/");
  return new URL(originOf(hostOfListen(listen), listen));
}

/** The socket to query: that of the port parameter, else the first one for HTTP, else any. */
function chooseListen({ settings, config }: NginxServer): Listen | null {
  const places = tcpListens(config).filter((each) => isReachedHere(hostOfListen(each)));
  const { port } = settings;
  if (port !== null) {
    const base = { host: null, isTls: false, isHttp: true, isUdp: false };
    return places.find((each) => each.port === port) ?? { ...base, port };
  }
  return places.find(({ isHttp }) => isHttp) ?? places[0] ?? null;
}

/**
 * Connects and sends nothing. The kernel accepts for a server that hangs, but only a worker closes
 * the connection. nginx logs no request for that and asks no backend, with or without TLS.
 */
async function askWorker(listen: Listen, options: FetchOptions): Promise<string | null> {
  const place = { host: hostOfListen(listen), port: listen.port };
  if (!listen.isHttp) return explainClosed(listen.port);
  const answer = await askSocket(place, { ...options, until: "closed" });
  if (answer.kind === "answered" || answer.cause === "cut") return null;
  return `port ${listen.port} of ${place.host}: ${answer.reason}`;
}
