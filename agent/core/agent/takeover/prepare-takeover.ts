/**
 * With the profile `instant`, the heartbeat process adds the addresses of a crashed peer without
 * waiting for this agent (docs/develop/ownership.md#instant). The agent simulates that crash in
 * advance, and sends the heartbeat process the addresses that a real takeover would start first.
 */

import type { Instant } from "../../../../base/index.ts";
import { SILENT_PROBES_NEEDED } from "../../arbitration/index.ts";
import { type AgentEffect, type AgentEvent, isAddressAgent, isInstant } from "../../model/index.ts";
import { lacksArpEvidence } from "../queries/addresses-elsewhere.ts";
import { isWorkUnderWay } from "../queries/inspected.ts";
import { isMeetingOver } from "../queries/ring-members.ts";
import { hasSameWatchContext } from "../queries/watched-service.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { perform, withoutEffects } from "../updates/effects.ts";

/** Time for which the state must be stable before a takeover is prepared. */
const PREPARED_AFTER_MS = 200;
/**
 * Time after which a takeover is prepared again, because placement rules can depend on the date.
 */
const PREPARED_FOR_MS = 10_000;
/** With more resources the simulation would stall the agent, and a takeover is slow anyway. */
const PREPARED_RESOURCES_MAX = 24;
const PREPARED_STARTS_MAX = 4;

type StepAgent = (state: AgentState, event: AgentEvent, now: Instant) => AgentStep;

/** Prepares the takeover, and withdraws it in the same step in which any of its inputs changes. */
export function settlePrepared(
  state: AgentState,
  before: AgentState,
  now: Instant,
  step: StepAgent,
): AgentStep {
  const { ring, prepared } = state;
  if (ring === null || !isInstant(state.identity.config)) return withoutEffects(state);
  const isSame = hasSameWatchContext(state, before) && state.downNics === before.downNics;
  if (isSame && now < (prepared.dueAt ?? now + 1)) return withoutEffects(state);
  const isPrepared = isSame && isAtRest(state);
  const starts = isPrepared ? listFirstStarts(state, now, step) : [];
  const dueAt = ring.hasPeer ? now + (isPrepared ? PREPARED_FOR_MS : PREPARED_AFTER_MS) : null;
  const next = { ...state, prepared: { dueAt, isTold: starts.length > 0 } };
  if (starts.length === 0 && !prepared.isTold) return withoutEffects(next);
  return perform(next, { kind: "prepareTakeover", ring: ring.ring, starts });
}

/**
 * Simulates a crash of the peer and the unanswered probes after it. Returns the effects of the last
 * simulated step, in which the takeover begins if it is allowed.
 */
export function foreseeLoss(
  given: AgentState,
  from: Instant,
  step: StepAgent,
): readonly AgentEffect[] {
  if (given.ring?.hasPeer !== true) return [];
  const report = {
    kind: "ringChanged",
    ring: { ...given.ring.ring, seq: given.ring.ring.seq + 1 },
    members: [given.identity.local.name],
    reason: "tokenLost",
    peerIncarnation: null,
    hasPeerReleased: false,
  } as const;
  let now = from;
  let { state, effects } = step(given, { kind: "heartbeat", report }, now);
  for (let turn = 0; turn < SILENT_PROBES_NEEDED; turn++) {
    const probe = effects.find((effect) => effect.kind === "probeAddresses");
    if (probe === undefined) break;
    const answers = probe.targets.map(({ ip }) => ({ ip, answeredBy: null, couldAsk: true }));
    now += probe.waitMs;
    ({ state, effects } = step(
      state,
      { kind: "addressesProbed", probeId: probe.probeId, answers },
      now,
    ));
  }
  return effects;
}

function isAtRest(state: AgentState): boolean {
  return isMeetingOver(state) && !isWorkUnderWay(state) && !state.arbitration.isProbing;
}

function listFirstStarts(state: AgentState, now: Instant, step: StepAgent) {
  const isMany = state.ownership.local.length > PREPARED_RESOURCES_MAX;
  if (isMany || lacksArpEvidence(state, now)) return [];
  return foreseeLoss(state, now, step)
    .flatMap((effect) => (effect.kind === "runOperation" ? [effect.order] : []))
    .filter(({ operation, agent }) => operation === "start" && isAddressAgent(agent))
    .slice(0, PREPARED_STARTS_MAX);
}
