/** Passes to the guard what binds the peer: the store, or a record on the peer's disk. */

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
import { isFencingBacked, reliedFencing, witnessInForce } from "../queries/fencing-due.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { ToldGrant } from "../state/takeover-part.ts";
import { perform, withoutEffects } from "../updates/effects.ts";

/** Tells the guard when the right changes, and again in each ring: it may have ended one itself. */
export function settleGrant(state: AgentState, now: Instant): AgentStep {
  const { witness, ring, toldGrant: before } = state;
  if (witness === null || ring === null) return withoutEffects(state);
  const { reason, endsAt } = findGranted(state, witness);
  const isFencingFirst = isFencingBacked(state) && reliedFencing(state) === "backed";
  const fencingMs = isFencingFirst ? FENCING_FIRST_MS : 0;
  const shortIn = findShortRing(state);
  const isTold =
    before !== null &&
    isSameRing(before.ring, ring.ring) &&
    before.reason === reason &&
    before.endsAt === endsAt &&
    before.fencingMs === fencingMs &&
    before.shortIn?.seq === shortIn?.seq;
  if (isTold) return withoutEffects(state);
  const leftMs = endsAt === null ? null : Math.max(0, endsAt - now);
  const forMs = reason === "grace" ? witness.times.holdMs : leftMs;
  const toldGrant = { ring: ring.ring, reason, endsAt, fencingMs, shortIn };
  const grant = { reason, forMs, fencingMs, shortIn };
  if (witness.keepsRecords && isInheritedRight(reason)) {
    const told = { ...state, toldGrant, witness: { ...witness, isInheritable: true } };
    return perform(told, { kind: "grantRight", grant });
  }
  const receipt = witness.isInheritable === true && ({ needsReceipt: true } as const);
  return perform({ ...state, toldGrant }, { kind: "grantRight", grant: { ...grant, ...receipt } });
}

/** The guard has adopted addresses, and the right by which the previous agent held them. */
export function noteRightInherited(state: AgentState, right: InheritedRight): AgentStep {
  return withoutEffects({ ...state, witness: state.witness && inheritRight(state.witness, right) });
}

/** The guard's record no longer names a right that the next agent would inherit. */
export function noteRightRecorded(state: AgentState): AgentStep {
  const { witness, toldGrant } = state;
  if (witness === null || isInheritedRight(toldGrant?.reason ?? null)) return withoutEffects(state);
  return withoutEffects({ ...state, witness: { ...witness, isInheritable: false } });
}

function findGranted(state: AgentState, witness: Witness): Pick<ToldGrant, "reason" | "endsAt"> {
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

/** The peer may use the short wait until both nodes have said that they do not. */
function findShortRing(state: AgentState): Grant["shortIn"] {
  const { ring, terms, toldGrant } = state;
  if (ring === null || !hasPeer(state)) return toldGrant?.shortIn ?? null;
  return terms.sent?.isShort === true || terms.received?.isShort === true ? ring.ring : null;
}
