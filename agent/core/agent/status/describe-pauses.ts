import type { Instant } from "../../../../base/index.ts";
import { type Finding, findingOf, type NodeName, type Pause } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";

/** An hour is long enough to be noticed, and short enough that a time of day needs no date. */
const SHOWN_FOR_MS = 3_600_000;

/** The last pause of each node, for as long as it is shown. */
export function explainPauses(state: AgentState, now: Instant): readonly Finding[] {
  const { pauses, identity } = state;
  const both = [
    { node: identity.local.name, last: pauses.here },
    { node: identity.peer.name, last: pauses.there },
  ];
  return both.flatMap(({ node, last }) =>
    last === null || now - last.at >= SHOWN_FOR_MS ? [] : [explainPause(node, last.pause)],
  );
}

function explainPause(node: NodeName, { gapMs, beganAt, isAgentAlone }: Pause): Finding {
  const seconds = `${Math.floor(gapMs / 1000)}.${Math.floor((gapMs % 1000) / 100)}`;
  const who = isAgentAlone ? `The agent of ${node}` : node;
  const text = `${who} was paused for ${seconds} s at ${beganAt}`;
  return findingOf("node-paused", { node, text });
}
