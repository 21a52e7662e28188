/**
 * With a witness, the guard holds an address only while it has a right to: something must keep the
 * peer from taking over, such as a witness lease or a note on the peer's disk
 * (docs/develop/witness-and-fencing.md#the-gate). This file works out that right, and grants it to
 * the guard.
 */

import type { Instant } from "../../../../base/index.ts";
import {
  type Grant,
  type InheritedRight,
  isInheritedRight,
  isSameRing,
} from "../../model/index.ts";
import {
  FENCING_FIRST_MS,
  findUnlimitedRight,
  inheritRight,
  isUntried,
  type Witness,
} from "../../witness/index.ts";
import { fencingRoleOnPeer, isFencingBacked, witnessInForce } from "../queries/fencing-due.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { SentGrant } from "../state/takeover-part.ts";
import { perform, withoutEffects } from "../updates/effects.ts";

/**
 * Informs the guard for how long the witness lets this host hold addresses, whenever that changes.
 * The grant is repeated in each new ring, because the guard may have ended the previous one itself.
 */
export function settleGrant(state: AgentState, now: Instant): AgentStep {
  const { witness, ring, toldGrant: before } = state;
  if (witness === null || ring === null) return withoutEffects(state);
  const { reason, endsAt } = findGranted(state, witness);
  const isFencingFirst = isFencingBacked(state) && fencingRoleOnPeer(state) === "backed";
  const fencingMs = isFencingFirst ? FENCING_FIRST_MS : 0;
  const shortIn = findShortRing(state);
  const isUnchanged =
    before !== null &&
    isSameRing(before.ring, ring.ring) &&
    before.reason === reason &&
    before.endsAt === endsAt &&
    before.fencingMs === fencingMs &&
    before.shortIn?.seq === shortIn?.seq;
  if (isUnchanged) return withoutEffects(state);
  return sendGrant(state, witness, { ring: ring.ring, reason, endsAt, fencingMs, shortIn }, now);
}

/** Notes that the guard has adopted the previous agent's addresses, and its right to hold them. */
export function noteRightInherited(state: AgentState, right: InheritedRight): AgentStep {
  return withoutEffects({ ...state, witness: state.witness && inheritRight(state.witness, right) });
}

/** Notes that the guard's record on disk no longer has a right that a new agent would inherit. */
export function noteRightRecorded(state: AgentState): AgentStep {
  const { witness, toldGrant } = state;
  if (witness === null || isInheritedRight(toldGrant?.reason ?? null)) return withoutEffects(state);
  return withoutEffects({ ...state, witness: { ...witness, isInheritable: false } });
}

function sendGrant(state: AgentState, witness: Witness, sent: SentGrant, now: Instant): AgentStep {
  const { reason, endsAt, fencingMs, shortIn } = sent;
  const leftMs = endsAt === null ? null : Math.max(0, endsAt - now);
  const forMs = reason === "grace" ? witness.times.holdMs : leftMs;
  const grant = { reason, forMs, fencingMs, shortIn };
  const next = { ...state, toldGrant: sent };
  if (witness.keepsRecords && isInheritedRight(reason)) {
    const inheritable = { ...witness, isInheritable: true };
    return perform({ ...next, witness: inheritable }, { kind: "grantRight", grant });
  }
  // The guard must confirm that the inheritable right is gone from its record.
  const receipt = witness.isInheritable === true && ({ needsReceipt: true } as const);
  return perform(next, { kind: "grantRight", grant: { ...grant, ...receipt } });
}

/** Returns what keeps the peer from taking over, and until when. A null `endsAt` has no limit. */
function findGranted(state: AgentState, witness: Witness): Pick<SentGrant, "reason" | "endsAt"> {
  const unlimited = findUnlimitedRight(witness);
  if (unlimited === "promise") return { reason: unlimited, endsAt: null };
  if (witnessInForce(state) === null) {
    const isOff = !hasPeer(state) && isFencingBacked(state);
    return { reason: isOff ? "peerOff" : "fencing", endsAt: null };
  }
  if (unlimited !== null) return { reason: unlimited, endsAt: null };
  if (isUntried(witness)) return { reason: "grace", endsAt: 0 };
  const endsAt = witness.separation?.isPassed === true ? null : witness.heldUntilAt;
  return endsAt === null ? { reason: "none", endsAt: 0 } : { reason: "lease", endsAt };
}

/**
 * The ring in which the peer may use the witness's short wait; null if there is none. The guard
 * must expect the short wait as long as either node reports that it wants it.
 */
function findShortRing(state: AgentState): Grant["shortIn"] {
  const { ring, terms, toldGrant } = state;
  if (ring === null || !hasPeer(state)) return toldGrant?.shortIn ?? null;
  return terms.sent?.isShort === true || terms.received?.isShort === true ? ring.ring : null;
}
