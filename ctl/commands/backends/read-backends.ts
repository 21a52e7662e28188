/** Asks both hosts for their backends, and joins the two lists. */
import { setTimeout as sleep } from "node:timers/promises";
import type {
  ClusterStatus,
  NodeQuery,
  ReportedBackend,
  ServerBackends,
} from "../../../agent/core/model/index.ts";
import { type BackendMode, groupBy, isAddressName } from "../../../base/index.ts";
import { askNode } from "../../agent-client/ask-node.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { CtlError, orError } from "../../ctl-error.ts";
import type { BackendList, BackendOnHost, ShownBackend } from "../../render/render-backends.ts";

/** A host that hangs must not hold up the status. */
const KNOWN_MAX_MS = 3000;

/** The words of `lbctl` for the modes. */
export const STATES = { ready: "enabled", drain: "draining", maint: "disabled" } as const;

/** The answer of one host. */
export interface HostBackends {
  readonly node: string;
  readonly isActive: boolean;
  readonly answer: "listed" | "offline" | "failed";
  readonly problem: string;
  readonly servers: readonly ServerBackends[];
}

export function readHosts(
  agent: Pick<AgentClient, "query">,
  { nodes, resources }: Pick<ClusterStatus, "nodes" | "resources">,
  query: Omit<NodeQuery<"backends">, "kind">,
): Promise<readonly HostBackends[]> {
  const holders = resources.flatMap((one) => (isAddressName(one.agent) ? one.nodes : []));
  const ask = async (node: string, isOnline: boolean): Promise<HostBackends> => {
    const host = { node, isActive: holders.includes(node), problem: "", servers: [] };
    if (!isOnline) return { ...host, answer: "offline", problem: "it is offline" };
    const servers = await orError(askNode(agent, node, { kind: "backends", ...query }));
    if (servers instanceof CtlError) return { ...host, answer: "failed", problem: servers.message };
    return { ...host, answer: "listed", servers };
  };
  return Promise.all(nodes.map(({ name, isOnline }) => ask(name, isOnline)));
}

/** The list by what the agents know already, so no backend is asked. Null: they take too long. */
export async function readKnown(
  agent: Pick<AgentClient, "query">,
  status: Pick<ClusterStatus, "nodes" | "resources">,
): Promise<BackendList | null> {
  const reading = readHosts(agent, status, { depth: "known" });
  const hosts = await Promise.race([reading, sleep(KNOWN_MAX_MS, null, { ref: false })]);
  return hosts && joinHosts(hosts);
}

/** The groups of each server as the hosts that run it have them, the active one first. */
export function listGroups(hosts: readonly HostBackends[]) {
  const all = hosts
    .toSorted((a, b) => Number(b.isActive) - Number(a.isActive))
    .flatMap((one) => one.servers);
  return [...groupBy(all, ({ resource }) => resource).values()].flatMap((copies) => {
    const running = copies.filter(({ isRunning }) => isRunning);
    const groups = (running.length > 0 ? running : copies).flatMap((server) =>
      server.groups.map((group) => ({ ...group, server })),
    );
    // Virtual hosts may repeat a balancer, or give the same name to another one.
    const same = groupBy(groups, ({ members }) =>
      members
        .map(({ name }) => name)
        .sort()
        .join(" "),
    );
    return [...same.values()].flatMap(([first]) => first ?? []);
  });
}

/** One of `listGroups`. */
export type ServerGroup = ReturnType<typeof listGroups>[number];

/** Every backend with its state on each host. */
export function joinHosts(hosts: readonly HostBackends[]): BackendList {
  const views = hosts.map(viewOf);
  const backends = listGroups(hosts).flatMap(({ name: group, paths, members, server }) =>
    members.map(
      (one): ShownBackend => ({
        resource: server.resource,
        server: server.server,
        group,
        paths,
        name: one.name,
        address: one.address,
        control: one.control,
        weight: one.weight ?? null,
        isBackup: one.isBackup ?? false,
        reason: server.reasons?.[one.name] ?? "",
        place: one.place ?? "",
        obstacle: one.obstacle ?? "",
        otherRoutes: (one.routes ?? []).flatMap(({ text, isToSamePort }) =>
          isToSamePort ? text : [],
        ),
        hosts: views.map((view) => view(server.resource, one.name)),
      }),
    ),
  );
  const nodes = hosts.map(({ node: name, isActive, problem, servers }) => ({
    name,
    isActive,
    problem: problem || (servers.find((one) => one.problem !== "")?.problem ?? ""),
  }));
  return { nodes, backends };
}

/** Finds the copies of a backend on one host. */
export function copiesOn({
  servers,
}: HostBackends): (resource: string, name: string) => readonly ReportedBackend[] {
  const all = new Map(
    servers.map(({ resource, groups }) => [
      resource,
      groupBy(
        groups.flatMap(({ members }) => members),
        ({ name }) => name,
      ),
    ]),
  );
  return (resource, name) => all.get(resource)?.get(name) ?? [];
}

function viewOf(host: HostBackends): (resource: string, name: string) => BackendOnHost {
  const copiesOf = copiesOn(host);
  return (resource, name) => {
    const copies = copiesOf(resource, name);
    const server = host.servers.find((one) => one.resource === resource);
    const counts = copies.flatMap(({ open }) => open ?? []);
    const idle = copies.flatMap(({ idleSeconds }) => idleSeconds ?? []);
    const modes = new Set<BackendMode | null>(copies.map(({ mode }) => mode));
    const [mode = null] = modes.size === 1 ? modes : [];
    const running = mode === null ? "unknown" : STATES[mode];
    return {
      node: host.node,
      state: server?.isRunning === false ? "stopped" : running,
      health: healthOf(copies),
      idleSeconds: idle.length === 0 ? null : Math.min(...idle),
      open: counts.length === 0 ? null : counts.reduce((sum, count) => sum + count, 0),
    };
  };
}

function healthOf(copies: readonly ReportedBackend[]): BackendOnHost["health"] {
  if (copies.some(({ health }) => health === "down")) return "down";
  if (copies.some(({ health, isChecked }) => health === "up" && isChecked)) return "up";
  return copies.some(({ health }) => health === "up") ? "port-open" : "unknown";
}
