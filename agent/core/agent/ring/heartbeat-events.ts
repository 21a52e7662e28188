/** Reports of the heartbeat process: rings, suspicion, links, leases. */
import { canonicalJson, type Instant } from "../../../../base/index.ts";
import type { HeartbeatReport } from "../../model/index.ts";
import { inTurn, log, perform, withoutEffects } from "../effects.ts";
import { acceptWatchdog } from "../fencing/self-fencing.ts";
import type { AgentState, AgentStep } from "../state.ts";
import { describeVersions, findPeerVersions } from "../status/describe-versions.ts";
import { notePeerHeard, notePeerSuspected, notePeerVoice } from "../takeover/weigh-evidence.ts";
import { acceptLetGo } from "./lost-lease.ts";
import { changeRing } from "./new-ring.ts";
import { notePause } from "./pauses.ts";

/** One report of the heartbeat process. Lease answers go to the executor and never come here. */
export function acceptHeartbeat(
  state: AgentState,
  report: HeartbeatReport,
  now: Instant,
): AgentStep {
  const { heartbeat } = state;
  switch (report.kind) {
    case "ready": {
      const { scheduling, incarnation } = report;
      return withoutEffects({ ...state, heartbeat: { ...heartbeat, scheduling, incarnation } });
    }
    case "ringChanged":
      return changeRing(state, report, now);
    case "peerSuspected":
      return withoutEffects(notePeerSuspected(state, now));
    case "peerHeard":
      return withoutEffects(notePeerHeard(state));
    case "peerVoice":
      return withoutEffects(notePeerVoice(state, report.voice, now));
    case "peerFacts":
      return withoutEffects({ ...state, peerFacts: report.facts });
    case "linkChanged": {
      const linksUp = state.identity.local.addresses.map((_address, link) =>
        link === report.link ? report.isUp : (heartbeat.linksUp[link] ?? false),
      );
      return withoutEffects({ ...state, heartbeat: { ...heartbeat, linksUp } });
    }
    case "counters":
      return withoutEffects({ ...state, heartbeat: { ...heartbeat, counters: report.counters } });
    case "packetsRefused":
      return noteRefused(state, report);
    case "leaseLost": {
      const { ip, reason, wasRemoved } = report;
      return inTurn(state, [
        (next) => perform(next, log("warning", "leaseLost", { ip, reason })),
        (next) => (wasRemoved === true ? withoutEffects(next) : acceptLetGo(next, ip, now)),
      ]);
    }
    case "paused": {
      const { gapMs, isAgent: isAgentAlone, beganAt = "" } = report;
      return notePause(state, { gapMs, beganAt, isAgentAlone }, now);
    }
    case "watchdog":
      return acceptWatchdog(state, report.facts);
    case "warning":
      return perform(state, log("warning", "heartbeatWarning", { text: report.text }));
    case "ping":
    case "leaseHeld":
    case "leaseReleased":
    case "linksOpened": // Of interest to whoever starts the agent.
    case "fatal": // The composition root ends the process.
      return withoutEffects(state);
  }
}

/** Notes refused packets. A peer whose protocol this release does not speak is logged once. */
function noteRefused(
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
