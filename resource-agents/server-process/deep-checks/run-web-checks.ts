import { lookup } from "node:dns/promises";
import { setMaxListeners } from "node:events";
import { isIP } from "node:net";
import { OCF_STATUS } from "../../../base/index.ts";
import { isAddressHere, withoutBrackets } from "../../../linux/host-checks/index.ts";
import { type BackendGroup, findGroupsDown } from "../../../linux/web-checks/backend-groups.ts";
import {
  explainPage,
  type FetchOptions,
  fetchPage,
  isStatusExpected,
  type Page,
  showUrl,
} from "../../../linux/web-checks/page.ts";
import {
  type DeepFinding,
  failed,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../../contract.ts";
import type { WebCheck, WebChecksResult } from "./read-web-checks.ts";

/** Statuses that a balancer answers itself when its backends give no valid answer. */
const GATEWAY_ERRORS: ReadonlySet<number> = new Set([502, 503, 504]);

/** The result of one check. `backendsDown`: the balancer works, and its backends do not. */
interface Outcome {
  /** The check's name, or the address that it is for: the same on both nodes. */
  readonly check: string;
  readonly kind: "passed" | "backendsDown" | "failed";
  readonly words: string;
}

/**
 * Runs all checks at once, so that they take as long as the slowest, `timeoutMs` at most. Succeeds
 * when all pass. The result is "degraded" when every failed check got 502, 503 or 504: the balancer
 * works, and its backends do not. Otherwise it is an error. Both list the failed checks, so the
 * other node can be asked about them.
 */
export async function runWebChecks(
  checks: readonly WebCheck[],
  options: FetchOptions,
): Promise<ResourceAgentResult> {
  const signal = AbortSignal.any(options.signal ? [options.signal] : []);
  setMaxListeners(0, signal); // One for each check; Node.js would take that for a leak.
  const bounds = { ...options, signal };
  const outcomes = await Promise.all(checks.map((check) => runOne(check, bounds)));
  const wordsOf = (kind: Outcome["kind"]): string =>
    outcomes
      .filter((outcome) => outcome.kind === kind)
      .map(({ words }) => words)
      .join("; ");
  const wrong = outcomes.filter(({ kind }) => kind !== "passed").map(({ check }) => check);
  if (wrong.length === 0) return SUCCEEDED;
  const deep = { checks: wrong, groups: null };
  const failures = wordsOf("failed");
  if (failures !== "") return { ...failed(OCF_STATUS.error, failures), deep };
  return { ...failed(OCF_STATUS.degraded, wordsOf("backendsDown")), deep };
}

/**
 * Runs the checks that were read, or fails with the reason why they were refused. Takes `maxMs` at
 * most, and ends at `endsAt` of `performance.now()` at the latest.
 */
export async function runChecksUntil(
  read: WebChecksResult,
  options: FetchOptions,
  {
    endsAt,
    maxMs = Number.POSITIVE_INFINITY,
  }: { readonly endsAt: number; readonly maxMs?: number },
): Promise<ResourceAgentResult> {
  if (read.kind === "refused") return failed(read.status, read.reason);
  const leftMs = Math.max(Math.floor(endsAt - performance.now()), 1);
  return runWebChecks(read.checks, { ...options, timeoutMs: Math.min(maxMs, leftMs) });
}

/** Joins two results of deep checks: the worse one, with the failures of both. */
export function joinResults(
  first: ResourceAgentResult,
  second: ResourceAgentResult,
): ResourceAgentResult {
  const isFirstWorse = first.status === OCF_STATUS.error || second.status === OCF_STATUS.ok;
  const worse = isFirstWorse ? first : second;
  const checks = [...(first.deep?.checks ?? []), ...(second.deep?.checks ?? [])];
  return checks.length === 0 ? worse : { ...worse, deep: { checks, groups: null } };
}

async function runOne(check: WebCheck, options: FetchOptions): Promise<Outcome> {
  const { name, url, host, tlsName, expected } = check;
  const page = await fetchPage(url, { ...options, host, tlsName });
  const problem = explainPage(url, page, expected);
  const label = name ?? showUrl(url);
  if (problem === null) return { check: label, kind: "passed", words: "" };
  const prefix = name === null ? "" : `check ${name}: `;
  if (!isGatewayError(page, check)) {
    return { check: label, kind: "failed", words: `${prefix}${problem}` };
  }
  const words = `backends of "${showUrl(url)}" are down: ${page.status}`;
  return { check: label, kind: "backendsDown", words: `${prefix}${words}` };
}

function isGatewayError(
  page: Page,
  { expected }: WebCheck,
): page is Extract<Page, { kind: "answered" }> {
  if (page.kind === "failed" || isStatusExpected(page.status, expected)) return false;
  return GATEWAY_ERRORS.has(page.status);
}

/** Part of the time that is kept for reporting the result. */
const RESERVE_MS = 200;
/** Longest time to resolve a name. A name that does not resolve counts as not on this host. */
const LOOKUP_MAX_MS = 1000;
const NOT_KNOWN: DeepFinding = { checks: null, groups: null };

type DeepContext = Pick<ResourceAgentContext, "timeoutMs" | "signal">;

export interface DeepServer {
  readonly isRunning: boolean;
  readonly checks: readonly WebCheck[];
  /** Null: it works, as a monitor of level 0 sees it. */
  readonly explainServing: () => Promise<string | null>;
  /** The deep checks, to be ended at this time of `performance.now()`. */
  readonly runChecks: (endsAt: number) => Promise<ResourceAgentResult>;
  /** Finds the backends that it passes requests on to; null: not known. */
  readonly findGroups: () => Promise<readonly BackendGroup[] | null>;
}

/**
 * Finds the deep checks that fail on this host. They are run against the server if it runs here,
 * unless one of them targets an address that is elsewhere, which would reach the other host's
 * server. Otherwise only the backends are probed. If the server here does not work, the result is
 * unknown.
 */
export async function findDeepHere(context: DeepContext, server: DeepServer): Promise<DeepFinding> {
  const endsAt = performance.now() + context.timeoutMs - RESERVE_MS;
  if (server.isRunning && (await areAllHere(server.checks))) {
    if ((await server.explainServing()) !== null) return NOT_KNOWN;
    const { status, deep } = await server.runChecks(endsAt);
    if (status === OCF_STATUS.ok) return { checks: [], groups: null };
    return deep === undefined ? NOT_KNOWN : { checks: deep.checks, groups: null };
  }
  const groups = await server.findGroups();
  return { checks: null, groups: await findDown(groups, { context, endsAt }) };
}

/** Adds the groups of backends that are down to a result of deep checks that is not a success. */
export async function withGroups(
  result: ResourceAgentResult,
  groups: readonly BackendGroup[] | null,
  at: { readonly context: DeepContext; readonly endsAt: number },
): Promise<ResourceAgentResult> {
  if (result.deep === undefined) return result;
  return { ...result, deep: { ...result.deep, groups: await findDown(groups, at) } };
}

async function findDown(
  groups: readonly BackendGroup[] | null,
  { context, endsAt }: { readonly context: DeepContext; readonly endsAt: number },
): Promise<readonly string[] | null> {
  if (groups === null) return null;
  const signal = AbortSignal.any([context.signal]);
  setMaxListeners(0, signal); // One for each backend; Node.js would take that for a leak.
  return findGroupsDown(groups, Math.floor(endsAt - performance.now()), signal);
}

async function areAllHere(checks: readonly WebCheck[]): Promise<boolean> {
  const hosts = [...new Set(checks.map(({ url }) => withoutBrackets(url.hostname)))];
  const found = await Promise.all(hosts.map(isHere));
  return found.every((each) => each);
}

async function isHere(host: string): Promise<boolean> {
  if (host === "localhost") return true;
  if (isIP(host) !== 0) return isAddressHere(host);
  const late = new Promise<null>((resolve) => {
    setTimeout(() => resolve(null), LOOKUP_MAX_MS).unref();
  });
  const named = lookup(host).catch(() => null);
  const found = await Promise.race([named, late]);
  return found !== null && isAddressHere(found.address);
}
