/**
 * The one definition of "serving": the node that has an address runs the server that clients ask
 * for there. Source: docs/develop/watch-and-rating.md#what-serving-means.
 */

import { groupBy, identifyServer, isSameAddress, isSupportAgent } from "../../../../base/index.ts";
import { resourcesNamedIn } from "../../configuration/index.ts";
import {
  type Cib,
  type Constraint,
  type Finding,
  findingOf,
  INFINITY_SCORE,
  inSentences,
  listStartedNodes,
  type ResourceInspection,
  type ResourceStatus,
  withoutNumber,
} from "../../model/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

const WEB_PORTS: readonly number[] = [80, 443];
/** A listener's host that is one IP address. A name may stand for any address. */
const ONE_ADDRESS = /^(?!0\.0\.0\.0$|::$)(?:[\d.]+|.*:.*)$/;

/** A server. `listeners` is absent while its configuration has not been read. */
interface Server extends ResourceStatus, Pick<ResourceInspection, "listeners"> {}

interface Layout {
  readonly cib: Cib;
  readonly resources: readonly ResourceStatus[];
  readonly addresses: readonly ResourceStatus[];
  readonly servers: readonly Server[];
  /** The resources that a group, a colocation or an order connects with this one. */
  readonly tiedTo: (one: ResourceStatus) => readonly ResourceStatus[];
}

/** The servers of an address; one of them is enough. `isCertain` false: it may have other uses. */
interface Asked {
  readonly servers: readonly Server[];
  readonly isCertain: boolean;
}

/** What some clients need: the address, and one of the servers. */
export interface Service {
  /** Null: the cluster has no address. */
  readonly address: ResourceStatus | null;
  readonly servers: readonly ResourceStatus[];
}

/** The services of the cluster. Without a known server, any other program counts as one. */
export function listServices(state: AgentState, all: readonly ResourceStatus[]): Service[] {
  const resources = all.filter(({ isOrphan, agent }) => !isOrphan && !agent.startsWith("stonith:"));
  const addresses = resources.filter(({ address, clone }) => address && clone === "");
  const servers = resources.filter(identifyServer);
  const isProgram = (one: ResourceStatus): boolean => !one.address && !isSupportAgent(one.agent);
  if (addresses.length === 0) {
    const programs = servers.length > 0 ? servers : resources.filter(isProgram);
    return [{ address: null, servers: programs }];
  }
  const layout: Layout = {
    ...{ cib: state.cib, resources, addresses },
    servers: servers.map((one) => withListeners(state, one)),
    tiedTo: openTies(state.cib, resources),
  };
  return addresses.map((address) => {
    const asked = findAsked(layout, address).servers;
    return {
      address,
      servers: asked.length > 0 ? asked : layout.tiedTo(address).filter(isProgram),
    };
  });
}

/** One finding for each server that is missing where its address is. */
export function explainUnserved(
  state: AgentState,
  all: readonly ResourceStatus[],
  isBusy: boolean,
): readonly Finding[] {
  const resources = all.filter(({ isOrphan }) => !isOrphan);
  const addresses = resources.filter(({ address, clone }) => address && clone === "");
  const servers = resources.filter(identifyServer);
  if (addresses.length === 0 || servers.length === 0) return [];
  const disabled = explainDisabled(addresses, servers);
  if (disabled.length > 0) return disabled;
  // Nothing is known about the servers of a peer that is away.
  const isKnown = (node: string): boolean => hasPeer(state) || node === state.identity.local.name;
  const suspects = addresses.filter(
    (one) => one.nodes.some(isKnown) && !servers.every((server) => runsBeside(server, one)),
  );
  if (suspects.length === 0) return [];
  const layout: Layout = {
    ...{ cib: state.cib, resources, addresses },
    servers: servers.map((one) => withListeners(state, one)),
    tiedTo: openTies(state.cib, resources),
  };
  const found = suspects.flatMap((address) => explainAddress(layout, address, isBusy));
  return [
    ...new Map(found.toReversed().map((one) => [`${one.node} ${one.resource}`, one])).values(),
  ];
}

/** A server that runs without any address has no clients. */
function explainDisabled(
  addresses: readonly ResourceStatus[],
  servers: readonly ResourceStatus[],
): readonly Finding[] {
  const [first] = addresses;
  const isOff = addresses.every(({ isDisabled, nodes }) => isDisabled && nodes.length === 0);
  if (first === undefined || !isOff || servers.every(({ isDisabled }) => isDisabled)) return [];
  const summary = `${first.id} is disabled`;
  const text = `Clients are not served: ${summary}`;
  const fix = `lbctl resource enable ${first.id}`;
  return [findingOf("address-unserved", { resource: first.id, summary, text, fix })];
}

function explainAddress(layout: Layout, address: ResourceStatus, isBusy: boolean): Finding[] {
  const { servers, isCertain } = findAsked(layout, address);
  const server = servers.find(({ isDisabled }) => !isDisabled) ?? servers[0];
  if (server === undefined || servers.some((one) => runsBeside(one, address))) return [];
  const elsewhere = listStartedNodes(server);
  // A server that should run and runs nowhere has a finding of its own.
  if (elsewhere.length === 0 && !(server.isDisabled && isCertain)) return [];
  const [node = ""] = address.nodes;
  const id = withoutNumber(server.id);
  const summary = server.isDisabled
    ? `${id} is disabled`
    : `${address.id} is on ${node}, ${id} on ${elsewhere.join(" and ")}`;
  const remedy = isBusy ? { lookAt: `lbctl explain ${id}` } : advise(layout, address, server);
  const about = { node, resource: id, summary, ...remedy };
  if (isCertain)
    return [
      findingOf("address-unserved", { ...about, text: `Clients are not served: ${summary}` }),
    ];
  const text = inSentences(
    `No server of the cluster answers at ${address.address}: ${summary}`,
    `If that is intended, give ${address.id} a location constraint`,
  );
  return [findingOf("address-alone", { ...about, text })];
}

/**
 * The evidence for the servers that an address needs counts in this order:
 *
 * - A server listens on that very address: that server.
 * - A group, a colocation or an order ties it to servers: one of them.
 * - It is tied to another service, such as a database: none that we know.
 * - A server is tied to no address, and runs beside none: that server.
 * - Every server has another address: perhaps one of them. `address-alone` says so, unless a
 *   location constraint shows that the place is intended.
 *
 * Only httpd, nginx, HAProxy and units with `ports` count as servers, and not if they listen only
 * on other addresses.
 */
function findAsked(layout: Layout, address: ResourceStatus): Asked {
  const { servers, addresses, tiedTo } = layout;
  const ip = address.address ?? "";
  const named = servers.filter(({ listeners }) =>
    listeners?.some(({ host }) => isSameAddress(host, ip)),
  );
  if (named.length > 0) return { servers: preferWeb(named), isCertain: true };
  const open = servers.filter(
    ({ listeners }) => listeners?.some(({ host }) => !ONE_ADDRESS.test(host)) ?? true,
  );
  const tied = tiedTo(address);
  const own = open.filter(({ id }) => tied.some((one) => one.id === id));
  if (own.length > 0) return { servers: own, isCertain: true };
  const hasOtherUse = tied.some((one) => !one.address && !isSupportAgent(one.agent));
  if (hasOtherUse) return { servers: [], isCertain: false };
  const free = preferWeb(open.filter((one) => !tiedTo(one).some((other) => other.address)));
  const isIdle = (server: Server): boolean => !addresses.some((one) => runsBeside(server, one));
  if (free.some(isIdle)) return { servers: free, isCertain: true };
  return { servers: isPlacedApart(layout.cib, address) ? [] : open, isCertain: false };
}

/** Of a balancer and the server behind it, clients ask for the one with the usual ports. */
function preferWeb(servers: readonly Server[]): readonly Server[] {
  const web = servers.filter(
    ({ listeners }) => listeners?.some(({ port }) => WEB_PORTS.includes(port)) ?? true,
  );
  return web.length > 0 ? web : servers;
}

/** True when the operator has given the address a place of its own, other than by a move. */
function isPlacedApart({ constraints }: Cib, address: ResourceStatus): boolean {
  return constraints.some(
    (one) => !one.id.startsWith("cli-") && !isTie(one) && isNamedIn(one, address),
  );
}

function advise(
  { cib, tiedTo }: Layout,
  address: ResourceStatus,
  server: Server,
): Partial<Finding> {
  const id = withoutNumber(server.id);
  if (server.isDisabled) return { fix: `lbctl resource enable ${id}` };
  const direct = cib.constraints.filter(
    (one) => one.kind === "colocation" && isNamedIn(one, address) && isNamedIn(one, server),
  );
  const isBound =
    direct.some((one) => one.kind === "colocation" && one.score >= INFINITY_SCORE) ||
    (server.group !== "" && server.group === address.group);
  const hasSets = cib.constraints.some(
    (one) => one.kind === "colocationSets" && isNamedIn(one, address) && isNamedIn(one, server),
  );
  // A constraint that follows from others would only hide why they do not hold.
  const isIndirect =
    tiedTo(address).some((one) => one.id === server.id) &&
    !cib.constraints.some((one) => isNamedIn(one, address) && isNamedIn(one, server));
  if (isBound || hasSets || isIndirect || !server.isManaged || !address.isManaged)
    return { lookAt: `lbctl explain ${id}` };
  const [dependent, primary] = server.clone === "" ? [server, address] : [address, server];
  const commands = [
    ...direct.map((one) => `lbctl constraint delete ${one.id}`),
    `lbctl constraint colocation add ${topOf(dependent)} with ${topOf(primary)} INFINITY`,
  ];
  return { fix: commands.join(" && "), fixKind: direct.length > 0 ? "constraints" : "command" };
}

function runsBeside(server: ResourceStatus, address: ResourceStatus): boolean {
  return listStartedNodes(server).some((node) => address.nodes.includes(node));
}

/** The listeners of both nodes, because either may get the address. */
function withListeners({ inspections }: AgentState, server: ResourceStatus): Server {
  const listeners = [inspections.here, inspections.there]
    .flatMap((known) => known?.inspection.resources ?? [])
    .flatMap((one) => (one.resource === withoutNumber(server.id) ? (one.listeners ?? []) : []));
  return listeners.length === 0 ? server : { ...server, listeners };
}

/** A clone ends a chain of ties: two separate services may both depend on the same one. */
function openTies(cib: Cib, resources: readonly ResourceStatus[]): Layout["tiedTo"] {
  const names = resources.flatMap((one) => namesOf(one).map((name) => ({ name, one })));
  const byName = groupBy(names, ({ name }) => name);
  const membersOf = (ids: readonly string[]) =>
    ids.flatMap((id) => byName.get(id) ?? []).map(({ one }) => one);
  const groups = [...new Set(resources.flatMap(({ group }) => group || []))].map((id) => [id]);
  const ties = [...groups, ...cib.constraints.filter(isTie).map(resourcesNamedIn)].map(membersOf);
  const tiesOf = groupBy(
    ties.flatMap((tie) => tie.map(({ id }) => ({ id, tie }))),
    ({ id }) => id,
  );
  const known = new Map<string, readonly ResourceStatus[]>();
  return (start) => {
    const remembered = known.get(start.id);
    if (remembered !== undefined) return remembered;
    const found = new Map<string, ResourceStatus>([[start.id, start]]);
    const followed = new Set<readonly ResourceStatus[]>();
    for (const { id, clone } of found.values()) {
      if (clone !== "" && id !== start.id) continue;
      for (const { tie } of tiesOf.get(id) ?? []) {
        if (!followed.has(tie)) for (const one of tie) found.set(one.id, one);
        followed.add(tie);
      }
    }
    const tied = [...found.values()];
    const sharing = start.clone === "" ? tied.filter(({ clone }) => clone === "") : [start];
    for (const { id } of sharing) known.set(id, tied);
    return tied;
  };
}

function isTie(constraint: Constraint): boolean {
  const { kind } = constraint;
  if (kind === "colocation" || kind === "colocationSets") return constraint.score > 0;
  return kind === "order" || kind === "orderSets";
}

function isNamedIn(constraint: Constraint, resource: ResourceStatus): boolean {
  const names = namesOf(resource);
  return resourcesNamedIn(constraint).some((one) => names.includes(one));
}

function namesOf({ id, group, clone }: ResourceStatus): readonly string[] {
  return [withoutNumber(id), group, clone].filter((name) => name !== "");
}

function topOf({ id, group, clone }: ResourceStatus): string {
  return clone || group || id;
}
