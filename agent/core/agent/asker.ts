import type { Instant } from "../../../base/index.ts";
import type { ApiReply } from "../model/index.ts";
import { inTurn, perform, withoutEffects } from "./effects.ts";
import { send } from "./ring/send-message.ts";
import type { AgentState, AgentStep } from "./state.ts";

/**
 * The party that waits for the end of a request: a local client, the peer on behalf of its client,
 * or none, because the ring with that peer has ended.
 */
export interface Asker {
  readonly from: "here" | "peer" | "gone";
  readonly requestId: number;
}

/** The ring has ended: a peer that asked does not wait any more. */
export function withoutPeer(asker: Asker): Asker {
  return asker.from === "peer" ? { ...asker, from: "gone" } : asker;
}

/** Answers the asker: a client of this node, or the peer's client through the peer. */
export function answer(
  state: AgentState,
  context: { readonly to: Asker; readonly now: Instant },
  reply: ApiReply,
): AgentStep {
  const { from, requestId } = context.to;
  if (from === "gone") return withoutEffects(state);
  if (from === "here") return perform(state, { kind: "reply", requestId, reply });
  return send(state, { kind: "forwardReply", requestId, reply }, context.now);
}

/** Gives each of the askers the same answer. */
export function answerEach(
  state: AgentState,
  { to, now }: { readonly to: readonly Asker[]; readonly now: Instant },
  reply: ApiReply,
): AgentStep {
  return inTurn(
    state,
    to.map((asker) => (next: AgentState) => answer(next, { to: asker, now }, reply)),
  );
}
