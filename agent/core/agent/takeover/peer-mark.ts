/**
 * Keeps the mark of what the peer may hold without a lease (docs/decisions/0067). It grows and
 * shrinks only while the agents have one configuration, so no later change on this host, and no
 * restart, lets anything start twice.
 *
 *   changed ──written──▶ reported to the peer ──▶ the peer relies on it
 */

import { type Instant, isSameContent } from "../../../../base/index.ts";
import type { PeerMark, ResourceId } from "../../model/index.ts";
import type { PeerTerms } from "../../replication/index.ts";
import { listAddressIds } from "../queries/addresses-elsewhere.ts";
import { listUnmanaged } from "../queries/ask-scheduler.ts";
import { fencingOf } from "../queries/fencing-due.ts";
import { listLeased, listUnreleasedIds } from "../queries/ownership.ts";
import { hasPeer, isMeetingOver } from "../queries/ring-members.ts";
import { wantsShortWait } from "../queries/short-wait.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { dropEvent, inTurn, perform, withoutEffects } from "../updates/effects.ts";
import { send } from "../updates/ring-updates.ts";

const WRITE_AGAIN_MS = 5000;

export function settlePeerMark(state: AgentState, now: Instant): AgentStep {
  if (state.witness === null) return withoutEffects(state);
  return inTurn(renewMark(state), [(next) => store(next, now), (next) => report(next, now)]);
}

function renewMark(state: AgentState): AgentState {
  if (!hasPeer(state) || !isMeetingOver(state)) return state;
  // A peer up to 0.5.0 relies on a change as soon as it has it.
  const isAhead = state.meeting.peerHello?.reportsTerms !== true;
  const coming = isAhead ? state.openCommit?.unmanaged : [];
  const unmanaged = [...(state.kept.unmanaged ?? []), ...(coming ?? [])];
  const ids = listHeldByPeer(state, unmanaged);
  const fencing = fencingOf(state);
  const before = state.peerMark;
  const isSame = fencing === before.fencing && ids.join(" ") === before.ids.join(" ");
  return isSame && before.isDamaged !== true ? state : { ...state, peerMark: { ids, fencing } };
}

function listHeldByPeer(state: AgentState, ids: readonly ResourceId[]): readonly ResourceId[] {
  return ids.length === 0 ? ids : listLeased(state, "peer").filter((id) => ids.includes(id));
}

/** Without a readable mark, as after an upgrade, the peer is taken to have this configuration. */
export function markAtStart(state: AgentState): PeerMark {
  const { peerMark } = state;
  if (peerMark.ids.length > 0 || peerMark.fencing !== "off") return peerMark;
  return { ...peerMark, fencing: fencingOf(state) };
}

/** The peer's guard has said that it holds no address. */
export function markAfterRelease(state: AgentState, mark: PeerMark): PeerMark {
  const addresses = listAddressIds(state.cib);
  return { ...mark, ids: mark.ids.filter((id) => !addresses.includes(id)) };
}

/** The mark at the end of a ring of two, whose last message the peer may or may not have got. */
export function markAtLoss(state: AgentState, now: Instant): PeerMark {
  const { witness, peerMark, kept, openCommit } = state;
  if (witness === null) {
    // Only addresses count, and only those that both nodes had agreed on.
    const held = listUnreleasedIds(state, "peer");
    const ids = listAddressIds(state.cib).filter(
      (id) => kept.ids.includes(id) && held.includes(id),
    );
    return { ...peerMark, ids };
  }
  // A peer that reports its terms relies only on what it was told.
  if (state.terms.received !== null) return peerMark;
  const unmanaged = [...listUnmanaged(state, now), ...(openCommit?.unmanaged ?? [])];
  return { ...peerMark, ids: [...new Set([...peerMark.ids, ...listHeldByPeer(state, unmanaged)])] };
}

function store(state: AgentState, now: Instant): AgentStep {
  const { peerMark: mark, markOnDisk: disk } = state;
  const isRetryDue = disk.retryAt !== null && now >= disk.retryAt;
  const isWritten = mark === disk.wanted || isSameContent(mark, disk.wanted);
  // A damaged file stays as it is until the survey has found what it may have named.
  if ((isWritten && !isRetryDue) || (mark.isDamaged && state.survey !== "done")) {
    return withoutEffects(state);
  }
  // Until the write has ended, the disk may have either mark.
  const sure = {
    ids: disk.sure.ids.filter((id) => mark.ids.includes(id)),
    fencing: disk.sure.fencing === mark.fencing ? mark.fencing : "off",
  } as const;
  const markOnDisk = { wanted: mark, sure, openWrites: disk.openWrites + 1, retryAt: null };
  return perform({ ...state, markOnDisk }, { kind: "writePeerMark", mark });
}

/** A write has ended. They end in order, so the last one decides. */
export function acceptMarkWritten(state: AgentState, problem: string | null, now: Instant) {
  const { markOnDisk: disk } = state;
  if (disk.openWrites === 0) return dropEvent(state);
  const ended = { ...disk, openWrites: disk.openWrites - 1 };
  if (ended.openWrites > 0) return withoutEffects({ ...state, markOnDisk: ended });
  const outcome = problem === null ? { sure: disk.wanted } : { retryAt: now + WRITE_AGAIN_MS };
  return withoutEffects({ ...state, markOnDisk: { ...ended, ...outcome } });
}

function report(state: AgentState, now: Instant): AgentStep {
  const { meeting, markOnDisk, terms } = state;
  const isDue = meeting.peerHello?.reportsTerms === true && hasPeer(state) && isMeetingOver(state);
  if (!isDue || markOnDisk.openWrites > 0) return withoutEffects(state);
  const { sure: stored } = markOnDisk;
  const { version } = state.cib;
  if (terms.sent?.stored === stored && terms.sentFor === version) return withoutEffects(state);
  const sent = { stored, isShort: wantsShortWait(state, now) };
  const next = { ...state, terms: { ...terms, sent, sentFor: version } };
  if (isSameContent(sent, terms.sent)) return withoutEffects(next);
  return send(next, { kind: "terms", terms: sent }, now);
}

/** The peer says what binds it. */
export function acceptPeerTerms(state: AgentState, received: PeerTerms, now: Instant): AgentState {
  return { ...state, terms: { ...state.terms, received, receivedAt: now } };
}
