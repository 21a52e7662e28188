/** The service as its watch sees it: what is watched, and what is wrong. */

import { type Instant, isSameContent, rememberFor } from "../../../../base/index.ts";
import {
  type Cib,
  type ClientReport,
  type NodeHistory,
  type ResourceId,
  readProperty,
  troubledPagesOf,
  type WatchedService,
  type WatchTarget,
} from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import { type Fault, listFaults, pagesOf, type View } from "../../service-watch/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import {
  hasSucceeded,
  historyOf,
  isActive,
  listActiveIds,
  newestRecord,
  newestRecordOf,
} from "./active.ts";
import { listAddressIds } from "./addresses-elsewhere.ts";
import { asideOf, findRestartingNode } from "./asides.ts";
import { findPrimitive, propertiesOf, viewAt } from "./effective-values.ts";
import { isWell } from "./hanging-copies.ts";
import { isWorkUnderWay } from "./inspected.ts";
import { traitsIn } from "./network-paths.ts";
import { hasMetPeer, hasPeer } from "./ring-members.ts";
import { isRestartingInPlace } from "./stateful-units.ts";

const NOTHING: WatchedService = {
  ...{ servers: [], addresses: [], peerAddresses: [] },
  ...{ paths: [], skipped: [], movesRoutes: false },
};
/** What the peer's clients got is expected of them here for this long. */
const PEER_CLIENTS_MS = 60_000;

/** What is also probed for a server that is stopped. */
const NEED_NO_SERVER: readonly WatchTarget["kind"][] = ["members", "largePackets", "wayBack"];

/** The value of the property `service-watch`. */
export function watchMode(state: AgentState, now: Instant): "move" | "warn" | "off" {
  return readProperty(propertiesOf(state, now), "service-watch");
}

/** True while the peer is a member, is not suspected, and nothing is being moved. */
export function isPeerSteady(state: AgentState): boolean {
  return hasPeer(state) && !state.arbitration.isProbing && !isWorkUnderWay(state);
}

/** True while the peer is suspected, and while this node acts on its loss. */
export function isTakeoverNear(state: AgentState): boolean {
  return hasPeer(state) ? state.arbitration.isProbing : isWorkUnderWay(state);
}

/** The parts of the cluster that this node's probes follow from. */
export function describeWatched(state: AgentState, wallMs: number): WatchedService {
  const now = wallMs - state.wallAheadMs;
  if (state.survey !== "done" || watchMode(state, now) === "off") return NOTHING;
  const primitives = listPrimitivesFor(viewAt(state, wallMs));
  const ids = listWatchedIds(state);
  const holderOf = findHolders(state);
  const isPeerAsked = hasMetPeer(state);
  const traitsOf = traitsIn(state, now);
  const addresses = primitives.flatMap((one) => {
    const { ip = "", nic = "" } = one.parameters;
    if (!ids.has(one.id) || ip === "") return [];
    const own = state.identity.peer.addresses.find((is) => is.includes(":") === ip.includes(":"));
    const via = traitsOf(one).isArpEvidence ? {} : { via: (isPeerAsked && own) || "" };
    return [{ ip, nic: nic.replace(/:.*/, ""), holder: holderOf(one.id), ...via }];
  });
  const { local, peer } = state.identity;
  const { localHistory, peerHistory } = state;
  const restarting = findRestartingNode(state);
  const servers = primitives
    .filter(({ id, agent }) => !ids.has(id) && agent.standard !== "stonith")
    .map(({ id: resource }) => {
      // The kernel drops connections when a queue is full, as a firewall does.
      const isCrowded = state.slowServers.some((one) => !one.isHere && one.resource === resource);
      const stays = (name: string, history: NodeHistory): boolean =>
        restarting !== name && !isRestartingInPlace(history, resource);
      const isThere = stays(peer.name, peerHistory) && isWell(peerHistory, resource);
      const runsHere = stays(local.name, localHistory) && isRunning(localHistory, resource);
      const hasWaiting = state.slowServers.some((one) => one.isHere && one.resource === resource);
      return { resource, runsHere, runsThere: isPeerAsked && !isCrowded && isThere, hasWaiting };
    });
  const properties = propertiesOf(state, now);
  return {
    servers,
    addresses,
    peerAddresses: (isPeerAsked && state.inspections.there?.inspection.host?.addresses) || [],
    paths: readProperty(properties, "service-watch-paths"),
    skipped: readProperty(properties, "service-watch-skip"),
    movesRoutes: primitives.some(({ agent }) => agent.type.toLowerCase() === "route"),
    ...describePeerPages(state.serviceWatch.there),
  };
}

function describePeerPages(view: View) {
  const { prompt, passing, bodies, expiredPages, reached, hasLoss } = view.clients ?? {};
  const troubled = troubledPagesOf(view.clients);
  return {
    peerPages: pagesOf(view),
    ...(prompt && { peerPrompt: prompt }),
    ...(passing && { peerPassing: passing }),
    ...(bodies && { peerBodies: bodies }),
    ...(troubled && { peerTroubledPages: troubled }),
    ...(expiredPages && { peerExpiredPages: expiredPages }),
    ...(reached && { peerReached: reached }),
    ...(hasLoss === true && { hasPeerLoss: true }),
  };
}

/** What the peer's clients got a moment ago; null: it has had none. */
export function findPeerClients(state: AgentState, wallMs: number): ClientReport | null {
  const { peerClients: last, there } = state.serviceWatch;
  if (there.clients?.counts[0] !== undefined) return there.clients;
  return last !== null && wallMs - state.wallAheadMs - last.at < PEER_CLIENTS_MS
    ? last.report
    : null;
}

/** True when `describeWatched` gives the same for both states. It is far cheaper. */
export function hasSameWatchContext(a: AgentState, b: AgentState): boolean {
  const context = ["cib", "localHistory", "peerHistory", "meeting", "ring", "slowServers"] as const;
  const isSame =
    context.every((name) => a[name] === b[name]) && findRestartingNode(a) === findRestartingNode(b);
  const [before, after] = [a.serviceWatch.there, b.serviceWatch.there];
  const arePagesSame =
    before === after || isSameContent(describePeerPages(before), describePeerPages(after));
  return (
    isSame && arePagesSame && a.survey === b.survey && a.inspections.there === b.inspections.there
  );
}

/** True when a node has an address of the service, or is getting one. */
export function holdsAddress(state: AgentState, isHere: boolean): boolean {
  const ids = listWatchedIds(state);
  if (!isHere && !hasPeer(state)) return false;
  return listActiveIds(historyOf(state, isHere)).some((id) => ids.has(id));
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
export function listServiceFaults(state: AgentState, isHere: boolean): readonly Fault[] {
  const { here, there } = state.serviceWatch;
  const faults = isHere ? listFaults(here, there) : listFaults(there, here);
  // A link that flaps, and a deep check, have findings and outages of their own.
  return faults.filter(({ probeState: { subject, outcome } }) => {
    if (isOutdated(state, isHere, subject)) return false;
    return subject.kind !== "deepCheck" && (subject.kind !== "link" || outcome === "noCarrier");
  });
}

/**
 * True for a probe of a server that is deleted, or that the cluster has stopped on this node. Each
 * host withdraws such probes by itself, and until both have, their results look like a fault.
 */
export function isOutdated(state: AgentState, isHere: boolean, subject: WatchTarget): boolean {
  if (isOfDeleted(state, subject)) return true;
  const newest = newestRecordOf(historyOf(state, isHere), subject.resource);
  return newest?.operation === "stop" && !NEED_NO_SERVER.includes(subject.kind);
}

/** True for a subject whose server is no longer in the configuration. */
export function isOfDeleted({ cib }: AgentState, { resource }: WatchTarget): boolean {
  return resource !== "" && findPrimitive(cib, resource) === null;
}

/** The addresses that are in no clone. */
export function listWatchedIds({ cib }: AgentState): ReadonlySet<ResourceId> {
  return watchedIdsOf(cib);
}

const watchedIdsOf = rememberFor((cib: Cib) => {
  const resources = cib.resources.filter(({ kind }) => kind !== "clone");
  return new Set(listAddressIds({ ...cib, resources }));
});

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

/** A monitor that is under way does not interrupt the probes. */
function isRunning(history: NodeHistory, resource: ResourceId): boolean {
  const own = history.resources.find((one) => one.resource === resource);
  const newest = own === undefined ? null : newestRecord(own);
  const isWatched = newest?.operation === "monitor" && newest.intervalMs > 0;
  return isWell(history, resource) || (isWatched && newest.outcome.kind === "pending");
}
