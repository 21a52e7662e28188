/** The service as its watch sees it: what is asked, what is wrong, and where it should run. */

import type { Instant } from "../../../../base/index.ts";
import { findWhole } from "../../configuration/index.ts";
import {
  INFINITY_SCORE,
  type LocationConstraint,
  type NodeHistory,
  ownConstraintId,
  type ResourceId,
  type Subject,
  type WatchedService,
} from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import { type Fault, listFaults } from "../../service-watch/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { hasSucceeded, historyOf, isActive, newestRecord } from "./active.ts";
import { listAddressIds } from "./addresses-elsewhere.ts";
import { asideOf, isInForce } from "./asides.ts";
import { cloneOf } from "./clone-instances.ts";
import { propertiesOf, viewAt } from "./effective-values.ts";
import { isWell } from "./hanging-copies.ts";
import { isWorkUnderWay } from "./inspected.ts";
import { hasPeer } from "./ring-members.ts";

const NOTHING: WatchedService = { servers: [], addresses: [], peerAddresses: [], paths: [] };
/** Faults that may move the service, and that have findings and outages of their own. */
const TOLD_ELSEWHERE: ReadonlySet<Subject["kind"]> = new Set(["link", "deepCheck"]);

/** A link that flaps is trusted again this long after it last went down. */
const FLAP_MS = 5000;
/** Once the peer has been away this long, a link that flaps is better than no service. */
const FLAP_WAIT_MAX_MS = 30_000;

/** The value of the property `service-watch`. */
export function watchMode(state: AgentState, now: Instant): "move" | "warn" | "off" {
  const value = propertiesOf(state, now)["service-watch"]?.toLowerCase();
  return value === "move" || value === "off" ? value : "warn";
}

/** True when the peer is a member, and takes part in the watch. */
export function isPeerWatching(state: AgentState): boolean {
  return hasPeer(state) && state.meeting.peerHello?.watchesService === true;
}

/** True while the peer is a member, is not suspected, and nothing is being moved. */
export function isPeerSteady(state: AgentState): boolean {
  return hasPeer(state) && !state.arbitration.isProbing && !isWorkUnderWay(state);
}

/** True while the peer is suspected, and while this node acts on its loss. */
export function isTakeoverNear(state: AgentState): boolean {
  return hasPeer(state) ? state.arbitration.isProbing : isWorkUnderWay(state);
}

/** True while a takeover has to wait: links that flap on both hosts would keep moving it. */
export function isLinkFlapping(state: AgentState, now: Instant): boolean {
  const { linkLosses: downs } = state.serviceWatch;
  const last = downs.at(-1);
  const isRepeated = downs.some((one, at) => downs.findIndex(({ nic }) => nic === one.nic) < at);
  if (last === undefined || !isRepeated || now - last.at >= FLAP_MS) return false;
  return now - state.meeting.beganAt < FLAP_WAIT_MAX_MS && watchMode(state, now) === "move";
}

/** The parts of the cluster that this node's questions follow from. */
export function describeWatched(state: AgentState, wallMs: number): WatchedService {
  const now = wallMs - state.wallAheadMs;
  if (state.survey !== "done" || watchMode(state, now) === "off") return NOTHING;
  const primitives = listPrimitivesFor(viewAt(state, wallMs));
  const ids = listWatchedIds(state);
  const holderOf = findHolders(state);
  const addresses = primitives.flatMap(({ id, parameters: { ip = "", nic = "" } }) =>
    ids.has(id) && ip !== "" ? [{ ip, nic: nic.replace(/:.*/, ""), holder: holderOf(id) }] : [],
  );
  const isPeerAsked = isPeerWatching(state);
  const servers = primitives
    .filter(({ id, agent }) => !ids.has(id) && agent.standard !== "stonith")
    .map(({ id: resource }) => {
      // The kernel drops connections when a queue is full, as a firewall does.
      const isCrowded = state.slowServers.some((one) => !one.isHere && one.resource === resource);
      const runsThere = isPeerAsked && !isCrowded && isWell(state.peerHistory, resource);
      return { resource, runsHere: isRunning(state.localHistory, resource), runsThere };
    });
  const paths = propertiesOf(state, now)["service-watch-paths"] ?? "";
  return {
    servers,
    addresses,
    peerAddresses: (isPeerAsked && state.inspections.there?.inspection.host?.addresses) || [],
    paths: paths.split(/\s+/).filter((path) => /^\/[!-~]*$/.test(path)),
  };
}

/** True when `describeWatched` gives the same for both states. It is far cheaper. */
export function hasSameWatchGrounds(a: AgentState, b: AgentState): boolean {
  const grounds = ["cib", "localHistory", "peerHistory", "meeting", "ring", "slowServers"] as const;
  const isSame = grounds.every((name) => a[name] === b[name]);
  return isSame && a.survey === b.survey && a.inspections.there === b.inspections.there;
}

/** True when a node has an address of the service, or is getting one. */
export function holdsAddress(state: AgentState, isHere: boolean): boolean {
  const ids = listWatchedIds(state);
  if (!isHere && !hasPeer(state)) return false;
  return historyOf(state, isHere).resources.some((one) => ids.has(one.resource) && isActive(one));
}

/** True while an address is on its way to a node. */
export function awaitsAddress(state: AgentState, isHere: boolean): boolean {
  const ids = listWatchedIds(state);
  return historyOf(state, isHere).resources.some((one) => {
    const record = ids.has(one.resource) ? newestRecord(one) : null;
    const isComing = record?.operation === "start" || record?.operation === "migrate_from";
    return isComing && record.outcome.kind === "pending";
  });
}

/** True when new clients reach a node. In a handover both nodes have the address. */
export function hasClients(state: AgentState, isHere: boolean): boolean {
  const { departure } = state.serviceWatch;
  const { name } = isHere ? state.identity.local : state.identity.peer;
  const isLeaving =
    (departure?.hold === "leaving" && departure.node === name) || asideOf(state, name) !== null;
  return holdsAddress(state, isHere) && !(isLeaving && holdsAddress(state, !isHere));
}

/** The faults that the watch has found on a node, causes first. */
export function listServiceFaults({ serviceWatch }: AgentState, isHere: boolean): readonly Fault[] {
  const { here, there } = serviceWatch;
  const faults = isHere ? listFaults(here, there) : listFaults(there, here);
  return faults.filter(({ standing }) => !TOLD_ELSEWHERE.has(standing.subject.kind));
}

/**
 * A preference of each address for the other node, if one serves badly or has stepped aside. All of
 * them together weigh less than one constraint with an infinite score, so that an operator has the
 * last word.
 */
export function preferBetterHost(state: AgentState): readonly LocationConstraint[] {
  const { cib, identity } = state;
  const left = findLeftNode(state);
  if (left === null) return [];
  const { name: node } = left.node === identity.local.name ? identity.peer : identity.local;
  const wholes = new Set([...listWatchedIds(state)].flatMap((id) => findWhole(cib, id)?.id ?? []));
  const score = Math.floor((INFINITY_SCORE - 1) / Math.max(1, wholes.size));
  return [...wholes].map((resource) => {
    const id = ownConstraintId(resource, left.cause, left.node);
    return { kind: "location", id, resource, node, score };
  });
}

/** The newer of the two counts: a verdict may have outlasted its cause, or have a new one. */
function findLeftNode({ asides, serviceWatch: { departure } }: AgentState) {
  const aside = asides.find(isInForce);
  const verdict = departure?.hold ? departure : null;
  if (verdict !== null && (aside === undefined || verdict.at > aside.sinceAt)) {
    return { node: verdict.node, cause: "unserved" } as const;
  }
  return aside === undefined ? null : ({ node: aside.order.node, cause: "aside" } as const);
}

/** The addresses that are in no clone. */
export function listWatchedIds({ cib }: AgentState): ReadonlySet<ResourceId> {
  return new Set(listAddressIds(cib).filter((id) => cloneOf(cib, id) === null));
}

/** An address has a holder while it runs on one node, and nothing is under way for it. */
function findHolders(state: AgentState): (id: ResourceId) => "here" | "there" | null {
  const [here, there] = [true, false].map((isHere) => {
    const active = isHere || hasPeer(state) ? historyOf(state, isHere).resources : [];
    return new Map(active.filter(isActive).map((one) => [one.resource, newestRecord(one)]));
  });
  return (id) => {
    const [own, other] = [here?.get(id), there?.get(id)];
    const record = own ?? other;
    if ((own && other) || !record || record.outcome.kind !== "exited") return null;
    if (!hasSucceeded(record) || record.operation === "migrate_to") return null;
    return own ? "here" : "there";
  };
}

/** A monitor that is under way does not interrupt the questions. */
function isRunning(history: NodeHistory, resource: ResourceId): boolean {
  const own = history.resources.find((one) => one.resource === resource);
  const newest = own === undefined ? null : newestRecord(own);
  const isWatched = newest?.operation === "monitor" && newest.intervalMs > 0;
  return isWell(history, resource) || (isWatched && newest.outcome.kind === "pending");
}
