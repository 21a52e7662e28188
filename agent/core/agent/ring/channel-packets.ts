/** The channel to the peer of this ring: packets in, and repetitions out. */

import { assert, type Instant } from "../../../../base/index.ts";
import { receivePacket, stepTime } from "../../messaging/index.ts";
import type { MessagePacket } from "../../model/index.ts";
import type { PeerMessage } from "../../replication/index.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { dropEvent, inTurn, withoutEffects } from "../updates/effects.ts";
import { packetsOf } from "../updates/ring-updates.ts";

/** Sends again what the peer has not acknowledged in time. */
export function settleChannel(state: AgentState, now: Instant): AgentStep {
  if (state.channel === null) return withoutEffects(state);
  const stepped = stepTime(state.channel, now);
  if (stepped.state === state.channel) return withoutEffects(state);
  return { state: { ...state, channel: stepped.state }, effects: packetsOf(stepped.effects) };
}

/** One packet of the message channel; packets of another ring are dropped by the channel. */
export function acceptPacket(
  state: AgentState,
  packet: MessagePacket,
  now: Instant,
  acceptMessage: (state: AgentState, message: PeerMessage, now: Instant) => AgentStep,
): AgentStep {
  if (state.channel === null) return dropEvent(state);
  const received = receivePacket(state.channel, packet, now);
  const texts = received.effects.flatMap((effect) =>
    effect.kind === "deliverText" ? [effect.text] : [],
  );
  const broken = received.effects.find((effect) => effect.kind === "broken");
  assert(
    broken === undefined,
    `message channel of ring ${state.ring?.ring.seq}: ${broken?.reason}`,
  );
  const ring = state.ring;
  const parts = texts.map((text) => (next: AgentState): AgentStep => {
    // A message may end the ring for this node: the rest of the packet is then ignored.
    return next.ring === ring ? acceptMessage(next, parseMessage(text), now) : withoutEffects(next);
  });
  const taken = inTurn({ ...state, channel: received.state }, parts);
  const effects = [...packetsOf(received.effects), ...taken.effects];
  return { state: taken.state, effects };
}

/** The text is authentic, in a protocol that both speak: it was sealed by the peer's agent. */
function parseMessage(text: string): PeerMessage {
  const message: PeerMessage = JSON.parse(text);
  return message;
}
