/** Notes what the heartbeat process reports of itself, its links and the peer's tokens. */

import { canonicalJson } from "../../../../base/index.ts";
import type { HeartbeatReport } from "../../model/index.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { describeVersions, findPeerVersions } from "../status/describe-versions.ts";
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
