/** Changes of `RingPart` that other parts make. */

import { andThen, asList, type Instant } from "../../../../base/index.ts";
import { type ChannelEffect, sendText } from "../../messaging/index.ts";
import type { AgentEffect } from "../../model/index.ts";
import { type PeerMessage, packBatch } from "../../replication/index.ts";
import { hasManyResources } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { inTurn, log, perform, withoutEffects } from "./effects.ts";

interface Message {
  readonly kind: string;
}

/** Messages that come once or twice for each operation. */
const GATHERED: readonly PeerMessage["kind"][] = ["history", "action", "actions", "actionDone"];

/**
 * Sends a message to the peer; without a peer it is dropped, because the next hello has the whole
 * state. With many resources, those about operations wait for the end of the step or the burst.
 */
export function send(state: AgentState, message: PeerMessage, now: Instant): AgentStep {
  const { channel, meeting } = state;
  if (channel === null) return withoutEffects(state);
  const mayWait = meeting.peerHello !== null && GATHERED.includes(message.kind);
  if (!mayWait || !hasManyResources(state)) {
    return andThen(sendGathered(state, now), (next) => sendNow(next, message, now));
  }
  const gathered = [...(channel.gathered ?? []), message];
  return withoutEffects({ ...state, channel: { ...channel, gathered } });
}

/** Sends the messages that have waited, in one text if they fit. */
export function sendGathered(state: AgentState, now: Instant): AgentStep {
  if (state.channel?.gathered === undefined) return withoutEffects(state);
  const { gathered, ...channel } = state.channel;
  const batch = { kind: "batch", rows: packBatch(gathered.flatMap(splitActions)) } as const;
  const sent = sendText(channel, JSON.stringify(batch), now);
  if (sent.kind === "queued")
    return { state: { ...state, channel: sent.state }, effects: packetsOf(sent.effects) };
  return inTurn(
    { ...state, channel },
    gathered.map((message) => (next) => sendNow(next, message, now)),
  );
}

/** As rows of their own, actions are written as differences. They still begin in one step. */
function splitActions(message: Message): readonly Message[] {
  if (!("actions" in message)) return [message];
  const { actions, ...shared } = message;
  return asList(actions).map((action) => ({ ...shared, kind: "action", action }));
}

function sendNow(state: AgentState, message: Message, now: Instant): AgentStep {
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
