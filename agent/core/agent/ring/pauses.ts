/**
 * Pauses of a node. Both nodes show them for a while, because nothing else explains what followed.
 */
import type { Instant } from "../../../../base/index.ts";
import { type ClusterFinding, findingOf, type NodeName, type Pause } from "../../model/index.ts";
import { log, perform, withoutEffects } from "../effects.ts";
import type { AgentState, AgentStep } from "../state.ts";
import { hasPeer, isMeetingOver } from "./ring-part.ts";
import { send } from "./send-message.ts";

/** An hour is long enough to be noticed, and short enough that a time of day needs no date. */
const SHOWN_FOR_MS = 3_600_000;

/** This node, or only its agent, was paused. */
export function notePause(state: AgentState, pause: Pause, now: Instant): AgentStep {
  const { gapMs, beganAt, isAgentAlone } = pause;
  const pauses = { ...state.pauses, here: { pause, at: now }, toldIn: null };
  const line = log("warning", "paused", { gapMs, beganAt, isAgentAlone });
  return perform({ ...state, pauses }, line);
}

/** Reports the last pause to the peer, as soon as the meeting is over. */
export function settlePauses(state: AgentState, now: Instant): AgentStep {
  const { pauses, ring } = state;
  const { here, toldIn } = pauses;
  const isDue = here !== null && toldIn !== ring && hasPeer(state) && isMeetingOver(state);
  if (!isDue) return withoutEffects(state);
  const told = { ...state, pauses: { ...pauses, toldIn: ring } };
  return send(told, { kind: "stoodStill", pause: here.pause, agoMs: now - here.at }, now);
}

/** The peer reports that it was paused. */
export function acceptPeerPause(
  state: AgentState,
  { pause, agoMs }: { readonly pause: Pause; readonly agoMs: number },
  now: Instant,
): AgentStep {
  return withoutEffects({
    ...state,
    pauses: { ...state.pauses, there: { pause, at: now - agoMs } },
  });
}

/** The last pause of each node, for as long as it is shown. */
export function explainPauses(state: AgentState, now: Instant): readonly ClusterFinding[] {
  const { pauses, identity } = state;
  const both = [
    { node: identity.local.name, last: pauses.here },
    { node: identity.peer.name, last: pauses.there },
  ];
  return both.flatMap(({ node, last }) =>
    last === null || now - last.at >= SHOWN_FOR_MS ? [] : [explainPause(node, last.pause)],
  );
}

function explainPause(node: NodeName, { gapMs, beganAt, isAgentAlone }: Pause): ClusterFinding {
  const seconds = `${Math.floor(gapMs / 1000)}.${Math.floor((gapMs % 1000) / 100)}`;
  const who = isAgentAlone ? `the agent of ${node}` : node;
  const text = `${who} was paused for ${seconds} s at ${beganAt}`;
  return findingOf("node-paused", { text });
}
