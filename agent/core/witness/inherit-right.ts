/**
 * Two rights need no lease: the record `sole`, and the peer's goodbye. Both keep the peer from
 * taking over until this node writes something else to the store, so a restarted agent inherits
 * them (docs/develop/witness-and-fencing.md#an-owner-resumes-after-a-gap; the model is
 * test/host/model/witness-resume.pml).
 *
 *   the guard's record lists the right ──new agent──▶ inherited ──an address is found──▶ kept
 *                                                         └──────no address is found───▶ dropped
 */
import { type InheritedRight, isInheritedRight } from "../model/index.ts";
import type { Witness } from "./witness.ts";
import { findUnlimitedRight } from "./witness-rights.ts";

/** Gives a new agent the right by which its predecessor held the addresses that are still here. */
export function inheritRight(state: Witness, right: InheritedRight): Witness {
  const { separation, keepsRecords } = state;
  if (!keepsRecords || separation?.how !== "started") return state;
  const inherited = right === "sole" ? { won: right } : { how: right };
  const kept = { ...separation, ...inherited, isInherited: true };
  return { ...state, isInheritable: true, separation: kept };
}

/**
 * Keeps the inherited right only if the new agent's probes have found an address. Otherwise the
 * peer may have seen this host release everything, or `witness-promise-timeout` may have ended the
 * right.
 */
export function confirmInherited(state: Witness, hasFoundAddress: boolean): Witness {
  const { separation } = state;
  if (separation?.isInherited !== true) return state;
  const how = separation.how === "goodbye" ? "started" : separation.how;
  const dropped = hasFoundAddress ? {} : { how, won: null };
  return { ...state, separation: { ...separation, ...dropped, isInherited: false } };
}

/**
 * True while this node has given up an inheritable right, but the guard has not yet removed it from
 * its record. No query may be sent until it has: if the store freed the peer and this agent then
 * crashed, the next agent would inherit a right that the peer no longer respects.
 */
export function awaitsGuard(state: Witness): boolean {
  return state.isInheritable === true && !isInheritedRight(findUnlimitedRight(state));
}
