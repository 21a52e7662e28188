/** The contents of the picture of the pair, in words. */
import {
  type BackendGroupStatus,
  type ClusterStatus,
  lacksServer,
  type NodeStatus,
  type ResourceStatus,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { groupBy, isAddressName } from "../../base/index.ts";
import { type ClientsView, type Tone, viewClients } from "./view-clients.ts";

export interface ItemView {
  readonly id: string;
  /** Its address, role or trouble; "": it is started, and there is no more to say. */
  readonly note: string;
  readonly tone: Tone;
}

export interface HostView {
  readonly name: string;
  readonly state: string;
  readonly tone: Tone;
  /** Its role: serving, or able to take over. */
  readonly duty: string;
  readonly dutyTone: Tone;
  /** It has an address of the cluster, and runs the server that clients ask for there. */
  readonly isServing: boolean;
  readonly items: readonly ItemView[];
}

/** A heartbeat link, or the witness. */
export interface LinkView {
  readonly name: string;
  readonly isUp: boolean;
}

/** One group of backends. */
export interface GroupView {
  readonly name: string;
  readonly state: string;
  readonly tone: Tone;
  /** The first of its addresses, or else its backends that are down; and the number of all. */
  readonly members: readonly string[];
  readonly count: number;
}

/** The groups as the host with the virtual IP sees them; those that fail come first. */
export interface BackendsView {
  readonly node: string;
  readonly groups: readonly GroupView[];
}

export interface PairView {
  readonly clients: ClientsView;
  /** Null: none is known. */
  readonly backends: BackendsView | null;
  readonly hosts: readonly HostView[];
  readonly links: readonly LinkView[];
  /** Null: the cluster has none. */
  readonly witness: LinkView | null;
  /** Resources that run on no host. */
  readonly nowhere: readonly ItemView[];
  /** False when no address is configured: then the picture cannot show where clients go. */
  readonly hasAddress: boolean;
}

/** Derives the contents of the picture from a status. */
export function viewPair(status: ClusterStatus): PairView {
  const shown = status.resources.filter(({ agent }) => !agent.startsWith("stonith:"));
  const { device } = status.quorum;
  return {
    clients: viewClients(status),
    backends: viewBackends(status),
    hosts: status.nodes.map((node) => viewHost(node, status, shown)),
    links: status.links.map(({ link, isUp }) => ({ name: `link ${link}`, isUp })),
    witness: device === null ? null : { name: "witness", isUp: device.state !== "silent" },
    nowhere: shown
      .filter(({ nodes }) => nodes.length === 0)
      .map((one) => ({
        id: one.id,
        note: one.isDisabled ? "disabled" : "stopped",
        tone: one.isDisabled ? "off" : "bad",
      })),
    hasAddress: shown.some(isAddress),
  };
}

const GROUP_STATES = {
  failing: { state: "FAILING", tone: "bad", rank: 0 },
  maintenance: { state: "maintenance", tone: "warning", rank: 1 },
  partly: { state: "partly down", tone: "warning", rank: 1 },
  ok: { state: "works", tone: "good", rank: 2 },
  unused: { state: "not in use", tone: "off", rank: 2 },
  unknown: { state: "not known", tone: "off", rank: 2 },
} as const;

function viewBackends(status: ClusterStatus): BackendsView | null {
  const { clients } = status;
  if (!clients?.backends?.length) return null;
  const groups = clients.backends
    .map((group) => viewGroup(group, status, clients.node))
    .sort((a, b) => a.rank - b.rank)
    .map(({ rank: _rank, ...group }) => group);
  return { node: clients.node, groups };
}

function viewGroup(group: BackendGroupStatus, status: ClusterStatus, node: string) {
  const { resource, name, members, count, state } = group;
  if (state !== "ok") return { name, members, count, ...GROUP_STATES[state] };
  const own = (status.downBackends ?? []).filter(
    (one) => one.resource === withoutNumber(resource) && one.name.startsWith(`${name}/`),
  );
  const down = [...groupBy(own, (one) => one.name.slice(name.length + 1))].map(
    ([backend, all]) => `${backend} for ${all.map((one) => one.node).join(" and ")}`,
  );
  if (down.length > 0) return { name, members: down, count: down.length, ...GROUP_STATES.partly };
  return {
    name,
    members,
    count,
    ...GROUP_STATES[runsOn(status, resource, node) ? "ok" : "unused"],
  };
}

/** False where the server is stopped. Its backends are probed all the same. */
export function runsOn({ resources }: ClusterStatus, server: string, node: string): boolean {
  const id = withoutNumber(server);
  return resources.some((one) => withoutNumber(one.id) === id && one.nodes.includes(node));
}

function viewHost(
  node: NodeStatus,
  status: ClusterStatus,
  shown: readonly ResourceStatus[],
): HostView {
  const { name, state, isOnline, isStandby, isMaintenance } = node;
  const here = shown.filter(({ nodes }) => nodes.includes(name));
  const isWell = isOnline && !isStandby && !isMaintenance;
  return {
    name,
    state,
    tone: isWell ? "good" : isOnline || isUnheard(node) ? "warning" : "bad",
    ...viewDuty(node, status),
    isServing: here.some(isAddress) && !lacksServer(status, name),
    items: here.map((one) => viewItem(one, name)),
  };
}

/** The node's role, as in `Failover readiness` of `lbctl status`. */
function viewDuty(node: NodeStatus, status: ClusterStatus): Pick<HostView, "duty" | "dutyTone"> {
  if (isUnheard(node)) return { duty: "unreachable, and may be running", dutyTone: "warning" };
  if (!node.isOnline) return { duty: "cannot take over", dutyTone: "bad" };
  const found = status.readiness.find((one) => one.node === node.name);
  switch (found?.state) {
    case "active":
      return { duty: "active", dutyTone: "good" };
    case "ready":
      return { duty: "ready to take over", dutyTone: "good" };
    case "notReady":
      return { duty: "NOT READY to take over", dutyTone: "bad" };
    case "unknown":
      return { duty: "readiness not known yet", dutyTone: "off" };
    case undefined:
      return { duty: "nothing to run", dutyTone: "off" };
  }
}

/** True for a node that is lost, and whose resources may run anyway. */
function isUnheard({ state }: NodeStatus): boolean {
  return state === "held" || state === "UNCLEAN";
}

function viewItem(one: ResourceStatus, node: string): ItemView {
  const place = one.places.find((each) => each.node === node);
  const role = place?.role ?? one.role;
  const troubles = [
    ...(one.isFailed ? ["FAILED"] : []),
    ...(one.isBlocked ? ["blocked"] : []),
    ...(one.slowOn?.includes(node) === true ? ["slow to answer"] : []),
    ...(place?.isManaged === false ? ["unmanaged"] : []),
    ...(one.isOrphan ? ["orphaned"] : []),
  ];
  const [trouble] = troubles;
  const isSettled = ["Started", "Promoted", "Unpromoted"].includes(role);
  const words = isSettled ? role.replace("Started", "") : role;
  return {
    id: one.id,
    note: trouble ?? (words === "" ? (one.address ?? "") : words),
    tone: one.isFailed || one.isBlocked ? "bad" : trouble || !isSettled ? "warning" : "good",
  };
}

function isAddress({ agent }: ResourceStatus): boolean {
  return isAddressName(agent);
}
