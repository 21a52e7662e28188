import type { Instant } from "../../../../base/index.ts";
import type { ApiReply } from "../../model/index.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { inTurn, perform, withoutEffects } from "./effects.ts";
import { send } from "./ring-updates.ts";

/** Answers the asker: a client of this node, or the peer's client through the peer. */
export function answer(state: AgentState, to: Asker, reply: ApiReply, now: Instant): AgentStep {
  const { from, requestId } = to;
  if (from === "gone") return withoutEffects(state);
  if (from === "here") return perform(state, { kind: "reply", requestId, reply });
  return send(state, { kind: "forwardReply", requestId, reply }, now);
}

export function answerEach(
  state: AgentState,
  to: readonly Asker[],
  reply: ApiReply,
  now: Instant,
): AgentStep {
  return inTurn(
    state,
    to.map((asker) => (next: AgentState) => answer(next, asker, reply, now)),
  );
}
