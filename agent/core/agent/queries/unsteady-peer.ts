/**
 * A peer whose agent keeps crashing and restarting. Its resources keep running, but are never
 * monitored for long enough to notice a failure. So they leave that node until its agent is stable.
 */
import type { Instant } from "../../../../base/index.ts";
import { type Finding, findingOf } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { hasPeer } from "./ring-members.ts";

/** This many ends within that time are not an accident. */
export const ENDS = 5;
const WITHIN_MS = 10_000;
/** Time without another end after which the node counts as steady again. */
const AVOIDED_FOR_MS = 60_000;

/** Time until which resources avoid the peer; null: they do not. */
export function avoidedUntil({ peerEnds }: Pick<AgentState, "peerEnds">): Instant | null {
  const [first = 0] = peerEnds;
  const last = peerEnds.at(-1);
  if (last === undefined || peerEnds.length < ENDS || last - first > WITHIN_MS) return null;
  return last + AVOIDED_FOR_MS;
}

export function explainUnsteadyPeer(state: AgentState): readonly Finding[] {
  if (avoidedUntil(state) === null || !hasPeer(state)) return [];
  const { name } = state.identity.peer;
  const summary = `the agent of ${name} keeps ending`;
  const seconds = AVOIDED_FOR_MS / 1000;
  const text = `The agent of ${name} keeps ending. Resources avoid it until it lasts ${seconds} s`;
  return [
    findingOf("agent-unsteady", {
      node: name,
      summary,
      text,
      lookAt: `on ${name}: journalctl -u lb-agent`,
    }),
  ];
}
