/** Dispatches the peer's messages of this ring, in the order in which they were sent. */
import { assert, type Instant } from "../../../../base/index.ts";
import { receivePacket } from "../../messaging/index.ts";
import type { Action, MessagePacket } from "../../model/index.ts";
import type { PeerMessage } from "../../replication/index.ts";
import { acceptCib } from "../changes/adopt-cib.ts";
import { noteWrittenThere } from "../changes/commit.ts";
import { acceptForwardReply } from "../changes/forwarded-requests.ts";
import { serve } from "../changes/requests.ts";
import { notePeerLosses } from "../changes/unshared-changes.ts";
import { acceptDeepAnswer, acceptDeepQuestion } from "../checks/deep-checks.ts";
import { acceptPeerInspection } from "../checks/inspect.ts";
import { acceptPeerWaiting } from "../checks/slow-servers.ts";
import { dropEvent, inTurn, withoutEffects } from "../effects.ts";
import { acceptFencings } from "../fencing/fencing-records.ts";
import { acceptPeerWatchdog } from "../fencing/known-watchdogs.ts";
import { resetThisHost } from "../fencing/self-fencing.ts";
import { noteActionEnd } from "../operations/end-action.ts";
import { forget } from "../operations/forget-history.ts";
import { acceptAttributes, acceptHistory } from "../operations/peer-history.ts";
import { isCarriedOutHere, runTask } from "../operations/run-task.ts";
import { beginStopping } from "../operations/stopping.ts";
import type { AgentState, AgentStep } from "../state.ts";
import {
  acceptHello,
  noteMadeThere,
  notePeerDropped,
  notePeerSynced,
  SYNC_COMMIT_ID,
} from "./meet.ts";
import { acceptPeerPause } from "./pauses.ts";
import { packetsOf, send } from "./send-message.ts";

/** One packet of the message channel; packets of another ring are dropped by the channel. */
export function acceptPacket(state: AgentState, packet: MessagePacket, now: Instant): AgentStep {
  if (state.channel === null) return dropEvent(state);
  const received = receivePacket(state.channel, packet, now);
  const texts = received.effects.flatMap((effect) =>
    effect.kind === "deliverText" ? [effect.text] : [],
  );
  const broken = received.effects.find((effect) => effect.kind === "broken");
  assert(
    broken === undefined,
    `message channel of ring ${state.ring?.ring.seq}: ${broken?.reason}`,
  );
  const ring = state.ring;
  const parts = texts.map((text) => (next: AgentState): AgentStep => {
    // A message may end the ring for this node: the rest of the packet is then ignored.
    return next.ring === ring ? acceptMessage(next, parseMessage(text), now) : withoutEffects(next);
  });
  const taken = inTurn({ ...state, channel: received.state }, parts);
  const effects = [...packetsOf(received.effects), ...taken.effects];
  return { state: taken.state, effects };
}

function acceptMessage(state: AgentState, message: PeerMessage, now: Instant): AgentStep {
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

/** The text is authentic, in a protocol that both speak: it was sealed by the peer's agent. */
function parseMessage(text: string): PeerMessage {
  const message: PeerMessage = JSON.parse(text);
  return message;
}
