import { oneLine } from "../../base/index.ts";
import { type DeepFinding, type ResourceAgentResult, SUCCEEDED } from "../contract.ts";
import { explainClosed, isReachedHere } from "../host-checks/index.ts";
import {
  type Answer,
  checkPage,
  fetchOptions,
  findDeepHere,
  hasDeepChecks,
  originOf,
  readWebChecks,
  runChecksUntil,
  type WebChecksResult,
} from "../web-checks/index.ts";
import { askWorker } from "./ask-haproxy.ts";
import { findMaster } from "./processes.ts";
import type { HaproxyServer } from "./server.ts";

/** Longest time for which a question is repeated because of a reload. */
const RELOAD_MAX_MS = 5000;
const ASK_AGAIN_MS = 5;
const INFO = /^Name: /m;
const STOPPING = /^Stopping: 1$/m;

/** Null when the worker answers as it should; otherwise what came instead. */
export async function explainServing(server: HaproxyServer): Promise<string | null> {
  const { settings, config } = server;
  const options = fetchOptions(server.context);
  if (settings.statusUrl !== null)
    return checkPage(settings.statusUrl, settings.testRegex, options);
  const answer = await askForInfo(server);
  if (answer !== null) {
    if (answer.kind === "failed") return `stats socket: ${answer.reason}`;
    return explainInfo(answer.text);
  }
  if (config.monitorUrl !== null && isReachedHere(config.monitorUrl.hostname)) {
    return checkPage(config.monitorUrl, null, options);
  }
  // If no socket can be reached from this host, the process has to suffice.
  const bind = config.binds.find(({ host }) => host === null || isReachedHere(host));
  return bind === undefined ? null : explainClosed(bind.port);
}

/** The monitor of check level 10; without any deep check configured there is nothing to fail. */
export async function checkDeep(
  server: HaproxyServer,
  endsAt: number,
): Promise<ResourceAgentResult> {
  const read = readChecks(server);
  return read === null ? SUCCEEDED : runChecksUntil(read, fetchOptions(server.context), { endsAt });
}

/** Finds the deep checks that fail on this host, whether the server runs here or not. */
export function findHaproxyDeep(server: HaproxyServer): Promise<DeepFinding> {
  const read = readChecks(server);
  return findDeepHere(server.context, {
    isRunning: findMaster(server.settings) !== null,
    checks: read?.kind === "checks" ? read.checks : [],
    explainServing: () => explainServing(server),
    runChecks: (endsAt) => checkDeep(server, endsAt),
    findGroups: async () => server.config.memberGroups,
  });
}

function readChecks(server: HaproxyServer): WebChecksResult | null {
  const { deepChecks } = server.settings;
  return hasDeepChecks(deepChecks) ? readWebChecks({ ...deepChecks, base: baseUrl(server) }) : null;
}

/**
 * Anybody may reload the server meanwhile. Then the master drops its connections, has no socket
 * while it reads its files, and stops the worker that it has just named.
 */
async function askForInfo(server: HaproxyServer): Promise<Answer | null> {
  const { context, settings } = server;
  const endsAt = performance.now() + Math.min(RELOAD_MAX_MS, context.timeoutMs / 4);
  for (let wasStopping = false; ; await context.wait(ASK_AGAIN_MS)) {
    const answer = await askWorker(server, "show info");
    const text = answer?.kind === "answered" ? answer.text : "";
    const isStopping = STOPPING.test(text);
    if (answer === null || (isStopping ? wasStopping : INFO.test(text))) return answer;
    const mayBeReload = isStopping || settings.statsSocket === null;
    const isOver = context.signal.aborted || performance.now() >= endsAt;
    if (!mayBeReload || isOver || findMaster(settings) === null) return answer;
    wasStopping = isStopping;
  }
}

function explainInfo(text: string): string | null {
  if (!INFO.test(text)) {
    const start = oneLine(text, 60);
    return `stats socket: answered "${start}" to show info, expected Name: HAProxy`;
  }
  return STOPPING.test(text) ? "stats socket: the worker is stopping" : null;
}

/** The base of an address without a host: the first place where the server listens. */
function baseUrl({ settings, config }: HaproxyServer): URL {
  const [bind] = config.binds;
  if (bind === undefined) return settings.statusUrl ?? new URL("http://127.0.0.1/");
  return new URL(originOf(bind.host ?? "127.0.0.1", bind));
}
