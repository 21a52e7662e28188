/** The exchange with the heartbeat process: what it reports, and what its tokens are to say. */

import { canonicalJson, type Instant } from "../../../../base/index.ts";
import { compareCibVersion, type HeartbeatReport, type TokenFacts } from "../../model/index.ts";
import { decideClaim } from "../queries/claim.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { describeVersions, findPeerVersions } from "../status/describe-refused.ts";
import { log, perform, withoutEffects } from "../updates/effects.ts";

export function noteView(
  state: AgentState,
  report: HeartbeatReport & { readonly kind: "ready" | "peerFacts" | "linkChanged" | "counters" },
): AgentState {
  const { heartbeat } = state;
  switch (report.kind) {
    case "ready": {
      const { scheduling, incarnation } = report;
      return { ...state, heartbeat: { ...heartbeat, scheduling, incarnation } };
    }
    case "peerFacts":
      return { ...state, peerFacts: report.facts };
    case "linkChanged": {
      const linksUp = state.identity.local.addresses.map((_address, link) =>
        link === report.link ? report.isUp : (heartbeat.linksUp[link] ?? false),
      );
      return { ...state, heartbeat: { ...heartbeat, linksUp } };
    }
    case "counters":
      return { ...state, heartbeat: { ...heartbeat, counters: report.counters } };
  }
}

/** Notes refused packets. A peer whose protocol this release does not speak is logged once. */
export function noteRefused(
  state: AgentState,
  { refused, ours }: HeartbeatReport & { readonly kind: "packetsRefused" },
): AgentStep {
  const before = findPeerVersions(state.identity, state.heartbeat.refused);
  const noted = { ...state, heartbeat: { ...state.heartbeat, refused, speaks: ours } };
  const theirs = findPeerVersions(state.identity, refused);
  const isKnown = canonicalJson(before) === canonicalJson(theirs);
  if (theirs === null || isKnown) return withoutEffects(noted);
  const text = describeVersions(state.identity, { theirs, ours });
  return perform(noted, log("warning", "versionRefused", { text }));
}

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
