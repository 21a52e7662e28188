/** The next phase of an order: see `state/aside-part.ts`. */

import type { Instant } from "../../../../base/index.ts";
import type { Aside, AsideProgress, NodeName } from "../../model/index.ts";
import { scheduleTransition } from "../../scheduler/index.ts";
import { readyActions } from "../../transition/index.ts";
import { historyOf, listActiveIds } from "../queries/active.ts";
import { asideOf, hasEnded } from "../queries/asides.ts";
import { schedulerInput } from "../queries/ask-scheduler.ts";
import { isForEveryNode } from "../queries/clone-instances.ts";
import { listHeldBack, mayDrain } from "../queries/drain.ts";
import { isWell } from "../queries/hanging-copies.ts";
import { hasPeer, isDcHere, isMeetingOver } from "../queries/ring-members.ts";
import { awaitsAddress, holdsAddress } from "../queries/watched-service.ts";
import type { AgentState } from "../state/agent-state.ts";
import { describeStatus } from "../status/describe-status.ts";

/** Until the node is aside its asker waits, so one that is silent for this long has gone. */
const ASKER_GONE_MS = 10_000;
/** An order that has ended is remembered for this long: its node gets that time to be ready. */
const REMEMBERED_MS = 30_000;
/** Time from its start in which an agent meets a peer that runs, also on a busy host. */
const MEETING_MS = 8000;
/** Longest time of a move, apart from the time for connections. */
const MOVE_MAX_MS = 120_000;

type Reason = Pick<AsideProgress, "reason" | "text">;
const NO_REASON: Reason = { reason: "", text: "" };

/** The time at which an order ends unless it is renewed, or is forgotten if it has ended. */
export function asideEndsAt(aside: Aside): Instant {
  const { order, phase, askedAt, sinceAt } = aside;
  if (hasEnded(aside)) return sinceAt + REMEMBERED_MS;
  if (phase === "aside") return Math.max(askedAt, order.forMs === 0 ? 0 : sinceAt) + order.forMs;
  return askedAt + (order.forMs === 0 ? 0 : ASKER_GONE_MS);
}

/** The order as it stands now, the same object while nothing changes; null: it is forgotten. */
export function judgeAside(state: AgentState, aside: Aside, now: Instant): Aside | null {
  if (hasEnded(aside)) return now < asideEndsAt(aside) ? aside : null;
  if (now >= asideEndsAt(aside)) return enter(aside, "over", now);
  const absence = aside.phase === "aside" ? null : findAbsence(state);
  if (absence?.reason === "peer-away" && mayMeetSoon(state, aside, now)) return aside;
  if (absence !== null) return enter(aside, "refused", now, absence);
  if (!isDcHere(state)) return aside;
  return aside.phase === "waiting" ? begin(state, aside, now) : follow(state, aside, now);
}

function findAbsence(state: AgentState): Reason | null {
  const { name } = state.identity.peer;
  if (!hasPeer(state) || !isMeetingOver(state)) {
    return { reason: "peer-away", text: `${name} is away` };
  }
  if (state.meeting.peerHello?.stepsAside === true) return null;
  return { reason: "peer-older", text: `${name} runs an older release; update it first` };
}

/** An agent that is restarted with its server may get the order before it has met its peer. */
function mayMeetSoon(state: AgentState, { phase, sinceAt, order }: Aside, now: Instant): boolean {
  const endsAt = Math.min(state.identity.startedAt + MEETING_MS, sinceAt + order.waitMs);
  return phase === "waiting" && now < endsAt;
}

function begin(state: AgentState, aside: Aside, now: Instant): Aside {
  const { local, peer } = state.identity;
  const isHere = aside.order.node === local.name;
  const { name: other } = isHere ? peer : local;
  const why = findObstacle(state, { isHere, other }, now);
  if (why === null) return leave(state, aside, now);
  const isComingBack = state.asides.some((one) => one.order.node === other && one.phase === "over");
  const mayPass = why.reason === "peer-aside" || isComingBack;
  const waits = mayPass && now < aside.sinceAt + aside.order.waitMs;
  if (!waits) return enter(aside, "refused", now, why);
  return why.text === aside.text ? aside : { ...aside, ...why };
}

function leave(state: AgentState, aside: Aside, now: Instant): Aside {
  const leaving = enter(aside, "leaving", now);
  const { node, drainMs } = aside.order;
  if (drainMs === 0 || !holdsAddress(state, node === state.identity.local.name)) return leaving;
  const { actions } = scheduleTransition(schedulerInput({ ...state, asides: [leaving] }, now));
  if (mayDrain(actions)) return leaving;
  const text = "a drain needs addresses with allow-migrate=true, and nothing else to move or start";
  return enter(aside, "refused", now, { reason: "cannot-drain", text });
}

function findObstacle(
  state: AgentState,
  { isHere, other }: { readonly isHere: boolean; readonly other: NodeName },
  now: Instant,
): Reason | null {
  if (asideOf(state, other) !== null) {
    return { reason: "peer-aside", text: `${other} has stepped aside first` };
  }
  if (!holdsAddress(state, isHere)) return null;
  const notReady = (why: string): Reason => ({
    reason: "peer-not-ready",
    text: `${other} is not ready: ${why}`,
  });
  const found = describeStatus(state, now).readiness.find(({ node }) => node === other);
  if (found?.state === "notReady") {
    const first = found.findings.find(({ severity }) => severity === "blocks");
    return notReady(found.reason || `${first?.resource}: ${first?.text}`);
  }
  // Readiness is about starts. Clients would have to wait for that of a copy.
  const missing = listActiveIds(historyOf(state, isHere)).find(
    (id) => isForEveryNode(state.cib, id) && !isWell(historyOf(state, !isHere), id),
  );
  return missing === undefined ? null : notReady(`${missing} does not run there`);
}

function follow(state: AgentState, aside: Aside, now: Instant): Aside {
  const { node, drainMs } = aside.order;
  const isHere = node === state.identity.local.name;
  const isPlanDone = state.walk === null && !state.isPlanDue;
  if (!holdsAddress(state, isHere)) {
    const isThere = holdsAddress(state, !isHere) && !awaitsAddress(state, !isHere);
    return aside.phase !== "aside" && (isThere || isPlanDone) ? enter(aside, "aside", now) : aside;
  }
  const { walk } = state;
  const isHeld = walk !== null && listHeldBack(state, walk, readyActions(walk)).length > 0;
  if (isHeld && now < aside.sinceAt + drainMs) {
    return aside.phase === "draining" ? aside : { ...aside, phase: "draining" };
  }
  if (isHeld || aside.phase === "draining") {
    return enter({ ...aside, order: { ...aside.order, drainMs: 0 } }, "leaving", now);
  }
  const isLate = now >= aside.sinceAt + drainMs + MOVE_MAX_MS;
  if (aside.phase !== "aside" && !isPlanDone && !isLate) return aside;
  const what = aside.phase === "aside" ? "has come back to" : "stays on";
  const text = `an address ${what} ${node}; "lbctl explain" says why`;
  return enter(aside, "refused", now, { reason: "address-stays", text });
}

function enter(aside: Aside, phase: Aside["phase"], now: Instant, why = NO_REASON): Aside {
  return { ...aside, phase, ...why, sinceAt: now };
}
