/**
 * Two owners off a segment, where no notice passes. Agents that meet settle that at once, unless a
 * probe or a stop of the address hangs or fails. Then their guards settle it by their tokens.
 */
import type { Instant } from "../../../base/index.ts";
import { type AddressPlace, isSameRing } from "../model/index.ts";
import { type Guard, isUnseen, listLeased, withCustody } from "./guard.ts";

/** Time that the agents get. */
const AGENTS_MS = 1000;
/** Time for a host to hear that the other one has given way. */
const TURN_MS = 300;

/** The addresses off a segment that are held here, until the agents of this ring have agreed. */
export function listUnsettled(state: Guard): readonly AddressPlace[] {
  const { custody, owning, ring, isPeerHeard } = state;
  if (!isPeerHeard || ring === null || custody.phase.name !== "attended") return [];
  // A later doubt is no split brain: a refresh may have erased the history of a handover.
  if (owning.lastAgreedIn !== null && isSameRing(owning.lastAgreedIn, ring)) return [];
  const others = new Set([...custody.restorable, ...custody.cloned, ...owning.handed]);
  return listLeased(state)
    .filter((one) => !isUnseen(state, one) && !others.has(one.place.address))
    .map(({ place }) => place);
}

/** Those of them that the peer's tokens name too. */
export function listDisputed(state: Guard): readonly AddressPlace[] {
  const { holds } = state.custody.peer;
  return holds.length === 0 ? [] : listUnsettled(state).filter(({ ip }) => holds.includes(ip));
}

/** Tokens do not say who took over, so the host that would win the tie-break waits longer. */
export function timeDispute(state: Guard, now: Instant): Guard {
  const { custody, owning, settings } = state;
  const isDisputed = listDisputed(state).length > 0;
  if (isDisputed === (custody.disputedUntil !== null)) return state;
  const turns = (owning.tookOver === true ? 2 : 0) + (settings.localId < settings.peerId ? 1 : 0);
  const disputedUntil = isDisputed ? now + AGENTS_MS + turns * TURN_MS : null;
  return withCustody(state, { disputedUntil });
}
