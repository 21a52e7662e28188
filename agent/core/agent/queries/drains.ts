/** Which host drains, and until when. */
import { DRAIN_LIMIT_META, type Instant } from "../../../../base/index.ts";
import {
  type Action,
  type DrainReport,
  isBuiltInAddressAgent,
  type NameValues,
  type NodeName,
  type OperationRequest,
  type ResourceId,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { NO_DRAIN_REPORT, type OwnDrain } from "../state/drains-part.ts";
import { newestRecordOf } from "./active.ts";
import { isInForce } from "./asides.ts";
import { listUnreleased } from "./ownership.ts";
import { hasMetPeer } from "./ring-members.ts";

/** Longest wait of a restart or a shutdown for connections, unless it was given a time. */
const STOP_WAIT_MS = 30_000;

export const MIGRATIONS: readonly string[] = ["migrate_to", "migrate_from"];

/** What a node does for old connections, as far as this one knows. */
export function drainReportOf(state: AgentState, node: NodeName): DrainReport {
  const { draining, forwarding, counts, pools, ports, cut, problem, there } = state.drains;
  if (node !== state.identity.local.name) return hasMetPeer(state) ? there : NO_DRAIN_REPORT;
  const poolsReason = pools.find(({ reason }) => reason !== "")?.reason;
  const awaitsDrain = listAwaitingDrain(state);
  return {
    draining: draining.map(({ resource }) => resource),
    forwarding: forwarding.map(({ resource }) => resource),
    ports,
    connections: draining.reduce((sum, { connections }) => sum + connections, 0),
    endsAt: Math.max(0, ...draining.map((one) => drainEndsAt(state, one))),
    cut,
    problem,
    ...(problem !== "" && state.drains.wasUnforwarded && { wasUnforwarded: true }),
    ...(counts.length > 0 && { forwarded: counts }),
    ...(poolsReason !== undefined && { poolsReason }),
    ...(awaitsDrain.length > 0 && { awaitsDrain }),
    ...(there.draining.length > 0 && state.arbitration.isProbing && { isPeerSilent: true }),
  };
}

/** True while the kernel forwards the connections of all addresses of a silent peer. */
export function isForwardingToSilent({ drains: { silentPeer, forwarding } }: AgentState): boolean {
  const works = (id: ResourceId): boolean =>
    forwarding.some(({ resource, problem }) => resource === id && problem === "");
  return silentPeer?.resources.every(works) === true;
}

function listAwaitingDrain(state: AgentState): readonly ResourceId[] {
  const { silentPeer } = state.drains;
  if (silentPeer === null || !isForwardingToSilent(state)) return [];
  return listHeldIds(state, "local").filter((id) => silentPeer.resources.includes(id));
}

/** The time for the old connections of an address, which its parameter may set. */
export function drainLimitMsOf(parameters: NameValues, usualMs: number): number {
  const seconds = parameters["handover_timeout"];
  return seconds ? 1000 * Number(seconds) : usualMs;
}

/** The resources that a host is known to hold. After a stop that has timed out, nobody knows. */
export function listHeldIds(state: AgentState, host: "local" | "peer"): readonly ResourceId[] {
  return listUnreleased(state, host).flatMap((one) => (one.state === "held" ? one.resource : []));
}

/** The resources with an operation under way here. Its result decides. */
export function listChanging({ orders }: AgentState): ReadonlySet<ResourceId> {
  const single = [...orders.values()].filter((open) => open.order.intervalMs === 0);
  return new Set(single.map((open) => open.order.resource));
}

/** This node's report, for a message. */
export function packDrainReport(state: AgentState, now: Instant): DrainReport {
  const report = drainReportOf(state, state.identity.local.name);
  return { ...report, endsAt: Math.max(0, report.endsAt - now) };
}

export function isDraining(state: AgentState, node: NodeName): boolean {
  return drainReportOf(state, node).draining.length > 0;
}

/** The limit of a drain, which a restart or a shutdown that waits for it brings forward. */
export function drainEndsAt({ asides, stopping, identity }: AgentState, drain: OwnDrain): Instant {
  const waiting = asides
    .filter(({ order, phase }) => order.node === identity.local.name && phase === "draining")
    .map(({ order, sinceAt }) => ({ sinceAt, ms: order.drainMs }));
  const ends = [...waiting, ...(stopping ? [{ sinceAt: stopping.beganAt, ms: 0 }] : [])].map(
    ({ sinceAt, ms }) =>
      Math.max(sinceAt, drain.beganAt) +
      (ms > 0 ? ms + drain.leastMs : Math.max(STOP_WAIT_MS, drain.leastMs)),
  );
  return Math.min(drain.beganAt + drain.limitMs, ...ends);
}

/** Why a step of the drain under way could not load its rules; null: each one could. */
export function findDrainProblem({ walk, localHistory, peerHistory }: AgentState): string | null {
  const prepared = ordersOf(walk?.actions ?? []).filter(({ meta }) => meta?.[DRAIN_LIMIT_META]);
  const problems = prepared.flatMap(({ resource }) => {
    const records = [localHistory, peerHistory].flatMap(
      (one) => newestRecordOf(one, resource) ?? [],
    );
    // Before the source's first step, its record is that of the move that brought the address.
    if (!records.some(({ operation }) => operation === "migrate_to")) return [];
    return records.filter(
      ({ operation, reason }) => MIGRATIONS.includes(operation) && reason !== "",
    );
  });
  return problems[0]?.reason ?? null;
}

/**
 * A server that connects from its clients' addresses; null: there is none. Its backends' replies
 * follow their gateway to the new host, so no old connection survives a move.
 */
export function findTransparentServer({ inspections }: AgentState): ResourceId | null {
  const all = [inspections.here, inspections.there].flatMap(
    (one) => one?.inspection.resources ?? [],
  );
  return all.find(({ isTransparent }) => isTransparent === true)?.resource ?? null;
}

/** The time that `--drain` asks for; 0: nobody does. */
export function wantedDrainMs({ asides }: AgentState): number {
  const open = asides.filter((one) => isInForce(one) && one.phase !== "aside");
  // One that does not wait, such as a restart by systemd, ends the drain of the others.
  return open.length === 0 ? 0 : Math.min(...open.map(({ order }) => order.drainMs));
}

/** True when actions only hand addresses over, so that nothing else would wait for their stops. */
export function mayDrain(actions: readonly Action[]): boolean {
  const orders = ordersOf(actions);
  const moved = orders.filter(({ operation }) => operation === "migrate_to");
  return orders.every(
    ({ resource, agent }) =>
      isBuiltInAddressAgent(agent) && moved.some((one) => one.resource === resource),
  );
}

export function ordersOf(actions: readonly Action[]): readonly OperationRequest[] {
  return actions.flatMap(({ task }) => (task.kind === "operation" ? [task.order] : []));
}
