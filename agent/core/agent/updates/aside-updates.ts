/** Changes of `AsidePart` that other parts make. */
import type { Instant } from "../../../../base/index.ts";
import { ASIDE_MAX_MS, type Aside, type AsideOrder, DRAIN_MAX_MS } from "../../model/index.ts";
import { findAside, hasEnded } from "../queries/asides.ts";
import { isDcHere } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { withoutEffects } from "./effects.ts";
import { send } from "./ring-updates.ts";

/** Most orders that are known at a time. */
export const ASIDES_MAX = 32;

/** At the limit, drops the oldest order that has ended. Null: all are still under way. */
export function makeRoom(asides: readonly Aside[]): readonly Aside[] | null {
  if (asides.length < ASIDES_MAX) return asides;
  const oldest = asides.find(hasEnded);
  return oldest === undefined ? null : asides.filter((one) => one !== oldest);
}

/** Gives, renews or ends an order, on either node. `findAside` tells how far it has got. */
export function orderAside(state: AgentState, order: AsideOrder, now: Instant): AgentStep {
  const noted = noteAsideOrder(state, order, now);
  return isDcHere(state) ? withoutEffects(noted) : send(noted, { kind: "asideOrder", order }, now);
}

export function noteAsideOrder(state: AgentState, given: AsideOrder, now: Instant): AgentState {
  const forMs = Math.min(given.forMs, ASIDE_MAX_MS);
  const known = findAside(state, given.id);
  if (known !== null) {
    if (hasEnded(known)) return state;
    const renewed = { ...known, order: { ...known.order, forMs }, askedAt: now };
    return { ...state, asides: state.asides.map((one) => (one === known ? renewed : one)) };
  }
  const others = makeRoom(state.asides);
  if (forMs === 0 || others === null) return state;
  const waitMs = Math.min(given.waitMs, ASIDE_MAX_MS);
  const order = { ...given, forMs, waitMs, drainMs: Math.min(given.drainMs, DRAIN_MAX_MS) };
  const progress = { phase: "waiting", reason: "", text: "", connections: 0 } as const;
  const aside: Aside = { order, ...progress, sinceAt: now, askedAt: now };
  return { ...state, asides: [...others, aside] };
}
