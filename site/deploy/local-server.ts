/** The server of this host, as its resource agent sees it, and its probes. */

import { X509Certificate } from "node:crypto";
import { lookup } from "node:dns/promises";
import { readFileSync } from "node:fs";
import { Agent } from "node:http";
import { Agent as TlsAgent } from "node:https";
import { isIP } from "node:net";
import { hostname } from "node:os";
import { resolve } from "node:path";
import { setImmediate as nextTurn, setTimeout as sleep } from "node:timers/promises";
import type {
  DeployedServer,
  FileScope,
  PageAnswer,
  ProbedPage,
} from "../../agent/core/deployment/index.ts";
import { renderResourceAgentName } from "../../agent/core/model/index.ts";
import { withinMs } from "../../agent/shell/clock.ts";
import { queryContext, reasonLine } from "../../agent/shell/executor/index.ts";
import { BackendSample, probePage } from "../../agent/shell/service-probes/index.ts";
import {
  canProbeFrom,
  isSameAddress,
  isWithin,
  NOT_OF_A_SERVER,
  secretValues,
  withoutSecrets,
} from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import {
  explainRefusedPair,
  isInTheWay,
  isReachedHere,
  isTouched,
  readHostsLines,
  readInterfaces,
  readListening,
} from "../../linux/host-checks/index.ts";
import { ipCommandTable } from "../../linux/network/ip-command.ts";
import type {
  ResourceAgent,
  ResourceAgentContext,
  ServedGroup,
  ServedListener,
  ServedParts,
} from "../../resource-agents/contract.ts";
import { findServerAgent } from "../../resource-agents/index.ts";
import { findReloadLosses, keepRuntime } from "../../resource-agents/reload-losses.ts";
import type {
  ProbeResult,
  ServerFiles,
} from "../../resource-agents/server-process/server-files.ts";
import { pathsOf, type SitePath } from "../../resource-agents/server-process/site-path.ts";
import { Stopped } from "../files/stopped.ts";
import {
  describeSite,
  findTree,
  listAdoptedRoots,
  type SiteSource,
  withFormerWriter,
} from "../inventory/index.ts";
import type { ContentLayout } from "../plan/content-layout.ts";
import { digestPage } from "./page-content.ts";
import { readScope } from "./site-scope.ts";

const TEST_MAX_MS = 60_000;
const ANSWER_MAX_MS = 5000;
/** Pages that are still open after this time count as not probed. */
const PROBING_MAX_MS = 60_000;
const AT_ONCE = 8;
/** With more requests, up to `RUN_MAX` of them share a connection. */
const SHARING_MIN = 32;
const RUN_MAX = 32;
/** A resumed TLS session would not show the certificate. */
const SHARED = { keepAlive: true, maxSockets: 1, maxCachedSessions: 0 };

/** The time from which this host's server may get the next probe. */
let nextProbeAtMs = 0;

/** The server behind a balancer. */
export type Backend = ServedGroup["members"][number];

/** This host. `closed`: the cluster's own folders, which no deployment may touch. */
export interface HostPlaces {
  readonly node: string;
  readonly runFolder: string;
  readonly stateFolder: string;
  readonly closed: readonly string[];
}

/** Opens a server; throws for a resource that is none. `isStaged`: its files are on overlays. */
export async function openServer(
  { order, addresses, ignored, clusterMounts = [] }: DeployedServer,
  host: HostPlaces,
  isStaged = false,
) {
  const agent = findServerAgent(renderResourceAgentName(order.agent));
  const contextOf = () => {
    const signal = AbortSignal.timeout(TEST_MAX_MS);
    // Only queries run here, and their results carry each failure.
    const log = (): void => {};
    const ports = { ...host, addresses: ipCommandTable({ log, signal }), runCommand, log };
    const context = queryContext({ ...order, timeoutMs: TEST_MAX_MS }, ports, signal);
    return { ...context, isStaged, comingAddresses: addresses, clusterMounts: () => clusterMounts };
  };
  const described = await agent?.describeFiles?.(contextOf());
  if (!agent || !described) throw new Stopped("notServer", order.resource);
  let reading: Promise<SiteSource | null> | undefined;
  /** The input of its inventory. The configuration is read once. */
  const readSource = async (): Promise<SiteSource> => {
    reading ??= describeSite(agent, contextOf(), {
      ignored,
      clusterMounts,
      contentRoots: listAdoptedRoots(host.stateFolder, order.resource),
    });
    const source = await reading;
    if (source === null) throw new Stopped("notServer", order.resource);
    checkTrees([...source.configs.map(findTree), ...source.included], host);
    return withFormerWriter(source, host.stateFolder, order.resource);
  };
  /**
   * What would keep it from starting with the files as they are; "": nothing. `isRepeat`: a large
   * site is spared the server's own test if that has just passed with the same files.
   */
  const test = async (isRepeat = false): Promise<string> => {
    const found = (await agent.checkReadiness?.({ ...contextOf(), isRepeat })) ?? [];
    const { problem: first = "" } = found.find(({ severity }) => severity === "blocks") ?? {};
    // A server only repeats OpenSSL's code for a certificate.
    const cause = first === "" ? "" : explainCertificates((await described.listPaths()) ?? []);
    const problem = cause === "" || cause === first ? first : `${cause}; ${first}`;
    return reasonLine(withoutSecrets(problem, secretValues(order.parameters, [])));
  };
  return {
    ...described,
    readSource,
    /** Those of the files that have changed since it read them, and whether a reload reads all. */
    findUnread: async (names: readonly string[]) => {
      const loaded = await agent.describeLoaded?.(contextOf());
      const paths = names.filter((name) => loaded && isTouched(loaded, name));
      return { paths, needsRestart: paths.some((name) => loaded?.readAtStart.includes(name)) };
    },
    readScope: async (layout?: ContentLayout): Promise<FileScope> => {
      const scope = readScope(await readSource(), layout);
      checkTrees(scope.trees, host);
      return scope;
    },
    test,
    /** The same while this process does other work, which begins once the test is under way. */
    testDuring: <Result>(work: () => Promise<Result>) =>
      Promise.all([test(), nextTurn().then(work)]),
    runProbe: async (): Promise<ProbeResult | null> => {
      const result = await described.probe?.();
      const secrets = secretValues(order.parameters, []);
      return result ? { ...result, text: reasonLine(withoutSecrets(result.text, secrets)) } : null;
    },
    readServed: () => readServed(agent, contextOf(), described),
    findReloadLosses: () => findReloadLosses(agent, contextOf()),
    keepRuntime: <Result>(names: readonly string[], reload: () => Promise<Result>) =>
      keepRuntime(agent, contextOf, names, reload),
    hasCertificateSocket: agent.runtime?.commitCertificates !== undefined,
    commitCertificates: async (paths: readonly string[]): Promise<number | string> =>
      (await agent.runtime?.commitCertificates?.(contextOf(), paths)) ?? "it needs a reload",
    readChecks: () => readChecks(agent, contextOf()),
    /** 0: it does not run. */
    findPid: async (): Promise<number> => {
      const [watch] = (await agent.watches?.(contextOf())) ?? [];
      return watch?.kind === "process" ? watch.pid : 0;
    },
  };
}

/** Where the files name no sites, as HAProxy's, those of the certificates stand for them. */
async function readServed(
  agent: ResourceAgent,
  context: ResourceAgentContext,
  described: ServerFiles,
): Promise<ServedParts> {
  const {
    listeners = [],
    groups = [],
    logs = [],
    applications,
  } = (await agent.describeServed?.(context)) ?? {};
  const isBare = ({ pages, speaks }: ServedListener): boolean =>
    speaks === "https" && pages.every(({ site }) => site === "");
  const paths = listeners.some(isBare) ? await described.listPaths() : [];
  const sites = pathsOf(paths ?? [], "certificate").flatMap(readSites);
  const more = sites.map((site) => ({ site, path: "/" }));
  const named = listeners.map((one) =>
    isBare(one) ? { ...one, pages: [...one.pages, ...more] } : one,
  );
  return { listeners: named, groups, logs, ...(applications && { applications }) };
}

/** The verdicts of a server's own checks of backends, except those from an address elsewhere. */
async function readChecks(agent: ResourceAgent, context: ResourceAgentContext) {
  const { checks = {} } = (await agent.backends?.read(context)) ?? {};
  const { groups = [] } = (await agent.describeServed?.(context)) ?? {};
  const blind = groups
    .filter(({ source = "" }) => !isReachedHere(source))
    .flatMap(({ members }) => members.map(({ host, port }) => `${host}:${port}`));
  return Object.fromEntries(Object.entries(checks).filter(([name]) => !blind.includes(name)));
}

/** The first fault of a certificate with its key; "": there is none. */
function explainCertificates(paths: readonly SitePath[]): string {
  const keys = new Set(pathsOf(paths, "key"));
  for (const { path, role, keyFile = null, chainFile, isPattern } of paths) {
    if (role !== "certificate" || isPattern || !keys.has(keyFile ?? path)) continue;
    const pair = { certificateFile: path, keyFile, ...(chainFile && { chainFile }) };
    const cause = explainRefusedPair(pair);
    if (cause !== "") return cause;
  }
  return "";
}

/** Throws for a path that is relative, or belongs to the system or to the cluster. */
function checkTrees(trees: readonly string[], { closed }: HostPlaces): void {
  for (const word of trees) {
    const tree = word.startsWith("/") ? resolve(word) : word;
    const isClosed = closed.some((one) => isWithin(one, tree) || isWithin(tree, one));
    if (tree[0] !== "/" || NOT_OF_A_SERVER.test(tree) || isClosed)
      throw new Stopped("badFolder", tree);
  }
}

/**
 * Probes this host's server once for each entry, `gapMs` apart. A listener without HTTP gets no
 * connection, which it would pass on to a backend: the kernel knows whether its port is open. With
 * `masked`, each answer has the digests of its certificate and of its body without these words.
 */
export async function probePages(
  pages: readonly ProbedPage[],
  gapMs: number,
  masked?: readonly string[],
): Promise<PageAnswer[]> {
  const own = Object.values(readInterfaces()).flatMap((all) => all ?? []);
  const isOwn = (ip: string): boolean => own.some(({ address }) => isSameAddress(address, ip));
  const open = pages.some(({ speaks }) => speaks === "tcp") ? readListening() : [];
  const endsAtMs = performance.now() + PROBING_MAX_MS;
  const probe = async (page: ProbedPage, agent: Agent | undefined): Promise<PageAnswer> => {
    const { host, path, source, ...target } = page;
    const ip = { "*": "127.0.0.1", "0.0.0.0": "127.0.0.1", "::": "::1" }[host] ?? host;
    const isHere = (ip.startsWith("127.") || isOwn(ip)) && canProbeFrom(source, isOwn);
    const atMs = Math.max(nextProbeAtMs, performance.now());
    if (!isHere || atMs > endsAtMs) return null;
    if (target.speaks === "tcp") {
      const isOpen = open.some((socket) => isInTheWay(socket, { ip, port: target.port }));
      return { outcome: isOpen ? "ok" : "refused" };
    }
    nextProbeAtMs = atMs + gapMs;
    if (gapMs > 0) await sleep(atMs - performance.now());
    if (masked !== undefined)
      return digestPage({ ...target, host: ip, path }, masked, ANSWER_MAX_MS);
    return probePage({ ...target, ip, path, ...(agent && { agent }) }, ANSWER_MAX_MS);
  };
  const isShared = masked === undefined && gapMs === 0 && pages.length > SHARING_MIN;
  const runs = isShared ? splitRuns(pages) : pages.map((page) => [page]);
  const answers = await inTurns(runs, async (run) => {
    const isTls = run[0]?.speaks === "https";
    const agent = run.length > 1 ? new (isTls ? TlsAgent : Agent)(SHARED) : undefined;
    const own: PageAnswer[] = [];
    for (const page of run) own.push(await probe(page, agent));
    agent?.destroy();
    return own;
  });
  return answers.flat();
}

/**
 * Neighbours with the same listener, because a connection costs more than a request. With TLS it
 * belongs to one site. Each worker of `inTurns` gets a run.
 */
function splitRuns(pages: readonly ProbedPage[]): readonly (readonly ProbedPage[])[] {
  const runs: ProbedPage[][] = [];
  const lengthMax = Math.min(RUN_MAX, Math.ceil(pages.length / AT_ONCE));
  for (const page of pages) {
    const run = runs.at(-1) ?? [];
    const [first] = run;
    const isOfListener = first?.host === page.host && first.port === page.port;
    const mayShare = isOfListener && (page.speaks === "http" || first.site === page.site);
    if (mayShare && run.length < lengthMax) run.push(page);
    else runs.push([page]);
  }
  return runs;
}

/** Connects to each backend: the outcome of the service watch, "ok" where nothing is known. */
export function probeBackends(backends: readonly Backend[]): Promise<string[]> {
  return inTurns(backends, async (backend) => {
    return (await new BackendSample({ name: "", members: [backend] }).probe())?.outcome ?? "ok";
  });
}

/** The names and addresses of this host, without loopback and the addresses of the service. */
export function listIdentity(node: string, service: readonly string[]): readonly string[] {
  const own = Object.values(readInterfaces()).flatMap((all) => all ?? []);
  const ips = own.map(({ address }) => address).filter((ip) => !/^(?:127\.|::1$)/.test(ip));
  const names = [node, hostname()].flatMap((name) => (isIP(name) ? name : name.split(".", 1)));
  const fixed = ips.filter((ip) => !service.some((one) => isSameAddress(one, ip)));
  const aliases = readHostsLines().flatMap((line) => (fixed.includes(line.ip) ? line.names : []));
  return [...new Set([...names, ...aliases, ...fixed])].filter((name) => name !== "localhost");
}

/** For each name, whether this host finds an address for it. */
export function resolveNames(names: readonly string[]): Promise<boolean[]> {
  return inTurns(names, async (name) => {
    const found = lookup(name).catch(() => null);
    return (await withinMs(found, ANSWER_MAX_MS)) !== null;
  });
}

async function inTurns<Item, Result>(items: readonly Item[], ask: (item: Item) => Promise<Result>) {
  const results: Result[] = [];
  const queue = items.entries();
  const work = async (): Promise<void> => {
    for (const [at, item] of queue) results[at] = await ask(item);
  };
  await Promise.all(Array.from({ length: AT_ONCE }, work));
  return results;
}

/** The names of a server's certificate, without those that have a wildcard. */
function readSites(file: string): readonly string[] {
  try {
    const { subjectAltName, subject } = new X509Certificate(readFileSync(file));
    return (subjectAltName ?? subject).match(/(?<=DNS:|^CN=)[\w.-]+(?=,|$)/gm) ?? [];
  } catch {
    return []; // The server's own test says what is wrong with it.
  }
}
