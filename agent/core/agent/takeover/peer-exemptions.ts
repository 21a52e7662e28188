/**
 * Maintains the peer's exemptions: what it may keep without a witness lease when the nodes lose
 * each other, and what this node therefore must not start
 * (docs/develop/witness-and-fencing.md#the-gate). They are in `state.peerMark`. They follow the
 * configuration only while both agents have the same one, so neither a later change on this host
 * nor a restart lets a resource start twice.
 *
 *   changed ──▶ written to disk ──▶ reported to the peer ──▶ the peer relies on them
 */

import { type Instant, isSameContent } from "../../../../base/index.ts";
import type { PeerExemptions, ResourceId } from "../../model/index.ts";
import type { PeerTerms } from "../../replication/index.ts";
import { listAddressIds } from "../queries/addresses-elsewhere.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { configuredFencingRole } from "../queries/fencing-due.ts";
import { listLeased, listUnreleasedIds } from "../queries/ownership.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import { wantsShortWait } from "../queries/short-wait.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { dropEvent, inTurn, perform, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

const WRITE_AGAIN_MS = 5000;

/** Updates the exemptions, writes them to disk, and reports to the peer what has been written. */
export function settleExemptions(state: AgentState, now: Instant): AgentStep {
  if (state.witness === null) return withoutEffects(state);
  return inTurn(updateExemptions(state), [(next) => store(next, now), (next) => report(next, now)]);
}

/**
 * The exemptions when the agent starts. If none are stored, as after an upgrade, the peer is
 * assumed to have the same fencing settings as this node.
 */
export function exemptionsAtStart(state: AgentState): PeerExemptions {
  const { peerMark } = state;
  if (peerMark.ids.length > 0 || peerMark.fencing !== "off") return peerMark;
  return { ...peerMark, fencing: configuredFencingRole(state) };
}

/** Removes the addresses from the exemptions, because the peer's guard has released them all. */
export function exemptionsAfterRelease(state: AgentState, before: PeerExemptions): PeerExemptions {
  const addresses = listAddressIds(state.cib);
  return { ...before, ids: before.ids.filter((id) => !addresses.includes(id)) };
}

/**
 * The exemptions when the peer is lost. It may or may not have received this node's last change.
 */
export function exemptionsAtLoss(state: AgentState, now: Instant): PeerExemptions {
  const { witness, peerMark, kept, openCommit } = state;
  if (witness === null) {
    // Without a witness, only addresses that both nodes knew to be unmanaged stay with the peer.
    const held = listUnreleasedIds(state, "peer");
    const ids = listAddressIds(state.cib).filter(
      (id) => kept.ids.includes(id) && held.includes(id),
    );
    return { ...peerMark, ids };
  }
  // A peer that has sent a report of its exemptions relies only on what this node has reported.
  if (state.terms.received !== null) return peerMark;
  const unmanaged = [...listUnmanaged(state, now), ...(openCommit?.unmanaged ?? [])];
  return { ...peerMark, ids: [...new Set([...peerMark.ids, ...listHeldByPeer(state, unmanaged)])] };
}

/** Notes that a write of the exemptions has ended. Writes end in order, so the last one decides. */
export function acceptExemptionsWritten(state: AgentState, problem: string | null, now: Instant) {
  const { markOnDisk: disk } = state;
  if (disk.openWrites === 0) return dropEvent(state);
  const ended = { ...disk, openWrites: disk.openWrites - 1 };
  if (ended.openWrites > 0) return withoutEffects({ ...state, markOnDisk: ended });
  const outcome = problem === null ? { sure: disk.wanted } : { retryAt: now + WRITE_AGAIN_MS };
  return withoutEffects({ ...state, markOnDisk: { ...ended, ...outcome } });
}

/** Notes the peer's report of the exemptions that it has stored for this node. */
export function acceptPeerTerms(state: AgentState, received: PeerTerms, now: Instant): AgentState {
  return { ...state, terms: { ...state.terms, received, receivedAt: now } };
}

function updateExemptions(state: AgentState): AgentState {
  if (!hasPeer(state) || !isMeetingOver(state)) return state;
  const ids = listHeldByPeer(state, state.kept.unmanaged ?? []);
  const fencing = configuredFencingRole(state);
  const before = state.peerMark;
  const isSame = fencing === before.fencing && ids.join(" ") === before.ids.join(" ");
  return isSame && before.isDamaged !== true ? state : { ...state, peerMark: { ids, fencing } };
}

function listHeldByPeer(state: AgentState, ids: readonly ResourceId[]): readonly ResourceId[] {
  return ids.length === 0 ? ids : listLeased(state, "peer").filter((id) => ids.includes(id));
}

function store(state: AgentState, now: Instant): AgentStep {
  const { peerMark: wanted, markOnDisk: disk } = state;
  const isRetryDue = disk.retryAt !== null && now >= disk.retryAt;
  const isWritten = wanted === disk.wanted || isSameContent(wanted, disk.wanted);
  // A damaged file is replaced only after the start-up probes have shown what the peer may hold.
  if ((isWritten && !isRetryDue) || (wanted.isDamaged && state.survey !== "done")) {
    return withoutEffects(state);
  }
  // Until the write has ended the disk may hold either version, so only what both share is certain.
  const sure = {
    ids: disk.sure.ids.filter((id) => wanted.ids.includes(id)),
    fencing: disk.sure.fencing === wanted.fencing ? wanted.fencing : "off",
  } as const;
  const markOnDisk = { wanted, sure, openWrites: disk.openWrites + 1, retryAt: null };
  return perform({ ...state, markOnDisk }, { kind: "writePeerMark", mark: wanted });
}

/**
 * Sends the peer the exemptions that are certainly on this disk, and the wish for the short wait.
 */
function report(state: AgentState, now: Instant): AgentStep {
  const { markOnDisk, terms } = state;
  const isDue = hasPeer(state) && isMeetingOver(state);
  if (!isDue || markOnDisk.openWrites > 0) return withoutEffects(state);
  const { sure: stored } = markOnDisk;
  const { version } = state.cib;
  if (terms.sent?.stored === stored && terms.sentFor === version) return withoutEffects(state);
  const sent = { stored, isShort: wantsShortWait(state, now) };
  const next = { ...state, terms: { ...terms, sent, sentFor: version } };
  if (isSameContent(sent, terms.sent)) return withoutEffects(next);
  return send(next, { kind: "terms", terms: sent }, now);
}
