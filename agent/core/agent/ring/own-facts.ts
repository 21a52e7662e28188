/** Facts that the nodes state about themselves in their tokens. */
import type { Instant } from "../../base/index.ts";
import { compareCibVersion, type TokenFacts } from "../../model/index.ts";
import { nothing, perform } from "../effects.ts";
import type { AgentState, AgentStep } from "../state.ts";
import { decideClaim } from "../takeover/claim.ts";

/** Tells the peer, through the tokens, what this node is and holds. */
export function settleFacts(state: AgentState, now: Instant): AgentStep {
  // Leaving is said by `leave` alone: a token that says so frees the peer to take over at once.
  const facts: TokenFacts = {
    state: "member",
    configHash: state.identity.configHash,
    cibVersion: state.cib.version,
    holds: [],
    release: state.identity.release,
  };
  const claims = decideClaim(state, now);
  if (isSameFacts(facts, state.advertised) && claims === state.claims) return nothing(state);
  return perform({ ...state, advertised: facts, claims }, { kind: "advertise", facts, claims });
}

function isSameFacts(a: TokenFacts, b: TokenFacts | null): boolean {
  if (b === null) return false;
  return a.state === b.state && compareCibVersion(a.cibVersion, b.cibVersion) === 0;
}

/** The peer is gone: what it has said of itself does not hold any more. */
export function forgetPeerFacts(state: AgentState): AgentState {
  return { ...state, peerFacts: null };
}
