import type { ServedGroup } from "../../base/index.ts";
import { isLoopback, showHostPort, withoutBrackets } from "../host-checks/index.ts";
import { askSocket } from "./ask-socket.ts";

/** A server that requests are passed on to. */
export interface Backend {
  readonly host: string;
  readonly port: number;
}

/** A named group of backends, such as a balancer. It works while any one backend does. */
export type BackendGroup = ServedGroup;

/** A backend as a configuration names it; `group` null: in none. */
export interface FoundBackend extends Backend, Pick<ServedGroup, "speaks" | "hasOwnResolver"> {
  readonly group: string | null;
}

/** More backends than this are not asked, because all of them would be asked at once. */
const BACKENDS_MAX = 100;
const BACKENDS_SHOWN = 3;
/** The longest wait for a connection: a backend that takes longer is no use to a client either. */
const REACH_MAX_MS = 2000;
/** Minimum time for the answers: with less, a slow backend would look as if it were down. */
const REACH_LEAST_MS = 500;

const TARGET = /^(?:[^/@]{0,200}@)?(\[[\da-f:.]+\]|[\w.-]+)(?::(\d{1,5}))?(.?)/i;
const SCHEME_PORTS = new Map(Object.entries({ http: 80, ws: 80, https: 443, wss: 443, ajp: 8009 }));

/** All backends of a server. */
export interface GatheredGroups {
  readonly backendGroups: readonly BackendGroup[];
  /** The groups with a backend on loopback, which no other host can reach. */
  readonly loopbackGroups: readonly BackendGroup[];
}

/**
 * Gathers backends by the name of their group, each once; a backend without a group forms its own,
 * named after it.
 */
export function gatherGroups(found: readonly FoundBackend[]): GatheredGroups {
  const groups = new Map<string, Map<string, Backend>>();
  const protocols = new Map<string, Pick<ServedGroup, "speaks">>();
  const resolving = new Set<string>();
  for (const { group, host, port, speaks, hasOwnResolver } of found) {
    const shown = showBackend({ host, port });
    const name = group ?? shown;
    const members = groups.get(name) ?? new Map<string, Backend>();
    groups.set(name, members.set(shown, { host, port }));
    if (speaks !== undefined) protocols.set(name, { speaks });
    if (hasOwnResolver) resolving.add(name);
  }
  const all = [...groups].map(([name, members]) => ({
    name,
    members: [...members.values()],
    ...protocols.get(name),
    ...(resolving.has(name) && { hasOwnResolver: true }),
  }));
  const hasLoopback = ({ members }: BackendGroup) => members.some(({ host }) => isLoopback(host));
  return {
    backendGroups: all.filter((one) => !hasLoopback(one)),
    loopbackGroups: all.filter(hasLoopback),
  };
}

/** Parses `host:port`, with brackets around an address of IPv6; null: it is something else. */
export function parseBackend(text: string, portDefault: number | null): Backend | null {
  const match = /^(?:\[([^\]]+)\]|([^\s:/[\]$%]+))(?::([0-9]{1,5}))?$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = match?.[3] === undefined ? portDefault : Number(match[3]);
  if (host === undefined || port === null || port < 1 || port > 65_535) return null;
  return { host: host.toLowerCase(), port };
}

/** The hosts that a word of a configuration may lead to, with or without a scheme and a port. */
export function findTargets(word: string): readonly Backend[] {
  const socket = /unix:(\/[^|:]+)/.exec(word)?.[1];
  if (socket !== undefined) return [{ host: socket, port: 0 }];
  const [, scheme = "", rest = word] = /(?:^|\W)([a-z2]{2,8}):\/\/(.*)/is.exec(word) ?? [];
  // A map of httpd separates the targets among which it chooses by bars.
  return rest.split("|").flatMap((target) => {
    const [, host, port, next] = TARGET.exec(target) ?? [];
    if (host === undefined) return [];
    const usual = next === ":" ? 0 : (SCHEME_PORTS.get(scheme.toLowerCase()) ?? 0);
    return { host: withoutBrackets(host).toLowerCase(), port: Number(port ?? usual) };
  });
}

/**
 * Connects to all backends at once, and names the groups none of whose backends accepts; null: they
 * are too many, or the time is too short to tell. A backend that accepts may still answer nonsense.
 */
export async function findGroupsDown(
  all: readonly BackendGroup[],
  timeoutMs: number,
  signal: AbortSignal,
): Promise<readonly string[] | null> {
  // A database counts a connection without a login against this host.
  const groups = all.filter(({ speaks }) => speaks === undefined);
  const members = new Map(
    groups.flatMap((group) => group.members).map((each) => [showBackend(each), each]),
  );
  const isUnknown = groups.length === 0 && all.length > 0;
  if (isUnknown || members.size > BACKENDS_MAX || timeoutMs < REACH_LEAST_MS) return null;
  const waitMs = Math.min(REACH_MAX_MS, timeoutMs);
  const reached = new Set<string>();
  const asked = [...members].map(async ([shown, place]) => {
    const request = { timeoutMs: waitMs, signal, until: "connected" } as const;
    const answer = await askSocket({ host: place.host, port: place.port }, request);
    if (answer.kind === "answered") reached.add(shown);
  });
  await Promise.all(asked);
  // An aborted wait says nothing about the backends that had not answered yet.
  if (signal.aborted) return null;
  return groups
    .filter((group) => !group.members.some((each) => reached.has(showBackend(each))))
    .map(showGroup);
}

function showGroup({ name, members }: BackendGroup): string {
  const all = members.map(showBackend).sort();
  const rest = all.length - BACKENDS_SHOWN;
  const more = rest > 0 ? [`${rest} more`] : [];
  const shown = [...all.slice(0, BACKENDS_SHOWN), ...more].join(", ");
  return all.length === 1 && all[0] === name ? name : `${name} (${shown})`;
}

/** `host:port`, which is also the name of a group of one. */
export function showBackend({ host, port }: Backend): string {
  return showHostPort(host, port);
}
