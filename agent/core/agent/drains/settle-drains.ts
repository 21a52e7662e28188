/** When this node ends a drain, and when it stops forwarding: see `state/drains-part.ts`. */
import { earliest, groupBy, type Instant, isSameContent } from "../../../../base/index.ts";
import {
  type AgentEffect,
  type DrainFacts,
  type DrainOrder,
  type DrainPackets,
  type DrainReport,
  hasPeerSaidGoodbye,
  isLostBySilence,
  type PacketCount,
  type ResourceId,
  readProperty,
} from "../../model/index.ts";
import {
  drainEndsAt,
  drainReportOf,
  listChanging,
  listHeldIds,
  packDrainReport,
} from "../queries/drains.ts";
import { propertiesOf } from "../queries/effective-values.ts";
import { listUnreleased } from "../queries/ownership.ts";
import { hasMetPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { type DrainsPart, NO_DELIVERY, type OwnDrain } from "../state/drains-part.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import {
  awaitSilentPeer,
  drainLostAddresses,
  noteDrainsBegun,
  silentPeerEndsAt,
} from "./await-silent-peer.ts";
import { noteArrived, noteForwarded, UNDELIVERED_MS } from "./judge-delivery.ts";
import { listPoolTimes, planPoolReloads } from "./pool-reloads.ts";

/** Time for the address to start again on either host, after the peer has stopped it. */
const RETURN_MS = 2000;
/** Time for an agent to restart, or for a takeover: the connections would survive either. */
const ABSENCE_MS = 15_000;
/** The agent takes a step each second, so a longer gap means that its host was paused. */
const STALL_MS = 1400;

const ENDS = {
  finished: "all connections have finished",
  back: "the address is back on this host",
  limit: "the time limit was reached",
  ordered: "an operator ended it",
  unforwarded: "the other host does not forward the connections",
  undelivered:
    `none of the packets that the other host forwarded for ${UNDELIVERED_MS / 1000} s arrived; ` +
    "a filter against spoofing or a firewall between the hosts may drop them",
  failed: "this host cannot keep the connections",
} as const;

type End = keyof typeof ENDS;

/** Takes in what the shell has measured. */
export function acceptDrainFacts(state: AgentState, facts: DrainFacts, now: Instant): AgentStep {
  const known = new Map(state.drains.draining.map((one) => [one.resource, one]));
  const draining = facts.draining.map((one): OwnDrain => {
    const last = known.get(one.resource);
    if (last === undefined || one.ageMs < last.ageMs) {
      const beganAt = now - one.ageMs;
      const times = { beganAt, seenAt: now, stalledAt: beganAt };
      return { ...one, ...times, delivery: NO_DELIVERY, unforwardedAt: null, phase: "running" };
    }
    return { ...last, ...one };
  });
  const ids = new Set(facts.forwarding.map(({ resource }) => resource));
  const stopped = state.drains.stopped.filter((resource) => ids.has(resource));
  const counts = state.drains.counts.filter(({ resource }) => ids.has(resource));
  const noted = change(state, { ...facts, draining, stopped, counts });
  if (known.size > 0) return share(draining.length === 0 ? releaseServers(noted) : noted, now);
  // A new agent finds the drains that the last one has begun.
  if (draining.length === 0 || state.survey !== "done") return share(noted, now);
  const { connections } = drainReportOf(noted, state.identity.local.name);
  const cause = draining.some((one) => one.followsTakeover) && { followsTakeover: true };
  return inTurn(change(noted, { cut: 0, problem: "" }), [
    (next) => perform(next, log("info", "drainBegun", { connections, ...cause })),
    // The DC has to know before the stop of the address ends, or it would stop the server.
    (next) => share(next, now),
  ]);
}

/** Takes in a reading of this host's packet counters. */
export function acceptDrainPackets(
  state: AgentState,
  { forwarded, arrived, ageMs }: DrainPackets,
  now: Instant,
): AgentState {
  const draining = state.drains.draining.map((one) => ({
    ...one,
    delivery: noteArrived(one.delivery, findCount(arrived, one), now - ageMs),
  }));
  return change(state, { draining, counts: forwarded });
}

/** Takes in the peer's report, from its hello or a later message. */
export function acceptDrainReport(state: AgentState, told: DrainReport, now: Instant): AgentState {
  const there = { ...told, endsAt: told.endsAt + now };
  const hasEnded = there.draining.length === 0 && state.drains.there.draining.length > 0;
  const noted = noteDrainsBegun(hasEnded ? releaseServers(state) : state, told.draining);
  if (told.isPeerSilent !== true) return change(noted, { there });
  const draining = state.drains.draining.map((one) => ({ ...one, stalledAt: now }));
  return change(noted, { there, draining });
}

/** An operator does not want to wait for the connections. */
export function abandonDrains(state: AgentState): AgentState {
  const draining = state.drains.draining.map(
    (one): OwnDrain => (one.phase === "running" ? { ...one, phase: "unwanted" } : one),
  );
  return change(state, { draining });
}

/** Draws the conclusions. Usually nothing drains, and there is nothing to do. */
export function settleDrains(state: AgentState, now: Instant): AgentStep {
  if (state.survey !== "done") return withoutEffects(state);
  return inTurn(state, [
    (next) => awaitSilentPeer(next, now),
    (next) => drainLostAddresses(next, now),
    (next) => settleOpenDrains(next, now),
  ]);
}

function settleOpenDrains(state: AgentState, now: Instant): AgentStep {
  const { draining, forwarding, reserved, aloneAt } = state.drains;
  const isIdle = draining.length + forwarding.length + reserved.length === 0 && aloneAt === null;
  if (isIdle) return withoutEffects(state);
  return inTurn(followPeer(state, now), [
    (next) => endDrains(next, now),
    (next) => closePools(next, now),
    (next) => stopForwarding(next, now),
    reservePorts,
    (next) => share(next, now),
  ]);
}

/** The next time at which something ends without an event. */
export function drainsDeadline(state: AgentState, now: Instant): Instant | null {
  const { draining, aloneAt } = state.drains;
  const ends = draining.flatMap((one) => [drainEndsAt(state, one), givenUpAt(state, one)]);
  const times = [...ends, ...listPoolTimes(state), silentPeerEndsAt(state)];
  const all = aloneAt === null ? times : [...times, aloneAt + ABSENCE_MS];
  return earliest(all.filter((at) => at !== null && at > now));
}

/** The stops that were put off are due. A walk need not be aborted, since a plan follows it. */
function releaseServers(state: AgentState): AgentState {
  return state.walk === null ? withPlanDue(state, "followUp") : state;
}

function change(state: AgentState, more: Partial<DrainsPart["drains"]>): AgentState {
  return { ...state, drains: { ...state.drains, ...more } };
}

function order(given: DrainOrder): AgentEffect {
  return { kind: "drain", order: given };
}

function findCount(counts: readonly PacketCount[], { resource }: OwnDrain): number | null {
  return counts.find((one) => one.resource === resource)?.packets ?? null;
}

function listUnreleasedIds(state: AgentState, host: "local" | "peer"): readonly ResourceId[] {
  return listUnreleased(state, host).map(({ resource }) => resource);
}

function followPeer(state: AgentState, now: Instant): AgentState {
  const { drains, identity } = state;
  const there = new Set(listUnreleasedIds(state, "peer"));
  const { forwarding, forwarded: counts = [] } = drainReportOf(state, identity.peer.name);
  const forwarded = new Set(forwarding.filter((resource) => there.has(resource)));
  const draining = drains.draining.map((one) => ({
    ...one,
    seenAt: now,
    stalledAt: state.arbitration.isProbing || now - one.seenAt > STALL_MS ? now : one.stalledAt,
    delivery: noteForwarded(one.delivery, findCount(counts, one), now),
    unforwardedAt: forwarded.has(one.resource) ? null : (one.unforwardedAt ?? now),
  }));
  const isAlone = drains.forwarding.length > 0 && !hasMetPeer(state);
  return change(state, { draining, aloneAt: isAlone ? (drains.aloneAt ?? now) : null });
}

function givenUpAt(state: AgentState, { unforwardedAt }: OwnDrain): Instant | null {
  const isSure = hasMetPeer(state) || state.stopping !== null;
  return unforwardedAt === null ? null : unforwardedAt + (isSure ? RETURN_MS : ABSENCE_MS);
}

function findEnd(state: AgentState, drain: OwnDrain, now: Instant): End | null {
  if (drain.connections === 0) return "finished";
  if (drain.problem !== "") return "failed";
  if (drain.delivery.hasFailed) return "undelivered";
  if (drain.phase === "unwanted") return "ordered";
  if (now >= drainEndsAt(state, drain)) return "limit";
  return now >= (givenUpAt(state, drain) ?? now + 1) ? "unforwarded" : null;
}

function endDrains(state: AgentState, now: Instant): AgentStep {
  const changing = listChanging(state);
  const held = new Set(listHeldIds(state, "local"));
  const open = state.drains.draining.filter(
    ({ phase, resource }) => phase !== "ending" && !changing.has(resource),
  );
  const ends = groupBy(open, (one) => (held.has(one.resource) ? "back" : findEnd(state, one, now)));
  return inTurn(
    state,
    [...ends].flatMap(([end, all]) =>
      end === null ? [] : (next: AgentState) => endSome(next, all, end, now),
    ),
  );
}

function endSome(
  state: AgentState,
  ending: readonly OwnDrain[],
  end: End,
  now: Instant,
): AgentStep {
  const { drains } = state;
  const cut = end === "back" ? 0 : ending.reduce((sum, one) => sum + one.connections, 0);
  const draining = drains.draining.map(
    (one): OwnDrain => (ending.includes(one) ? { ...one, phase: "ending" } : one),
  );
  const text = end === "failed" ? `${ENDS.failed}: ${ending[0]?.problem}` : ENDS[end];
  // The other host knows better why it does not forward, and reports that itself.
  const problem = end === "failed" || end === "undelivered" ? text : "";
  const isFailure = problem !== "" || end === "unforwarded";
  const failure = isFailure && { problem: text, wasUnforwarded: problem === "" };
  const isNews = cut > 0 || draining.every(({ phase }) => phase === "ending");
  const resets = end !== "back" && readProperty(propertiesOf(state, now), "reset-connections");
  return perform(
    change(state, { draining, cut: drains.cut + cut, ...failure }),
    order({ what: "end", resources: ending.map(({ resource }) => resource), resets, problem }),
    ...(isNews
      ? [log(isFailure ? "warning" : "info", "drainEnded", { reason: end, cut, text })]
      : []),
  );
}

function closePools(state: AgentState, now: Instant): AgentStep {
  const due = planPoolReloads(state, now);
  if (due === null || listChanging(state).size > 0) return withoutEffects(state);
  const asked = { kind: "asked", endsAnyway: due.endsAnyway, reason: "", leadMs: 0 } as const;
  const pools = [
    ...state.drains.pools.filter(({ server }) => !due.servers.includes(server)),
    ...due.servers.map((server) => ({ server, ...asked })),
  ];
  return perform(change(state, { pools }), order(due));
}

function stopForwarding(state: AgentState, now: Instant): AgentStep {
  const { forwarding, stopped, aloneAt, silentPeer } = state.drains;
  const { draining, problem } = drainReportOf(state, state.identity.peer.name);
  const held = new Set(listUnreleasedIds(state, "local"));
  const inHandover = listUnreleasedIds(state, "peer").filter((resource) => held.has(resource));
  const needed = new Set([...draining, ...inHandover]);
  // The clients of a host that has gone would wait for nothing.
  const isGone = isLostBySilence(state.ring) || hasPeerSaidGoodbye(state.ring);
  const isOver = (resource: ResourceId): boolean => {
    if (silentPeer?.resources.includes(resource)) return false;
    return aloneAt === null ? !needed.has(resource) : isGone || now >= aloneAt + ABSENCE_MS;
  };
  const busy = new Set([...listChanging(state), ...stopped]);
  const resources = forwarding
    .filter((one) => !busy.has(one.resource) && (one.problem !== "" || isOver(one.resource)))
    .map(({ resource }) => resource);
  if (resources.length === 0) return withoutEffects(state);
  const noted = change(state, { stopped: [...stopped, ...resources] });
  // A host whose drain has failed may have answered for the address.
  const again: readonly AgentEffect[] =
    problem === "" ? [] : [{ kind: "announceAgain", resources }];
  const released = resources.filter((resource) => !held.has(resource));
  return perform(noted, order({ what: "stopForwarding", resources, released }), ...again);
}

function reservePorts(state: AgentState): AgentStep {
  const { forwarding, there, reserved } = state.drains;
  const ports = forwarding.length === 0 ? [] : there.ports;
  if (ports === reserved || ports.join() === reserved.join()) return withoutEffects(state);
  return perform(change(state, { reserved: ports }), order({ what: "reservePorts", ports }));
}

/** The hello has the first report of a ring. */
function share(state: AgentState, now: Instant): AgentStep {
  const told = drainReportOf(state, state.identity.local.name);
  if (isSameContent(told, state.drains.told)) return withoutEffects(state);
  const noted = change(state, { told });
  if (state.meeting.sentHello === null) return withoutEffects(noted);
  return send(noted, { kind: "drains", report: packDrainReport(state, now) }, now);
}
