/** Dispatches the peer's messages of this ring, in the order in which they were sent. */

import type { Instant } from "../../../../base/index.ts";
import type { Action } from "../../model/index.ts";
import type { PeerMessage } from "../../replication/index.ts";
import { acceptAsides } from "../aside/settle-asides.ts";
import { noteConnections } from "../aside/watch-drain.ts";
import { acceptCib } from "../changes/adopt-cib.ts";
import { noteWrittenThere } from "../changes/commit.ts";
import { acceptForwardReply } from "../changes/forwarded-requests.ts";
import { acceptDeepAnswer, acceptDeepQuestion } from "../checks/deep-checks.ts";
import { acceptPeerInspection } from "../checks/inspect.ts";
import { acceptPeerWaiting } from "../checks/slow-servers.ts";
import { acceptServiceNews } from "../checks/watch-service.ts";
import { acceptFencings } from "../fencing/fencing-records.ts";
import { acceptPeerWatchdog, resetThisHost } from "../fencing/reset-host.ts";
import { noteActionEnd } from "../operations/end-action.ts";
import { forget } from "../operations/forget-history.ts";
import { acceptAttributes, acceptHistory } from "../operations/peer-history.ts";
import { beginStopping } from "../operations/stopping.ts";
import { acceptHello, noteMadeThere, notePeerDropped, notePeerSynced } from "../ring/meet.ts";
import { acceptPeerPause } from "../ring/pauses.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { SYNC_COMMIT_ID } from "../state/ring-part.ts";
import { acceptPeerWitness } from "../takeover/witness-events.ts";
import { noteAsideOrder } from "../updates/aside-updates.ts";
import { notePeerLosses } from "../updates/changes-updates.ts";
import { dropEvent, inTurn, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";
import { serve } from "./requests.ts";
import { isCarriedOutHere, runTask } from "./run-task.ts";

export function acceptMessage(state: AgentState, message: PeerMessage, now: Instant): AgentStep {
  switch (message.kind) {
    case "hello":
      return acceptHello(state, message, now);
    case "madeApart":
      return withoutEffects(noteMadeThere(state, message.made, now));
    case "cib":
      return acceptCib(state, message, now);
    case "cibStored":
      return message.commitId === SYNC_COMMIT_ID
        ? notePeerSynced(state, message.problem)
        : noteWrittenThere(state, { ...message, now });
    case "action":
      return acceptAction(state, message, now);
    case "actions":
      return acceptActions(state, message, now);
    case "actionDone":
      return noteActionEnd(state, message);
    case "history":
      return acceptHistory(state, message, now);
    case "attributes":
      return acceptAttributes(state, message.attributes);
    case "inspection":
      return acceptPeerInspection(state, message, now);
    case "askDeep":
      return acceptDeepQuestion(state, message, now);
    case "deepAnswer":
      return acceptDeepAnswer(state, message, now);
    case "connectionsWait":
      return acceptPeerWaiting(state, message, now);
    case "serviceNews":
      return acceptServiceNews(state, message, now);
    case "asideOrder":
      return withoutEffects(noteAsideOrder(state, message.order, now));
    case "asides":
      return acceptAsides(state, message.asides, now);
    case "connectionsLeft":
      return noteConnections(state, message.count, now);
    case "dropped":
      return notePeerDropped(state);
    case "forward":
      return serve(
        state,
        { asker: { from: "peer", requestId: message.requestId }, ...message },
        now,
      );
    case "forwardReply":
      return acceptForwardReply(state, message);
    case "fencings":
      return withoutEffects(acceptFencings(state, message.records));
    case "lostChanges":
      return withoutEffects(notePeerLosses(state, message.lost));
    case "watchdog":
      return withoutEffects(acceptPeerWatchdog(state, message, now));
    case "witness":
      return withoutEffects(acceptPeerWitness(state, message.isAnswered));
    case "resetHost":
      return resetThisHost(state, message.client);
    case "stoodStill":
      return acceptPeerPause(state, message, now);
    case "stopNode":
      return beginStopping(state, null, now);
    case "forget":
      return forget(state, message, now);
    default: // A newer release may say what this one does not understand.
      return dropEvent(state);
  }
}

/** All begin in one step, so that each start finds its predecessors still under way. */
function acceptActions(
  state: AgentState,
  { transitionId, actions }: PeerMessage & { readonly kind: "actions" },
  now: Instant,
): AgentStep {
  const accept = (action: Action) => (next: AgentState) =>
    acceptAction(next, { kind: "action", transitionId, action }, now);
  return inTurn(state, actions.map(accept));
}

function acceptAction(
  state: AgentState,
  message: PeerMessage & { readonly kind: "action" },
  now: Instant,
): AgentStep {
  const { transitionId, action } = message;
  const isFromDc = state.dc === state.identity.peer.name;
  const mayRun = isCarriedOutHere(state, action) && isFromDc && !state.isDropping;
  if (mayRun) return runTask(state, action, { transitionId, from: "peer", now });
  const refused = { kind: "actionDone", transitionId, actionId: action.id, isOk: false } as const;
  return send(state, refused, now);
}
