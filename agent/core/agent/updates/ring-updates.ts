/** Changes of `RingPart` that other parts make. */

import type { Instant } from "../../../../base/index.ts";
import { type ChannelEffect, sendText } from "../../messaging/index.ts";
import type { AgentEffect } from "../../model/index.ts";
import type { PeerMessage } from "../../replication/index.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { log, perform, withoutEffects } from "./effects.ts";

/**
 * Sends a message to the peer; without a peer it is dropped, because the next hello has the whole
 * state.
 */
export function send(state: AgentState, message: PeerMessage, now: Instant): AgentStep {
  if (state.channel === null) return withoutEffects(state);
  const sent = sendText(state.channel, JSON.stringify(message), now);
  if (sent.kind === "refused") {
    const fields = { message: message.kind, reason: sent.reason };
    return perform(state, log("error", "messageRefused", fields));
  }
  return { state: { ...state, channel: sent.state }, effects: packetsOf(sent.effects) };
}

export function packetsOf(effects: readonly ChannelEffect[]): readonly AgentEffect[] {
  return effects.filter((effect) => effect.kind === "sendPacket");
}

/** The peer is gone, so the facts from its tokens no longer hold. */
export function forgetPeerFacts(state: AgentState): AgentState {
  return { ...state, peerFacts: null };
}
