/**
 * The one condition of an early takeover: a peer that was only paused must lose nothing by it
 * (docs/develop/ownership.md#an-early-takeover). The standby decides, and the status of both nodes
 * reports the same answer.
 */
import { type Instant, identifyServer } from "../../../../base/index.ts";
import {
  type EarlyTakeoverObstacle,
  type Inspection,
  isBuiltInAddressAgent,
  isGuest,
  type LinkedAddress,
  listPrimitives,
  type Primitive,
  type ResourceId,
  type ResourceInspection,
  readProperty,
  survivesEarlyTakeover,
  withoutNumber,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { historyOf, listActiveIds } from "./active.ts";
import { listAddresses } from "./addresses-elsewhere.ts";
import { listUnmanaged } from "./ask-scheduler.ts";
import { drainLimitMsOf, findTransparentServer, listHeldIds } from "./drains.ts";
import { propertiesOf, viewOf } from "./effective-values.ts";
import { hasFencing } from "./fencing-due.ts";
import { isWell } from "./hanging-copies.ts";
import { hasMoveCost } from "./move-costs.ts";
import { isStatelessServer, listMoving } from "./moving-resources.ts";
import { traitsIn } from "./network-paths.ts";
import { hasPeer, isMeetingOver } from "./ring-members.ts";
import { listFailed } from "./self-tests.ts";
import { judgeStandby } from "./standby-verdict.ts";
import { usesWatchdog } from "./watchdog-wait.ts";

/** A shorter drain would cut connections that a host keeps if nothing moves. */
const DRAIN_LEAST_MS = 120_000;

const HOSTS = ["local", "peer"] as const;

type Host = (typeof HOSTS)[number];
type Test = (state: AgentState, now: Instant) => boolean;

type Patience = Pick<AgentState, "isPeerPatient" | "isWaitExtended">;

const NO_PATIENCE: Patience = { isPeerPatient: false, isWaitExtended: false };

type Obstacles = readonly (readonly [EarlyTakeoverObstacle, Test])[];

/** With one of these, forwarding is not even tried. */
const OBSTACLES_OF_PAIR: Obstacles = [
  ["protected", (state) => state.witness !== null || hasFencing(state.cib) || usesWatchdog(state)],
  ["more-moves", (state, now) => !listMoving(state, now).every(isBuiltInAddress)],
  ["no-segment", (state, now) => !areOnSegment(state, now)],
  ["other-server", (state) => !hasOnlyBuiltInServers(state)],
  ["short-drain", (state, now) => hasShortDrain(state, now)],
  ["no-peer", (state) => !hasPeer(state) || !isMeetingOver(state)],
  ["peer-cannot", ({ meeting }) => !survivesEarlyTakeover(meeting.peerHello)],
];

/**
 * What is configured comes first, so that the status names a reason that lasts. `costly` follows
 * those, because it extends the wait only where it alone prevents an early takeover.
 */
const OBSTACLES: Obstacles = [
  ...OBSTACLES_OF_PAIR,
  ["unmanaged", (state, now) => listUnmanaged(state, now).size > 0],
  ["not-ready", (state, now) => !isStandbyReady(state, now)],
  ["data", ({ inspections }) => inspections.sites.some(({ hasData }) => hasData)],
  ["udp", (state) => listInspected(state).some(({ hasUdp }) => hasUdp)],
  ["transparent", (state) => findTransparentServer(state) !== null],
  ["no-own-mac", (state, now) => !listMoving(state, now).every((one) => hasOwnMacs(state, one))],
  ["no-forwarding", (state) => hasForwardingFailed(state)],
  ["filtered", (state, now) => listTrialResults(state, now).includes(false)],
  ["untried", (state, now) => listTrialResults(state, now).includes(undefined)],
  ["costly", (state) => hasMoveCost(state)],
  ["draining", ({ drains }) => isBusy(drains) || isBusy(drains.there)],
];

/** The first reason why a pair with the profile `guest` does not take over early; null: none. */
export function findEarlyTakeoverObstacle(
  state: AgentState,
  now: Instant,
): EarlyTakeoverObstacle | null {
  return OBSTACLES.find(([, holds]) => holds(state, now))?.[0] ?? null;
}

/**
 * How long the nodes wait for each other with the profile `guest`. Finding no obstacle takes
 * longest, and is the safe answer, so it stands until one of its inputs changes.
 */
export function findPatience(state: AgentState, before: AgentState, now: Instant): Patience {
  const inputs = ["cib", "meeting", "inspections", "drains", "peerHistory"] as const;
  if (!isGuest(state.arbitration.tokenTimeoutMs)) return NO_PATIENCE;
  const hadObstacle = state.isPeerPatient || state.isWaitExtended;
  if (!hadObstacle && inputs.every((part) => state[part] === before[part])) return NO_PATIENCE;
  if (!hasPeer(state)) return { ...NO_PATIENCE, isPeerPatient: true };
  const obstacle = findEarlyTakeoverObstacle(state, now);
  const { draining, there } = state.drains;
  // A peer that forwards although nothing drains here may be about to take over early.
  const mayBeEarly = there.forwarding.length > 0 && draining.length === 0;
  // The peer's last report counts, so that a drain that ends during its pause shortens no wait.
  const isInDrain = draining.length > 0 || isBusy(there);
  return {
    isPeerPatient: obstacle !== null && !mayBeEarly,
    isWaitExtended: obstacle === "costly" || (isInDrain && obstacle !== "protected"),
  };
}

/** The addresses of a host for which forwarding is tried, with this host's interface for each. */
export function listTrialPaths(state: AgentState, owner: Host, wallMs: number) {
  if (!isGuest(state.arbitration.tokenTimeoutMs) || listHeldIds(state, owner).length === 0)
    return [];
  const now = wallMs - state.wallAheadMs;
  if (OBSTACLES_OF_PAIR.some(([, holds]) => holds(state, now))) return [];
  return listWithPeerMac(state, owner, now).map(({ resource, ip, nic, mac, peerMac }) => {
    const [ownerMac, senderMac] = owner === "local" ? [mac, peerMac] : [peerMac, mac];
    return { resource, ip, nic, ownerMac, senderMac };
  });
}

/** The addresses that a host holds, if their interfaces on both hosts are known. */
export function listWithPeerMac(state: AgentState, owner: Host, now: Instant) {
  return listLinkedAddresses(state, listHeldIds(state, owner), now).flatMap((one) => {
    const peerMac = findLink(state, "peer", one.resource)?.mac;
    return peerMac === undefined ? [] : { ...one, peerMac };
  });
}

/** Those of the resources that are addresses with a known interface on this host. */
export function listLinkedAddresses(
  state: AgentState,
  resources: readonly ResourceId[],
  now: Instant,
): readonly LinkedAddress[] {
  const usualMs = readProperty(propertiesOf(state, now), "drain-timeout");
  return listAddresses(viewOf(state, now)).flatMap(({ id, parameters }) => {
    const [link, ip] = [findLink(state, "local", id), parameters["ip"]];
    if (!resources.includes(id) || link === null || ip === undefined) return [];
    return { resource: id, ip, ...link, limitMs: drainLimitMsOf(parameters, usualMs) };
  });
}

/** The interface of an address on a host, by that host's last inspection; null: not known. */
function findLink(state: AgentState, host: Host, id: ResourceId) {
  return inspectionOf(state, host)?.resources.find(({ resource }) => resource === id)?.link ?? null;
}

function inspectionOf({ inspections }: AgentState, host: Host): Inspection | undefined {
  return (host === "local" ? inspections.here : inspections.there)?.inspection;
}

/** For each address, whether forwarded packets have reached its owner; undefined: not tried. */
function listTrialResults(state: AgentState, now: Instant): readonly (boolean | undefined)[] {
  return HOSTS.flatMap((owner) => {
    const trials = inspectionOf(state, owner)?.trials ?? [];
    return listHeldAddresses(state, owner, now).map(
      (id) => trials.find(({ resource }) => resource === id)?.arrives,
    );
  });
}

function listHeldAddresses(state: AgentState, owner: Host, now: Instant): readonly ResourceId[] {
  const held = listHeldIds(state, owner);
  return listMoving(state, now).flatMap(({ id }) => (held.includes(id) ? id : []));
}

function isBuiltInAddress({ agent }: Primitive): boolean {
  return isBuiltInAddressAgent(agent);
}

function areOnSegment(state: AgentState, now: Instant): boolean {
  const traitsOf = traitsIn(state, now);
  return listMoving(state, now).every((one) => traitsOf(one).isArpEvidence);
}

function listServers({ cib }: AgentState): readonly Primitive[] {
  return listPrimitives(cib).filter((one) => identifyServer(one) !== null);
}

function hasOnlyBuiltInServers(state: AgentState): boolean {
  const servers = listServers(state);
  return servers.length > 0 && servers.every((one) => isStatelessServer(state.cib, one));
}

function hasShortDrain(state: AgentState, now: Instant): boolean {
  const usualMs = readProperty(propertiesOf(state, now), "drain-timeout");
  return listMoving(state, now).some(
    ({ parameters }) => drainLimitMsOf(parameters, usualMs) < DRAIN_LEAST_MS,
  );
}

/** With addresses on both hosts, each is the standby of the other. */
function isStandbyReady(state: AgentState, now: Instant): boolean {
  const owners = HOSTS.filter((host) => listHeldAddresses(state, host, now).length > 0);
  return owners.length > 0 && owners.every((owner) => isReady(state, owner === "peer"));
}

function isReady(state: AgentState, isHere: boolean): boolean {
  const { fault, obstacle } = judgeStandby(state, isHere);
  const history = historyOf(state, isHere);
  const running = listActiveIds(history).filter((copy) => isWell(history, copy));
  const runs = ({ id }: Primitive) => running.some((copy) => withoutNumber(copy) === id);
  const isInspected = state.inspections.here !== null && state.inspections.there !== null;
  return isInspected && fault === null && obstacle === null && listServers(state).every(runs);
}

function listInspected({ inspections: { here, there } }: AgentState): ResourceInspection[] {
  return [here, there].flatMap((one) => one?.inspection.resources ?? []);
}

function hasOwnMacs(state: AgentState, { id }: Primitive): boolean {
  const [here, there] = [findLink(state, "local", id), findLink(state, "peer", id)];
  return here !== null && there !== null && here.mac !== there.mac;
}

/**
 * The problem of a drain is remembered until the next one begins. That the peer has stopped
 * forwarding, as it does in a long pause, says nothing about the next time.
 */
function hasForwardingFailed(state: AgentState): boolean {
  const hasFailed = [state.drains, state.drains.there].some(
    ({ problem, wasUnforwarded }) => problem !== "" && wasUnforwarded !== true,
  );
  return hasFailed || listFailed(state, ["handover"]).length > 0;
}

function isBusy({ draining, forwarding }: Record<"draining" | "forwarding", readonly unknown[]>) {
  return draining.length + forwarding.length > 0;
}
