/** Reports of the heartbeat process: rings, suspicion, links, leases. */

import type { Instant } from "../../../../base/index.ts";
import type { HeartbeatReport } from "../../model/index.ts";
import { acceptWatchdog } from "../fencing/reset-host.ts";
import { acceptLetGo } from "../operations/let-go.ts";
import { noteRefused, noteView } from "../ring/heartbeat-view.ts";
import { notePause } from "../ring/pauses.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { acceptOwners } from "../takeover/give-way.ts";
import { notePeerHeard, notePeerSuspected, notePeerVoice } from "../takeover/peer-lost.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { changeRing } from "./new-ring.ts";

/** One report of the heartbeat process. Lease answers go to the executor and never come here. */
export function acceptHeartbeat(
  state: AgentState,
  report: HeartbeatReport,
  now: Instant,
): AgentStep {
  switch (report.kind) {
    case "ringChanged":
      return changeRing(state, report, now);
    case "peerSuspected":
      return withoutEffects(notePeerSuspected(state, now, report.isSudden));
    case "peerHeard":
      return withoutEffects(notePeerHeard(state));
    case "peerVoice":
      return withoutEffects(notePeerVoice(state, report.voice, now));
    case "ready":
    case "peerFacts":
    case "linkChanged":
    case "counters":
      return withoutEffects(noteView(state, report));
    case "packetsRefused":
      return noteRefused(state, report);
    case "leaseLost": {
      const { ip, reason, wasRemoved } = report;
      return inTurn(state, [
        (next) => perform(next, log("warning", "leaseLost", { ip, reason })),
        (next) => (wasRemoved === true ? withoutEffects(next) : acceptLetGo(next, ip, now)),
      ]);
    }
    case "ownersChanged":
      return acceptOwners(state, report, now);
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
    case "relayed": // The transport opens it.
    case "fatal": // The composition root ends the process.
      return withoutEffects(state);
  }
}
