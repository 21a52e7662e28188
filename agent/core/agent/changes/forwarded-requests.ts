/** Requests that the DC has to serve: they are passed on, and its answers come back. */
import type { Instant } from "../../../../base/index.ts";
import { isUnheard } from "../../messaging/index.ts";
import type { ApiReply, ApiRequest } from "../../model/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { answer } from "../updates/answer.ts";
import { dropEvent, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

/**
 * Longest time that the DC may take for a request before its client is told that no answer has
 * come, in milliseconds.
 */
const FORWARDED_MAX_MS = 120_000;

/** Most requests that may wait for the DC's answer. */
const FORWARDED_MAX = 256;

/** Requests that a particular node has to serve, with their names in messages. */
const OF_NODE = {
  drill: "drill",
  inspectNow: "check",
  readFiles: "files",
  tryMonitor: "check",
} as const;

export function forward(
  state: AgentState,
  asked: { readonly requestId: number; readonly request: ApiRequest },
  now: Instant,
): AgentStep {
  const asker: Asker = { from: "here", requestId: asked.requestId };
  if (!hasPeer(state) && isOfNode(asked.request)) {
    const text = `${OF_NODE[asked.request.kind]} of ${asked.request.node}: the node is offline`;
    return answer(state, asker, { kind: "failed", text }, now);
  }
  if (!hasPeer(state) || state.dc === null) {
    const text = "no DC yet: the nodes are still agreeing on one; try again in a moment";
    return answer(state, asker, { kind: "failed", text }, now);
  }
  if (state.forwarded.length >= FORWARDED_MAX) {
    const text = `${FORWARDED_MAX} requests are already waiting for ${state.dc}; try again`;
    return answer(state, asker, { kind: "failed", text }, now);
  }
  const endsAt = now + FORWARDED_MAX_MS;
  const forwarded = [...state.forwarded, { requestId: asked.requestId, endsAt }];
  return send(
    { ...state, forwarded },
    { kind: "forward", requestId: asked.requestId, request: asked.request },
    now,
  );
}

export function acceptForwardReply(
  state: AgentState,
  message: { readonly requestId: number; readonly reply: ApiReply },
): AgentStep {
  const { requestId, reply } = message;
  const isOpen = state.forwarded.some((entry) => entry.requestId === requestId);
  if (!isOpen) return dropEvent(state);
  const forwarded = state.forwarded.filter((entry) => entry.requestId !== requestId);
  return { state: { ...state, forwarded }, effects: [{ kind: "reply", requestId, reply }] };
}

/** The DC is gone: whether it did what was asked is not known, and the answer says so. */
export function failForwarded(state: AgentState): AgentStep {
  const peer = state.identity.peer.name;
  const text = `${peer} was lost while handling this request: check the configuration`;
  const effects = state.forwarded.map(
    ({ requestId }) => ({ kind: "reply", requestId, reply: { kind: "failed", text } }) as const,
  );
  return { state: { ...state, forwarded: [] }, effects };
}

/** Fails the requests for which the DC has taken too long, or which do not reach it. */
export function settleForwarded(state: AgentState, now: Instant): AgentStep {
  const { channel, forwarded, identity } = state;
  // This runs after every event, and usually nothing waits.
  if (forwarded.length === 0) return withoutEffects(state);
  const isDeaf = channel !== null && isUnheard(channel);
  const isOver = ({ endsAt }: { readonly endsAt: Instant }): boolean => isDeaf || now >= endsAt;
  const late = forwarded.filter(isOver);
  if (late.length === 0) return withoutEffects(state);
  const text = isDeaf
    ? `messages to ${identity.peer.name} do not arrive, and this may still be done later: ` +
      '"lbctl status" says what to do'
    : `${state.dc ?? "the DC"} has not answered: check the configuration`;
  const effects = late.map(
    ({ requestId }) => ({ kind: "reply", requestId, reply: { kind: "failed", text } }) as const,
  );
  return { state: { ...state, forwarded: forwarded.filter((one) => !isOver(one)) }, effects };
}

/** True for a request that only the node itself can answer, whether it is the DC or not. */
export function isOfNode(
  request: ApiRequest,
): request is ApiRequest & { readonly kind: keyof typeof OF_NODE } {
  return Object.hasOwn(OF_NODE, request.kind);
}
