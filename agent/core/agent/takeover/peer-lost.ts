/**
 * The first two steps of a takeover: the peer is suspected, and then it is lost. Both are passed on
 * to arbitration, which probes the peer's addresses, and to the witness. README.md lists the later
 * steps.
 */

import type { Instant } from "../../../../base/index.ts";
import {
  noteHeard,
  noteLoss,
  noteLossyLink,
  notePeerJoined,
  noteSuspicion,
} from "../../arbitration/index.ts";
import {
  HELD_FOR_AGENT_MAX_MS,
  isPeerAgentDown,
  type LeftToOthers,
  type PeerLoss,
} from "../../model/index.ts";
import {
  endOverruling,
  FENCING_FIRST_MS,
  isReleaseBinding,
  noteApart,
  noteSuspected,
  noteTogether,
} from "../../witness/index.ts";
import { isFencingBacked, mustFencePeer, witnessInForce } from "../queries/fencing-due.ts";
import { listInHandover } from "../queries/ownership.ts";
import { listPromotedHere, listStartedHere, listStartedOnPeer } from "../queries/recent-results.ts";
import { hasPeer, isDcHere, isMeetingOver, isRingOfTwo } from "../queries/ring-members.ts";
import { usesShortWait } from "../queries/short-wait.ts";
import { judgeStandby } from "../queries/standby-verdict.ts";
import { listProbeTargets } from "../queries/takeover-evidence.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { RingChange } from "../state/ring-part.ts";
import { NO_TERMS, NOTHING_OWN, type TakeoverPart } from "../state/takeover-part.ts";
import { areAddressesReleased, classifyLoss, mayRunServersAlone } from "./classify-loss.ts";
import { exemptionsAfterRelease, exemptionsAtLoss, exemptionsAtStart } from "./peer-exemptions.ts";

/** Begins to probe the peer's addresses, because its heartbeat tokens are overdue. */
export function notePeerSuspected(
  state: AgentState,
  isLinkLossy: boolean,
  now: Instant,
): AgentState {
  const suspected = noteSuspicion(state.arbitration, listProbeTargets(state, now), now);
  const arbitration = isLinkLossy ? noteLossyLink(suspected) : suspected;
  return { ...state, arbitration, witness: state.witness && noteSuspected(state.witness) };
}

/** Ends the suspicion, because a token of the peer has arrived before the token timeout. */
export function notePeerHeard(state: AgentState): AgentState {
  return { ...state, arbitration: noteHeard(state.arbitration) };
}

/** Returns the members of the state that change because the peer has joined or left the ring. */
export function takeoverAfterRing(
  state: AgentState,
  change: RingChange,
  now: Instant,
): Partial<TakeoverPart> {
  return isRingOfTwo(change) ? takeoverAfterJoin(state) : takeoverAfterLoss(state, change, now);
}

/** Makes the peer count as lost without a new ring, so that its addresses are probed again. */
export function doubtPeer(
  state: AgentState,
  loss: "neverMet" | "evicted",
  now: Instant,
): AgentState {
  return { ...state, arbitration: arbitrationAfterLoss(state, loss, now) };
}

/**
 * Lists the resources that this node may restart while the peer is lost: those that are started
 * here, and those that this node, as the DC, is restarting in place. The peer cannot have them,
 * because a start here follows a confirmed stop there. The peer applies the same rule, so no
 * resource is on the lists of both nodes.
 */
export function listOwnResources(state: AgentState): LeftToOthers {
  const started = [...listStartedHere(state), ...listRestarting(state, "start")];
  const promoted = [...listPromotedHere(state), ...listRestarting(state, "promote")];
  const inHandover = listInHandover(state);
  return {
    started: [...new Set(started)].filter((id) => !inHandover.includes(id)),
    promoted: [...new Set(promoted)],
  };
}

function takeoverAfterJoin({ arbitration, witness }: AgentState): Partial<TakeoverPart> {
  return {
    arbitration: notePeerJoined(arbitration),
    witness: witness && noteTogether(witness),
    terms: NO_TERMS,
    failedTakeover: null,
    faultAtLoss: null,
    // An operator's confirmation that the peer is off must not apply to the next loss.
    wasUnblocked: false,
  };
}

function takeoverAfterLoss(
  state: AgentState,
  change: RingChange,
  now: Instant,
): Partial<TakeoverPart> {
  const parting = hasPeer(state) ? recordParting(state, now) : {};
  const loss = classifyLoss(state, change);
  if (loss === "neverMet") return { peerMark: exemptionsAtStart(state), ...parting };
  const lost: Partial<TakeoverPart> = {
    ...parting,
    faultAtLoss: isPeerAgentDown(change) ? judgeStandby(state, true).fault : null,
    arbitration: arbitrationAfterLoss(state, loss, now),
    witness: witnessAfterLoss(state, change, loss, now),
    lastRelease: null,
  };
  if (areAddressesReleased(loss)) {
    const peerMark = exemptionsAfterRelease(state, parting.peerMark ?? state.peerMark);
    return { ...lost, peerMark, lastRelease: { at: now, resources: listStartedOnPeer(state) } };
  }
  // After an eviction the peer may have started anything, so nothing restarts without evidence.
  return loss === "evicted" ? { ...lost, ownAtLoss: NOTHING_OWN } : lost;
}

/** Records what both nodes knew when they were last together, for the decisions made apart. */
function recordParting(state: AgentState, now: Instant): Partial<TakeoverPart> {
  return {
    ownAtLoss: listOwnResources(state),
    peerMark: exemptionsAtLoss(state, now),
    isPeerBound: findPeerBound(state),
    isServiceStranded: false,
  };
}

function arbitrationAfterLoss(state: AgentState, loss: PeerLoss, now: Instant) {
  const targets = listProbeTargets(state, now);
  const timeoutsToWait = countTimeoutsToWait(state, loss);
  return noteLoss(state.arbitration, { loss, targets, timeoutsToWait }, now);
}

/** Number of token timeouts that the peer gets to come back before a takeover may begin. */
function countTimeoutsToWait(state: AgentState, loss: PeerLoss): number {
  const forRestart = Math.ceil(HELD_FOR_AGENT_MAX_MS / state.identity.config.tokenTimeoutMs);
  switch (loss) {
    case "neverMet": {
      // Two nodes that start at the same moment wait for different times, so that the later one
      // finds the addresses on the earlier one. An empty cluster has nothing that both could start.
      const isEmpty = state.wasUnblocked && state.cib.resources.length === 0;
      return isEmpty ? 0 : state.identity.local.id;
    }
    case "evicted":
      return isReleaseBinding(witnessInForce(state)) ? 0 : 1;
    case "agentDownWithAddresses":
      // The peer's agent may only be restarting. That is no reason to fence its host, or to start
      // a second copy of a server that is still running there.
      return mustFencePeer(state) || mayRunServersAlone(state) ? forRestart : 1;
    case "agentDownWithServers":
      return forRestart;
    default:
      return 1;
  }
}

function witnessAfterLoss(state: AgentState, change: RingChange, loss: PeerLoss, now: Instant) {
  const { witness, arbitration, meeting } = state;
  if (witness === null) return null;
  // If the peer's tokens arrive it is running, even if an operator has confirmed that it is off.
  const isPeerOn = loss === "evicted" && arbitration.peerVoice !== "silent";
  const facts = {
    ...change,
    loss,
    graceMs: isFencingBacked(state) ? FENCING_FIRST_MS : 0,
    // Only the peer's hello proves that its agent has seen the ring that has just ended.
    isUnconfirmed: hasPeer(state) && meeting.peerHello === null,
    ...findShortWait(state, change, now),
  };
  return noteApart(isPeerOn ? endOverruling(witness) : witness, facts, now);
}

/**
 * If both nodes have agreed on the witness's short wait (`witness-fast-takeover`), returns when
 * that wait began. The peer's guard counts it from its last token, or from the message in which the
 * peer agreed to it, whichever is later.
 */
function findShortWait(state: AgentState, { silentForMs }: RingChange, now: Instant) {
  if (silentForMs === undefined || !hasPeer(state) || !usesShortWait(state)) return {};
  return { shortSince: Math.max(now - silentForMs, state.terms.receivedAt) };
}

/**
 * True if the peer also lets the witness decide when fencing fails. The nodes must have finished
 * their meeting, or the peer may have other cluster properties.
 */
function findPeerBound(state: AgentState): boolean {
  return isFencingBacked(state) && isMeetingOver(state);
}

/** Lists the resources that the running transition takes down and brings up again on this node. */
function listRestarting(state: AgentState, up: "start" | "promote"): readonly string[] {
  if (state.walk === null || !isDcHere(state)) return [];
  const { name } = state.identity.local;
  const orders = state.walk.actions.flatMap(({ node, task }) =>
    node === name && task.kind === "operation" ? [task.order] : [],
  );
  const idsOf = (operation: string): readonly string[] =>
    orders.filter((order) => order.operation === operation).map(({ resource }) => resource);
  const down = idsOf(up === "start" ? "stop" : "demote");
  return idsOf(up).filter((id) => down.includes(id));
}
