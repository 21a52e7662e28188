// The causes for which a host may fail to serve although clients wait.
// docs/reference/split-brain-and-outages.md has the same names, which outage-causes.test.ts checks.

import { resourcesNamedIn } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  listPrimitives,
  primitivesOf,
  type ResourceId,
  readProperty,
} from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import { type Host, isCloned } from "../world/host.ts";
import { standsStill } from "../world/runner.ts";
import { percentServed } from "../world/service-probes.ts";
import type { HostRecord } from "./host-record.ts";
import {
  FENCING_RETRY_MS,
  MOVING_RETRY_MS,
  mayPromiseEnd,
  PROMISE_TIMEOUT_MS,
  PROVIDER_WAIT_MS,
  RECOVERY_BACKOFF_MS,
} from "./limits.ts";
import { lowestThreshold, mayBeUnmanaged, textOf } from "./unattended.ts";

/** A fault this long before a release, and two token timeouts, may be the reason for it. */
const BEFORE_RELEASE_MS = 3000;
/** A stop that an agent has ordered just before its end still happens. */
const LAST_ORDER_MS = 200;
/** A guard forgets an address that the peer has had for about 10 s. */
const MOVED_MS = 9000;
/** A simulated server stops and starts again within this time. */
const RESTART_MS = 2000;

/** An address, and the server that its clients need. */
export interface Site {
  readonly address: ResourceId;
  readonly server: ResourceId | null;
  /** When each host last lost the address. */
  readonly lostAtMs: [number, number];
}

/** A host that does not serve a site. */
interface Case {
  readonly sim: Simulation;
  readonly site: Site;
  readonly host: Host;
  readonly peer: Host;
  readonly own: HostRecord;
  readonly theirs: HostRecord;
  readonly nowMs: number;
}

const CAUSES: Readonly<Record<string, (one: Case) => boolean>> = {
  "The host is unreachable": ({ sim, host }) => !isReachable(sim, host),
  "An operator has excluded it": isExcluded,
  "It has no working agent": (one) => !hasAgent(one.host) && !mustGuardServe(one),
  "A resource fails there": (one) => hasAgent(one.host) && hasFailure(one),
  "A resource still runs after its stop, or an operation hangs": isStuck,
  "It has no quorum": ({ sim, host }) => hasAgent(host) && !sim.checks.mayStart(host),
  "The cluster network is unreliable": isUnreliable,
  "The other host may still hold the VIP": isHeldByPeer,
  "The other host was lost in maintenance mode": isLeftOnPeer,
  "The witness cannot decide": lacksWitness,
  "Fencing is not confirmed": lacksFencing,
  "The provider fails": ({ own, nowMs }) => nowMs - own.providerFaultAtMs <= PROVIDER_WAIT_MS,
  // Not in a pair as `lbctl init` makes it.
  "A failed stop awaits a cleanup": awaitsCleanup,
  "The other host keeps restarting its server": isRestartedThere,
};

export const OUTAGE_CAUSES: readonly string[] = Object.keys(CAUSES);

/** Why this host may fail to serve; null: it has to. */
export function findOutageCause(one: Case): string | null {
  return OUTAGE_CAUSES.find((name) => CAUSES[name]?.(one)) ?? null;
}

export function isReachable({ network }: Simulation, { isUp, isPaused, side }: Host): boolean {
  return isUp && !isPaused && network.isConnected(side);
}

export function isServing(host: Host, site: Site): boolean {
  return host.active.has(site.address) && hasServer(host, site);
}

/** Bad answers of a host with an agent are left to the rules of the watch, in service.ts. */
function hasServer(host: Host, { server }: Site): boolean {
  if (!hasAgent(host) && percentServed(host) === 0) return false;
  return server === null || (host.active.has(server) && !standsStill(host, server));
}

function hasAgent({ agent, heartbeat, freezes }: Host): boolean {
  return agent?.life.isRunning === true && heartbeat?.life.isRunning === true && freezes === 0;
}

function hearEachOther({ network }: Simulation): boolean {
  return network.carriesTokens(0) && network.carriesTokens(1);
}

/** True when both agents work and are in contact, so that they need no third party. */
function arePaired({ sim, host, peer }: Case): boolean {
  return hasAgent(host) && hasAgent(peer) && hearEachOther(sim);
}

const SWITCHES = "maintenance|maintenance-mode|stop-all-resources|shutdown-lock";
const SWITCHED_OFF = new RegExp(`"(${SWITCHES})":"(true|on)"|"is-managed":"false"|"Stopped"`);

function isExcluded({ sim, site, host, own }: Case): boolean {
  const { cib } = own;
  if (cib === null || sim.isNodeStopped(host.side)) return true;
  if (own.stopOrderedAtMs >= host.agentStartedAtMs) return true;
  const ids = listPrimitives(cib).map(({ id }) => id);
  if (!ids.includes(site.address) || !ids.includes(site.server ?? site.address)) return true;
  const tied = listTied(cib, [site.address, site.server ?? site.address]);
  const isBanned = cib.constraints.some(
    (one) =>
      one.kind === "location" &&
      "node" in one &&
      one.node === host.name &&
      one.score < 0 &&
      tied.has(one.resource),
  );
  const isStandby = cib.nodes[host.side]?.attributes["standby"] === "on";
  if (isBanned || isStandby) return true;
  if (!SWITCHED_OFF.test(textOf(cib))) return false;
  const resources = cib.resources.filter(({ id }) => tied.has(id));
  return SWITCHED_OFF.test(JSON.stringify({ ...cib, resources }));
}

/** These resources, and all that groups, clones and constraints connect with them. */
function listTied(cib: Cib, ids: readonly ResourceId[]): ReadonlySet<ResourceId> {
  const bundles = [
    ...cib.resources.map((one) => [one, ...primitivesOf(one)].map(({ id }) => id)),
    ...cib.constraints.map(resourcesNamedIn),
  ];
  const tied = new Set(ids);
  // A set also visits what is added while it is iterated.
  for (const id of tied) {
    for (const other of bundles.filter((bundle) => bundle.includes(id)).flat()) tied.add(other);
  }
  return tied;
}

/** True when the guard had the address beside a working server, and hears the peer's guard. */
function mustGuardServe({ sim, site, host, peer, own, theirs }: Case): boolean {
  const lostAtMs = site.lostAtMs[host.side];
  const hasMoved = peer.active.has(site.address) || site.lostAtMs[peer.side] > lostAtMs + MOVED_MS;
  if (hasMoved || !hasServer(host, site)) return false;
  if (sim.config.watchdog !== undefined) return false;
  if (lostAtMs <= own.agentWorkedAtMs + LAST_ORDER_MS || !sim.network.path.hasArp) return false;
  // A change that this host has missed may have disabled the address.
  if (peer.disk.content.cib?.version.epoch !== host.disk.content.cib?.version.epoch) return false;
  const sinceMs = lostAtMs - BEFORE_RELEASE_MS - 2 * sim.tokenTimeoutMs;
  return Math.max(own.guardAwayAtMs, own.networkFaultAtMs, theirs.guardAwayAtMs) < sinceMs;
}

function hasFailure({ site, host, peer, own, nowMs }: Case): boolean {
  const { cib } = own;
  if (host.troubles.size > 0 || host.disk.mood !== "well" || cib === null) return true;
  if (percentServed(host) < 100) return true;
  const hasThreshold = Number.isFinite(lowestThreshold(cib));
  const faultAtMs = Math.max(own.resourceFaultAtMs, own.guardAwayAtMs);
  const stopsAtMs = [site.address, site.server ?? ""].map((id) => own.stopFailedAtMs.get(id) ?? -1);
  const failedAtMs = Math.max(own.startFailedAtMs, ...stopsAtMs, hasThreshold ? faultAtMs : -1);
  if (failedAtMs < host.agentStartedAtMs) return false;
  const waitMs = peer.active.has(site.address) ? MOVING_RETRY_MS : RECOVERY_BACKOFF_MS;
  return !isAutoRecovering(own) || nowMs - failedAtMs <= waitMs;
}

/** Pacemaker's meaning: a failed monitor moves nothing unless there is a threshold. */
function isRestartedThere(one: Case): boolean {
  const { site, peer, own, nowMs } = one;
  const { server, lostAtMs } = site;
  if (server === null || !arePaired(one) || Number.isFinite(lowestThreshold(own.cib))) return false;
  if (isCloned(server) && isAutoRecovering(own)) return false;
  const isThere = peer.active.has(site.address) || nowMs - lostAtMs[peer.side] <= RESTART_MS;
  const fails = (check: string): boolean => peer.troubles.get(`${server} ${check}`) === "fails";
  return isThere && (fails("monitor") || fails("deep"));
}

function isLeftOnPeer(one: Case): boolean {
  const { sim, site, own } = one;
  const isNeeded = (id: ResourceId): boolean =>
    id === site.address || (sim.witness !== null && id === site.server && !isCloned(id));
  const isLeft = own.leftOnPeer.some((id) => isNeeded(id) && !sim.doubles.wasRefreshed(id));
  return isLeft && !arePaired(one);
}

function isStuck(one: Case): boolean {
  return listBlocking(one).some(
    ({ host }) =>
      one.nowMs <= Math.max(...host.hangsUntilMs.values()) ||
      one.sim.checks.listBlockedByStop(host).some((id) => host.active.has(id)),
  );
}

function awaitsCleanup(one: Case): boolean {
  const { sim } = one;
  return listBlocking(one).some(
    (record) => !takesProof(sim, record) && sim.checks.listBlockedByStop(record.host).length > 0,
  );
}

/** The hosts whose operations can keep this one from serving. */
function listBlocking(one: Case): readonly HostRecord[] {
  return arePaired(one) || hasPeerLease(one) ? [one.own, one.theirs] : [one.own];
}

/** True when a failed stop has to end on this host once its resource has. */
function takesProof({ fenceDevice }: Simulation, record: HostRecord): boolean {
  const isFenced = fenceDevice.isInForce || record.cib?.properties["stonith-enabled"] === "true";
  return isAutoRecovering(record) && !isFenced;
}

function isAutoRecovering({ cib }: HostRecord): boolean {
  return cib !== null && readProperty(cib.properties, "auto-recovery");
}

function hasPeerLease({ sim: { witness }, peer }: Case): boolean {
  if (witness === null || peer.agent?.life.isRunning !== true) return false;
  return witness.troubles.cuts[peer.side] === 0 && witness.recordOf(peer.side)?.right === "lease";
}

function isUnreliable(one: Case): boolean {
  const { isCalm, serviceLossPermille } = one.sim.network;
  return !isCalm || serviceLossPermille > 0;
}

function isHeldByPeer(one: Case): boolean {
  const { sim, site, peer } = one;
  const { network, fenceDevice, witness } = sim;
  if (!peer.isUp || peer.isPaused) return false;
  if (arePaired(one)) return peer.active.has(site.address) && !isReachable(sim, peer);
  if (!hearEachOther(sim)) {
    if (network.isServiceOpen && peer.active.has(site.address)) return true;
    const hasAnother =
      network.path.hasArp && [...peer.active.values()].some(({ ip }) => ip !== null);
    if (network.isServiceOpen && hasAnother && !fenceDevice.isInForce) return true;
    if (network.carriesTokens(peer.side) && peer.heartbeat !== null) return true;
  }
  const hasArbiter = fenceDevice.isInForce || witness?.isStore === true;
  return !network.path.hasArp && !hasArbiter && network.isServiceOpen;
}

function lacksWitness(one: Case): boolean {
  const { sim, host, peer, theirs } = one;
  const { witness } = sim;
  if (witness === null || !hasAgent(host) || arePaired(one)) return false;
  if (!witness.isWellFor(host.side) || isBoundByPromise(one)) return true;
  if (!witness.isStore) return false;
  if (hasPeerLease(one) && [...peer.active.keys()].some((id) => !isCloned(id))) return true;
  const record = witness.recordOf(peer.side);
  if (record === null) return true;
  if (record.right === "sole" && theirs.mayBeSole) {
    const isKept = !mayPromiseEnd(sim, peer) || mayBeUnmanaged(peer);
    return isKept || isTimeoutOpen(one);
  }
  return record.ring <= (host.disk.content.leftRing ?? -1);
}

function isBoundByPromise(one: Case): boolean {
  return one.host.disk.content.promises?.isGiven === true && isTimeoutOpen(one);
}

/** True until `witness-promise-timeout` has ended the right of a peer that needs no lease. */
function isTimeoutOpen({ sim, host, own, theirs, nowMs }: Case): boolean {
  const sinceMs = Math.max(own.witnessFaultAtMs, own.agentAwayAtMs, theirs.showedLifeAtMs);
  return !mayPromiseEnd(sim, host) || nowMs - sinceMs <= PROMISE_TIMEOUT_MS;
}

function lacksFencing(one: Case): boolean {
  const { sim, host, own, nowMs } = one;
  const { fenceDevice, meetings } = sim;
  if (!fenceDevice.isInForce || !hasAgent(host)) return false;
  const failsUntilMs = Math.max(own.fenceFaultAtMs, fenceDevice.hangsUntilMs);
  const hasFailed = fenceDevice.lastCommandOf(host) !== null || fenceDevice.hasLied;
  if (hasFailed && nowMs - failsUntilMs <= FENCING_RETRY_MS) return true;
  return !arePaired(one) && !meetings.wasPeerSeen(host) && !meetings.wasUnblocked(host);
}
