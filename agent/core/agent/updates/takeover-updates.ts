/** Changes of `TakeoverPart` that other parts make. */

import type { Instant } from "../../../../base/index.ts";
import { decidePresence, noteElsewhere, noteFenced } from "../../arbitration/index.ts";
import { listPrimitives, type ResourceId } from "../../model/index.ts";
import {
  confirmInherited,
  forgetGoodbye,
  noteProbing,
  noteProbingEnded,
  overrule,
  stopRelying,
} from "../../witness/index.ts";
import { listAddressIds } from "../queries/addresses-elsewhere.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { cloneOf, isForEveryNode, metaOf } from "../queries/effective-values.ts";
import { fencingRoleOnPeer, isFencingBacked } from "../queries/fencing-due.ts";
import { listActiveExclusive, listUnreleasedIds } from "../queries/ownership.ts";
import { hasFoundAddress } from "../queries/recent-results.ts";
import { hasPeer } from "../queries/ring-members.ts";
import { listProbeTargets } from "../queries/takeover-evidence.ts";
import type { AgentState } from "../state/agent-state.ts";

/**
 * The peer was fenced, and holds nothing. That frees this node from the witness only if the peer's
 * disk binds it after its boot, or if an operator has said it.
 */
export function notePeerFenced(state: AgentState, isConfirmed: boolean, now: Instant): AgentState {
  const relied = fencingRoleOnPeer(state);
  const isFreed = relied === "off" ? isConfirmed : relied === "backed" || isFencingBacked(state);
  return {
    ...state,
    arbitration: noteFenced(state.arbitration, now),
    witness: state.witness && isFreed ? overrule(state.witness) : state.witness,
    peerMark: { ids: [], fencing: state.peerMark.fencing },
  };
}

/** The peer's hello has come. */
export function noteGreeted(state: AgentState): AgentState {
  return { ...state, witness: state.witness && forgetGoodbye(state.witness) };
}

/** The survey begins: an address that it finds is held from then on. */
export function noteSurvey(state: AgentState, now: Instant): AgentState {
  return { ...state, witness: state.witness && noteProbing(state.witness, now) };
}

/**
 * The survey has ended, so the witness can be told what this node holds. An unmanaged address that
 * is not here may be on a peer that this agent has never heard.
 */
export function noteOwnFound(state: AgentState, now: Instant): AgentState {
  const isUnseen = !state.wereBothSeen && !state.wasUnblocked;
  const unmanaged = isUnseen ? listUnmanaged(state, now) : new Set();
  const isStopped = (id: ResourceId): boolean =>
    metaOf(state, id, now)["target-role"] === "Stopped";
  const here = listUnreleasedIds(state, "local");
  const missing = listAddressIds(state.cib).filter(
    (id) => unmanaged.has(id) && !here.includes(id) && !isStopped(id),
  );
  const { peerMark: stored, cib } = state;
  const all = stored.isDamaged ? listPrimitives(cib).map(({ id }) => id) : [];
  const doubted = all.filter((id) => !isForEveryNode(cib, id) || cloneOf(cib, id)?.isPromotable);
  const active = listActiveExclusive(state);
  const ids = [...new Set([...missing, ...stored.ids, ...doubted])].filter(
    (id) => !active.includes(id),
  );
  const peerMark = hasPeer(state) ? stored : { ...stored, ids };
  const hasAddress = hasFoundAddress(state);
  const found = state.witness && noteProbingEnded(confirmInherited(state.witness, hasAddress), now);
  // If the addresses are gone, this host may have released them or been fenced since the promise.
  const witness = found && (hasAddress ? found : stopRelying(found));
  return { ...state, peerMark, witness, hasForeignAddress: state.hasForeignAddress && !hasAddress };
}

/** An operator says that the absent peer does not hold these resources. */
export function notePlaced(state: AgentState, ids: readonly ResourceId[]): AgentState {
  const left = state.peerMark.ids.filter((id) => !ids.includes(id));
  return { ...state, peerMark: { ...state.peerMark, ids: left } };
}

/**
 * Once the peer counts as gone, the plan itself says what runs here, and the prediction is dropped.
 */
export function endProspect(state: AgentState): AgentState {
  const wouldTakeOver = state.wouldTakeOver && decidePresence(state.arbitration) !== "offline";
  return { ...state, wouldTakeOver };
}

/** An address is no longer surely here, so it is probed like those that the peer may hold. */
export function askAgain(state: AgentState, resource: ResourceId, now: Instant): AgentState {
  const { started, promoted } = state.ownAtLoss;
  return {
    ...state,
    ownAtLoss: { started: started.filter((id) => id !== resource), promoted },
    arbitration: noteElsewhere(state.arbitration, listProbeTargets(state, now), now),
  };
}

/** An operator has cleaned up, so this node may accept an offer again. */
export function forgetFailedTakeover(state: AgentState): AgentState {
  return { ...state, failedTakeover: null, faultAtLoss: null };
}
