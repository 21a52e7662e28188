/** Carries orders to step aside through their phases, and tells the plan, the peer and clients. */

import { earliest, type Instant } from "../../../../base/index.ts";
import {
  type AgentEffect,
  type Aside,
  type AsideOrder,
  type AsideProgress,
  isAsideSettled,
} from "../../model/index.ts";
import { findAside, hasEnded, isInForce } from "../queries/asides.ts";
import { hasPeer, isDcHere, isMeetingOver } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { AsideAsker } from "../state/aside-part.ts";
import { answer } from "../updates/answer.ts";
import { ASIDES_MAX, orderAside } from "../updates/aside-updates.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { withPlanDue } from "../updates/plan-updates.ts";
import { send } from "../updates/ring-updates.ts";
import { asideEndsAt, judgeAside } from "./judge-aside.ts";
import { watchDrain } from "./watch-drain.ts";

/** A client gets the progress after this time, and repeats its order. */
const ANSWER_MS = 1000;
/** The end of a plan, or of a wait, comes without an event. */
const LOOK_MS = 250;

const WAITING: AsideProgress = { phase: "waiting", reason: "", text: "", connections: 0 };

/** Takes in the order of a client, which is answered once it is settled, or with the progress. */
export function acceptAsideOrder(
  state: AgentState,
  { requestId, order }: { readonly requestId: number; readonly order: AsideOrder },
  now: Instant,
): AgentStep {
  const asker = { from: "here", requestId } as const;
  if (state.identity.config.nodes.every(({ name }) => name !== order.node)) {
    const text = `node "${order.node}": is not in this cluster`;
    return answer(state, asker, { kind: "failed", text }, now);
  }
  const tell = (progress: Partial<AsideProgress>) => (next: AgentState) =>
    answer(next, asker, { kind: "aside", progress: { ...WAITING, ...progress } }, now);
  if (order.forMs === 0) {
    return inTurn(state, [(next) => orderAside(next, order, now), tell({ phase: "over" })]);
  }
  if (findAside(state, order.id) === null && state.asides.length >= ASIDES_MAX) {
    const text = `${ASIDES_MAX} orders to step aside were just given; try again in a minute`;
    return tell({ phase: "refused", reason: "too-many", text })(state);
  }
  const asideAskers = [...state.asideAskers, { requestId, id: order.id, endsAt: now + ANSWER_MS }];
  return orderAside({ ...state, asideAskers }, order, now);
}

/** Takes in the list of the DC. */
export function acceptAsides(state: AgentState, told: readonly Aside[], now: Instant): AgentStep {
  return withoutEffects({ ...state, asides: told.map((one) => shift(one, now)) });
}

/** Draws the conclusions. Usually there is no order, and nothing to do. */
export function settleAsides(state: AgentState, now: Instant): AgentStep {
  if (state.asides.length + state.asideAskers.length === 0) return withoutEffects(state);
  return inTurn(state, [
    // One after the other: each sees what became of those before it.
    ...state.asides.map((aside) => (next: AgentState) => advance(next, aside, now)),
    (next) => watchDrain(next, now),
    (next) => share(next, now),
    (next) => answerAskers(next, now),
  ]);
}

/** The next time at which an order may change without an event; null: there is none. */
export function asideDeadline({ asides, asideAskers }: AgentState, now: Instant): Instant | null {
  const lookAt = now - (now % LOOK_MS) + LOOK_MS;
  return earliest([
    ...asides.map((one) => (isAsideSettled(one) ? asideEndsAt(one) : lookAt)),
    ...asideAskers.map(({ endsAt }) => endsAt),
  ]);
}

function advance(state: AgentState, before: Aside, now: Instant): AgentStep {
  const after = judgeAside(state, before, now);
  if (after === before) return withoutEffects(state);
  const asides = state.asides.flatMap((one) => (one === before ? (after ?? []) : one));
  const noted = { ...state, asides };
  if (after === null || !isDcHere(state)) return withoutEffects(noted);
  const isPlanned = isInForce(after) === isInForce(before);
  return perform(isPlanned ? noted : withPlanDue(noted), ...tellChange(before, after));
}

function tellChange(before: Aside, after: Aside): readonly AgentEffect[] {
  const { node, cause, by } = after.order;
  if (!hasEnded(after)) {
    const isBegun = isInForce(after) && !isInForce(before);
    return isBegun ? [log("info", "stepsAside", { node, cause, by })] : [];
  }
  const { reason, text } = after;
  if (reason !== "") return [log("warning", "asideRefused", { node, cause, reason, text })];
  return isInForce(before) ? [log("info", "asideEnded", { node, cause })] : [];
}

function share(state: AgentState, now: Instant): AgentStep {
  const { asides, asidesTold: told, ring } = state;
  const isKnown = told?.ring === ring && told.asides === asides;
  if (isKnown || !isDcHere(state) || !hasPeer(state) || !isMeetingOver(state)) {
    return withoutEffects(state);
  }
  const message = { kind: "asides", asides: asides.map((one) => shift(one, -now)) } as const;
  return send({ ...state, asidesTold: { ring, asides } }, message, now);
}

function answerAskers(state: AgentState, now: Instant): AgentStep {
  const progressOf = ({ id }: AsideAsker): AsideProgress => {
    const { phase, reason, text, connections } = findAside(state, id) ?? WAITING;
    return { phase, reason, text, connections };
  };
  const due = state.asideAskers.filter(
    (one) => now >= one.endsAt || isAsideSettled(progressOf(one)),
  );
  if (due.length === 0) return withoutEffects(state);
  const asideAskers = state.asideAskers.filter((one) => !due.includes(one));
  const replies = due.map((one): AgentEffect => {
    const reply = { kind: "aside", progress: progressOf(one) } as const;
    return { kind: "reply", requestId: one.requestId, reply };
  });
  return perform({ ...state, asideAskers }, ...replies);
}

function shift(aside: Aside, byMs: number): Aside {
  return { ...aside, sinceAt: aside.sinceAt + byMs, askedAt: aside.askedAt + byMs };
}
