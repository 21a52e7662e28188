/**
 * `sole` and a goodbye bind the peer until this node writes otherwise to the store, so a new agent
 * goes on with them (docs/decisions/0075, test/host/model/witness-resume.pml).
 *
 *   the guard's record names the right ──new agent──▶ inherited ──an address is found──▶ kept
 *                                                         └──────────none is──────────▶ dropped
 */
import { type InheritedRight, isInheritedRight } from "../model/index.ts";
import { findUnlimitedRight, type Witness } from "./witness.ts";

/** The guard has adopted addresses together with this right. */
export function inheritRight(state: Witness, right: InheritedRight): Witness {
  const { separation, keepsRecords } = state;
  if (!keepsRecords || separation?.how !== "started") return state;
  const inherited = right === "sole" ? { won: right } : { how: right };
  const kept = { ...separation, ...inherited, isInherited: true };
  return { ...state, isInheritable: true, separation: kept };
}

/**
 * The probes have ended. If no address has stayed in place, the peer may have heard this host
 * release everything, or outwaited `witness-promise-timeout`.
 */
export function confirmInherited(state: Witness, hasFoundAddress: boolean): Witness {
  const { separation } = state;
  if (separation?.isInherited !== true) return state;
  const how = separation.how === "goodbye" ? "started" : separation.how;
  const dropped = hasFoundAddress ? {} : { how, won: null };
  return { ...state, separation: { ...separation, ...dropped, isInherited: false } };
}

/**
 * True while a right has ended here, and the guard has not confirmed that. The store must not free
 * the peer yet: after a crash, the next agent would inherit a right that binds nobody.
 */
export function awaitsGuard(state: Witness): boolean {
  return state.isInheritable === true && !isInheritedRight(findUnlimitedRight(state));
}
