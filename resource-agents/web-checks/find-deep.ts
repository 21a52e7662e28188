import { lookup } from "node:dns/promises";
import { setMaxListeners } from "node:events";
import { isIP } from "node:net";
import { OCF_STATUS } from "../../base/index.ts";
import type { DeepFinding, ResourceAgentContext, ResourceAgentResult } from "../contract.ts";
import { isAddressHere, withoutBrackets } from "../host-checks/index.ts";
import { findGroupsDown, type MemberGroup } from "./member-groups.ts";
import type { WebCheck } from "./read-web-checks.ts";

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
  /** Finds the members that it passes requests on to; null: not known. */
  readonly findGroups: () => Promise<readonly MemberGroup[] | null>;
}

/**
 * Finds the deep checks that fail on this host. They are run against the server if it runs here,
 * unless one of them targets an address that is elsewhere, which would reach the other host's
 * server. Otherwise only the members are probed. If the server here does not work, the result is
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

/** Adds the groups of members that are down to a result of deep checks that is not a success. */
export async function withGroups(
  result: ResourceAgentResult,
  groups: readonly MemberGroup[] | null,
  at: { readonly context: DeepContext; readonly endsAt: number },
): Promise<ResourceAgentResult> {
  if (result.deep === undefined) return result;
  return { ...result, deep: { ...result.deep, groups: await findDown(groups, at) } };
}

async function findDown(
  groups: readonly MemberGroup[] | null,
  { context, endsAt }: { readonly context: DeepContext; readonly endsAt: number },
): Promise<readonly string[] | null> {
  if (groups === null) return null;
  const signal = AbortSignal.any([context.signal]);
  setMaxListeners(0, signal); // One for each member; Node.js would take that for a leak.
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
