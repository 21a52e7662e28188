import type { ServedGroup } from "../../base/index.ts";
import { showHostPort } from "../host-checks/index.ts";
import { askSocket } from "./ask-socket.ts";

/** A server that requests are passed on to. */
export interface Member {
  readonly host: string;
  readonly port: number;
}

/** A named group of members, such as a balancer. It works while any one member does. */
export type MemberGroup = ServedGroup;

/** A member as a configuration names it; `group` null: in none. */
export interface FoundMember extends Member, Pick<ServedGroup, "speaks"> {
  readonly group: string | null;
}

/** More members than this are not asked, because all of them would be asked at once. */
const MEMBERS_MAX = 100;
const MEMBERS_SHOWN = 3;
/** The longest wait for a connection: a member that takes longer is no use to a client either. */
const REACH_MAX_MS = 2000;
/** Minimum time for the answers: with less, a slow member would look as if it were down. */
const REACH_LEAST_MS = 500;

/**
 * Gathers members by the name of their group, each once; a member without a group forms its own,
 * named after it. A group with a member on loopback is left out, because no other host can reach
 * that.
 */
export function gatherGroups(found: readonly FoundMember[]): readonly MemberGroup[] {
  const groups = new Map<string, Map<string, Member>>();
  const protocols = new Map<string, Pick<ServedGroup, "speaks">>();
  for (const { group, host, port, speaks } of found) {
    const shown = showMember({ host, port });
    const name = group ?? shown;
    const members = groups.get(name) ?? new Map<string, Member>();
    groups.set(name, members.set(shown, { host, port }));
    if (speaks !== undefined) protocols.set(name, { speaks });
  }
  return [...groups]
    .map(([name, members]) => ({ name, members: [...members.values()], ...protocols.get(name) }))
    .filter(({ members }) => !members.some(isOnLoopback));
}

/** Parses `host:port`, with brackets around an address of IPv6; null: it is something else. */
export function parseMember(text: string, portDefault: number | null): Member | null {
  const match = /^(?:\[([^\]]+)\]|([^\s:/[\]$%]+))(?::([0-9]{1,5}))?$/.exec(text);
  const host = match?.[1] ?? match?.[2];
  const port = match?.[3] === undefined ? portDefault : Number(match[3]);
  if (host === undefined || port === null || port < 1 || port > 65_535) return null;
  return { host: host.toLowerCase(), port };
}

/**
 * Connects to all members at once, and names the groups none of whose members accepts; null: they
 * are too many, or the time is too short to tell. A member that accepts may still answer nonsense.
 */
export async function findGroupsDown(
  all: readonly MemberGroup[],
  timeoutMs: number,
  signal: AbortSignal,
): Promise<readonly string[] | null> {
  // A database counts a connection without a login against this host.
  const groups = all.filter(({ speaks }) => speaks === undefined);
  const members = new Map(
    groups.flatMap((group) => group.members).map((each) => [showMember(each), each]),
  );
  const isUnknown = groups.length === 0 && all.length > 0;
  if (isUnknown || members.size > MEMBERS_MAX || timeoutMs < REACH_LEAST_MS) return null;
  const waitMs = Math.min(REACH_MAX_MS, timeoutMs);
  const reached = new Set<string>();
  const asked = [...members].map(async ([shown, place]) => {
    const question = { timeoutMs: waitMs, signal, until: "connected" } as const;
    const answer = await askSocket({ host: place.host, port: place.port }, question);
    if (answer.kind === "answered") reached.add(shown);
  });
  await Promise.all(asked);
  // An aborted wait says nothing about the members that had not answered yet.
  if (signal.aborted) return null;
  return groups
    .filter((group) => !group.members.some((each) => reached.has(showMember(each))))
    .map(showGroup);
}

function showGroup({ name, members }: MemberGroup): string {
  const all = members.map(showMember).sort();
  const rest = all.length - MEMBERS_SHOWN;
  const more = rest > 0 ? [`${rest} more`] : [];
  const shown = [...all.slice(0, MEMBERS_SHOWN), ...more].join(", ");
  return all.length === 1 && all[0] === name ? name : `${name} (${shown})`;
}

/** `host:port`, which is also the name of a group of one. */
export function showMember({ host, port }: Member): string {
  return showHostPort(host, port);
}

function isOnLoopback({ host }: Member): boolean {
  return /^(?:localhost(?:\.localdomain)?|127(?:\.[0-9]{1,3}){3}|::1|0\.0\.0\.0)$/.test(host);
}
