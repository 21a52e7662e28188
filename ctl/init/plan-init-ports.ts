/** Which ports for clients a run of `init` opens, and which addresses it refuses. */
import type { Call } from "../commands/call.ts";
import { refused } from "../ctl-error.ts";
import { askPeer } from "../doctor/examine-pair.ts";
import { showNotes } from "./carry-out.ts";
import {
  type ClientPlan,
  checkNewAddresses,
  type Entrance,
  listHostPorts,
  planFirstHost,
  planLikeModel,
} from "./client-ports.ts";
import { listClientPorts, type NamedServer } from "./look-at-servers.ts";
import type { Addition } from "./plan-steps.ts";
import type { Pair } from "./read-pair.ts";

const NEW_SECRET = {
  text: "if you change the firewall before the join, print a new join secret",
  command: "lbctl init",
};

interface InitRun {
  readonly pair: Pair;
  /** All servers and addresses, with those of `addition`. */
  readonly servers: readonly NamedServer[];
  readonly addresses: readonly { readonly ip: string }[];
  readonly addition: Addition;
  /** The new addresses that this host has already. */
  readonly live: readonly { readonly ip: string }[];
  readonly isJoined: boolean;
}

/**
 * Ports are chosen only for a server that this run adds. A later run would otherwise open what the
 * operator has closed since, or what `join` has left closed. On a pair it follows the other host.
 */
export async function planInitPorts(
  call: Call,
  entrance: Entrance,
  { pair, servers, addresses, addition, live, isJoined }: InitRun,
): Promise<ClientPlan> {
  const ips = addresses.map(({ ip }) => ip);
  const portsOf = (some: readonly NamedServer[]) => listClientPorts(some, ips, call.paths);
  const [needs, ...added] = await Promise.all([
    portsOf(servers),
    ...addition.servers.map((one) => portsOf([one])),
  ]);
  const fresh = addition.addresses.filter(({ ip }) => live.every((one) => one.ip !== ip));
  const bypass = checkNewAddresses(
    entrance,
    [...needs, ...listHostPorts()],
    fresh.map(({ ip }) => ip),
  );
  if (bypass.obstacles.length > 0 && !call.has("force")) {
    showNotes(call, bypass.notes);
    throw refused(...bypass.obstacles);
  }
  const own = planFirstHost(entrance, needs, added);
  if (!isJoined && own.notes.length > 0) return { ...own, notes: [...own.notes, NEW_SECRET] };
  const mayFollow = isJoined && added.length === 0 && entrance.firewall.ownRules.length === 0;
  if (!mayFollow || entrance.firewall.firewalld.length === 0 || own.notes.length === 0) return own;
  const { name } = pair.peer;
  const report = await call.withAgent((agent) => askPeer(agent, name));
  if (typeof report === "string" || report.access === undefined) return own;
  return planLikeModel(entrance, needs, { name, access: report.access, mayOpen: true });
}
