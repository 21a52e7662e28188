/** Facts that the nodes state about themselves in their tokens. */

import type { Instant } from "../../../../base/index.ts";
import { compareCibVersion, type TokenFacts } from "../../model/index.ts";
import { decideClaim } from "../queries/claim.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { perform, withoutEffects } from "../updates/effects.ts";

/** Tells the peer, through the tokens, what this node is and holds. */
export function settleFacts(state: AgentState, now: Instant): AgentStep {
  // Only the `leave` effect announces a leave: such a token lets the peer take over at once.
  const facts: TokenFacts = {
    state: "member",
    configHash: state.identity.configHash,
    cibVersion: state.cib.version,
    holds: [],
    release: state.identity.release,
  };
  const claims = decideClaim(state, now);
  if (isAdvertised(facts, state.advertised) && claims === state.claims)
    return withoutEffects(state);
  return perform({ ...state, advertised: facts, claims }, { kind: "advertise", facts, claims });
}

function isAdvertised(a: TokenFacts, b: TokenFacts | null): boolean {
  if (b === null) return false;
  return a.state === b.state && compareCibVersion(a.cibVersion, b.cibVersion) === 0;
}
