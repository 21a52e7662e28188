/**
 * Servers that leave connections waiting in the kernel's queue. That is no failure yet, because a
 * busy server does it too. This node calls the monitor at once, which tells busy from hung. The
 * time in a first report is only an upper bound. So the status and the journal show the server as
 * slow once the next look, or a failed monitor, has confirmed it.
 *
 *   taken ──waits for `answer-within`──▶ slow ──▶ confirmed ──taken again, or stopped──▶ taken
 */

import type { Instant } from "../../../../base/index.ts";
import { readDurationMs } from "../../configuration/index.ts";
import type { OperationReport, ResourceId } from "../../model/index.ts";
import { historyOf, latestResultOf } from "../queries/active.ts";
import { listDiskWaits, listStarved } from "../queries/disk-waits.ts";
import { findPrimitive, metaOf } from "../queries/effective-values.ts";
import { isFailingThere } from "../queries/hanging-copies.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { SlowServer } from "../state/checks-part.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { runOptional } from "./optional-parts.ts";
import { doubtPages } from "./watch-service.ts";

const ANSWER_WITHIN_DEFAULT_MS = 1000;
/** Pause between two extra calls of the monitor, because a busy server has enough to do. */
const CALL_EVERY_MS = 5000;

/** Connections to a server of this node wait, or no longer wait (0). */
export function acceptWaiting(
  state: AgentState,
  { resource, forMs }: { readonly resource: ResourceId; readonly forMs: number },
  now: Instant,
): AgentStep {
  const limitMs = answerWithinMs(state, resource, now);
  const known = findSlow(state, resource, true);
  const isSlow = limitMs > 0 && forMs >= limitMs;
  if (!isSlow && known === undefined) return withoutEffects(state);
  const news = { kind: "connectionsWait", resource, forMs: isSlow ? forMs : 0 } as const;
  const share = (next: AgentState): AgentStep => send(next, news, now);
  if (!isSlow) {
    const over = known?.isConfirmed ? [log("info", "serverTakesConnections", { resource })] : [];
    const { waitsForDisk, wasShort } = latestResultOf(state.localHistory, resource) ?? {};
    const check = waitsForDisk || wasShort ? [{ kind: "monitorNow", resource } as const] : [];
    return inTurn(withEnd(state, resource, true), [
      (next) => perform(next, ...over, ...check),
      share,
    ]);
  }
  const isCalled = known === undefined || now - known.calledAt >= CALL_EVERY_MS;
  const calledAt = isCalled ? now : known.calledAt;
  const told = { forMs, toldAt: now, calledAt, isBeingStopped: false };
  const isConfirmed = known?.isConfirmed ?? false;
  const slow: SlowServer = { resource, isHere: true, isConfirmed, ...told };
  return inTurn(withSlow(state, slow), [
    (next) => runOptional(next, "watch", now, () => doubtPages(next, resource, now)),
    (next) => (known === undefined ? withoutEffects(next) : confirm(next, resource, now)),
    (next) => (isCalled ? perform(next, { kind: "monitorNow", resource }) : withoutEffects(next)),
    share,
  ]);
}

/** The same for a server of the peer, as the peer reports it. */
export function acceptPeerWaiting(
  state: AgentState,
  { resource, forMs }: { readonly resource: ResourceId; readonly forMs: number },
  now: Instant,
): AgentStep {
  if (findPrimitive(state.cib, resource) === null) return withoutEffects(state);
  if (forMs === 0) return withoutEffects(withEnd(state, resource, false));
  const told = { forMs, toldAt: now, calledAt: now, isBeingStopped: false };
  const isConfirmed = findSlow(state, resource, false) !== undefined;
  return withoutEffects(withSlow(state, { resource, isHere: false, isConfirmed, ...told }));
}

/**
 * A failed monitor confirms that a server is slow. This must be logged before the failure, because
 * the timeline takes the start of the outage from it.
 */
export function confirmByFailure(
  state: AgentState,
  { orderId, lastGoodMsAgo }: OperationReport,
  now: Instant,
): AgentStep {
  const resource = state.orders.get(orderId)?.order.resource;
  const isFailedMonitor = resource !== undefined && lastGoodMsAgo !== undefined;
  return isFailedMonitor ? confirm(state, resource, now) : withoutEffects(state);
}

function confirm(state: AgentState, resource: ResourceId, now: Instant): AgentStep {
  const slow = findSlow(state, resource, true);
  if (slow === undefined || slow.isConfirmed) return withoutEffects(state);
  const forMs = Math.round(slow.forMs + (now - slow.toldAt));
  const confirmed = withSlow(state, { ...slow, isConfirmed: true });
  return perform(confirmed, log("warning", "serverSlow", { resource, forMs }));
}

/** Forgets a slow server that has failed, once it is stopped or works again. */
export function settleSlow(state: AgentState): AgentStep {
  const left = state.slowServers.filter(
    ({ resource, isHere, isBeingStopped }) =>
      !isBeingStopped || isFailingThere(historyOf(state, isHere), resource),
  );
  if (left.length === state.slowServers.length) return withoutEffects(state);
  return withoutEffects({ ...state, slowServers: left });
}

/** Longest time that connections may wait, by the resource's own options; 0: forever. */
function answerWithinMs(state: AgentState, resource: ResourceId, now: Instant): number {
  if (findPrimitive(state.cib, resource) === null) return 0;
  return readDurationMs(metaOf(state, resource, now), "answer-within", ANSWER_WITHIN_DEFAULT_MS);
}

function findSlow(
  { slowServers }: AgentState,
  resource: ResourceId,
  isHere: boolean,
): SlowServer | undefined {
  return slowServers.find((slow) => slow.resource === resource && slow.isHere === isHere);
}

/**
 * No client waits any more: the server accepts connections again, or it has failed and is being
 * stopped.
 */
function withEnd(state: AgentState, resource: ResourceId, isHere: boolean): AgentState {
  const known = findSlow(state, resource, isHere);
  const ended = without(state, resource, isHere);
  // Clients of a copy that waits can come here now.
  const waits = [...listDiskWaits(state), ...listStarved(state)];
  const isWanted = waits.some((one) => one.isHere !== isHere);
  const rest = isWanted ? withPlanDue(ended, "result") : ended;
  if (known === undefined || !isFailingThere(historyOf(state, isHere), resource)) return rest;
  return withSlow(rest, { ...known, isBeingStopped: true });
}

function without(state: AgentState, resource: ResourceId, isHere: boolean): AgentState {
  const slowServers = state.slowServers.filter(
    (slow) => slow.resource !== resource || slow.isHere !== isHere,
  );
  return { ...state, slowServers };
}

function withSlow(state: AgentState, slow: SlowServer): AgentState {
  const { slowServers } = without(state, slow.resource, slow.isHere);
  const next = { ...state, slowServers: [...slowServers, slow] };
  return listStarved(next).length > listStarved(state).length ? withPlanDue(next, "result") : next;
}
