/** The channel to the peer of this ring: messages out, packets in. */
import type { Instant } from "../../../../base/index.ts";
import { type ChannelEffect, sendText, stepTime } from "../../messaging/index.ts";
import type { AgentEffect } from "../../model/index.ts";
import type { PeerMessage } from "../../replication/index.ts";
import { log, perform, withoutEffects } from "../effects.ts";
import type { AgentState, AgentStep } from "../state.ts";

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

/** The packets among the effects of a channel. */
export function packetsOf(effects: readonly ChannelEffect[]): readonly AgentEffect[] {
  return effects.filter((effect) => effect.kind === "sendPacket");
}

/** Sends again what the peer has not acknowledged in time. */
export function settleChannel(state: AgentState, now: Instant): AgentStep {
  if (state.channel === null) return withoutEffects(state);
  const stepped = stepTime(state.channel, now);
  if (stepped.state === state.channel) return withoutEffects(state);
  return { state: { ...state, channel: stepped.state }, effects: packetsOf(stepped.effects) };
}
