/**
 * Decides whether this node claims a takeover in its heartbeat tokens. A peer that can hear but not
 * send sees the claim, and releases its resources before they start here
 * (docs/develop/ownership.md#a-link-that-works-in-one-direction).
 */

import type { Instant } from "../../../../base/index.ts";
import { isClaiming } from "../../arbitration/index.ts";
import {
  isPeerAgentDown,
  listPrimitives,
  type Transition,
  withoutNumber,
} from "../../model/index.ts";
import { assignPlacements, schedulePlacements } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { schedulerInput } from "./ask-scheduler.ts";
import { type CloneFacts, cloneOf } from "./effective-values.ts";
import {
  awaitsFencing,
  hasArbiter,
  isFencingOffAlone,
  isPeerUnseen,
  witnessInForce,
} from "./fencing-due.ts";
import { isIsolated } from "./isolation.ts";
import { isWellHere } from "./recent-results.ts";
import { countVotes, hasOtherFiles } from "./ring-members.ts";
import { usesWatchdog } from "./watchdog-wait.ts";
import { listWatchedIds } from "./watched-service.ts";

/** True if the tokens should claim a takeover: it is allowed, and something would run here. */
export function decideClaim(state: AgentState, now: Instant): boolean {
  if (!isClaiming(state.arbitration) || hasOtherFiles(state)) return false;
  if (countVotes(state, now).isWaiting || isIsolated(state, now)) return false;
  // This node has declined the peer's addresses. With a witness, a claim would make the peer's
  // guard release them anyway, and no host would have them.
  if ((state.offer?.refusal ?? null) !== null) return false;
  if (state.arbitration.peer === "gone") return state.wouldTakeOver || isServingByPlan(state);
  return !isTakeoverBarred(state, now) && !isPeerGuardHolding(state) && state.wouldTakeOver;
}

/**
 * True if any resource that must run on only one node would run here without the peer. A node in
 * standby mode must not claim a takeover: its peer would release, and neither node would serve.
 */
export function findWhetherTakesOver(state: AgentState, now: Instant): boolean {
  const input = inputWithoutPeer(state, now);
  // Clients are waiting, so the slower full schedule runs only if a clone's instances matter.
  const hasExclusiveClone = listPrimitives(state.cib).some(({ id }) => {
    const clone = cloneOf(state.cib, id);
    return clone !== null && isExclusiveClone(clone);
  });
  const place = hasExclusiveClone ? schedulePlacements : assignPlacements;
  return placesExclusiveHere(state, place(input));
}

/** The node on which each resource would run if the peer were gone. */
export function placeWithoutPeer(state: AgentState, now: Instant): Transition["placements"] {
  return schedulePlacements(inputWithoutPeer(state, now));
}

/** The input that the scheduler would get if the peer were gone. */
export function inputWithoutPeer(state: AgentState, now: Instant) {
  const ring = state.ring && { ...state.ring, hasPeer: false };
  const arbitration = { ...state.arbitration, peer: "gone" as const };
  return schedulerInput({ ...state, ring, arbitration }, now);
}

/**
 * True while a takeover waits for an operator or for etcd. A claim would make the peer release
 * addresses that nobody then starts. The later takeover needs no claim in advance, because fencing
 * or the witness lease protects it.
 */
function isTakeoverBarred(state: AgentState, now: Instant): boolean {
  if (awaitsFencing(state, now)) return isPeerUnseen(state);
  if (isFencingOffAlone(state)) return true;
  const witness = witnessInForce(state);
  // When a cut heals, etcd may answer before any probe does.
  const isCutOff = state.arbitration.reach === "nobody";
  return witness?.keepsRecords === true && (witness.trouble !== null || isCutOff);
}

/**
 * True if fencing or etcd decides, and the peer's host still holds addresses without an agent. A
 * claim would make its guard release them too early. Where ARP cannot be used, only this check
 * prevents the claim, because answers to pings are ignored there.
 */
function isPeerGuardHolding(state: AgentState): boolean {
  if (!hasArbiter(state)) return false;
  // With watchdogs the guard exits together with its agent, and leaves the addresses in the kernel.
  if (usesWatchdog(state) && isPeerAgentDown(state.arbitration)) return true;
  const offerState = state.arbitration.peerVoice === "heard" && state.peerFacts?.stance;
  return offerState === "keeps" || offerState === "offers";
}

function isServingByPlan(state: AgentState): boolean {
  return placesExclusiveHere(state, state.plan?.placements ?? {}) || servesUntilFenced(state);
}

/** The plan places nothing on a node that waits to be fenced, but its addresses stay up. */
function servesUntilFenced(state: AgentState): boolean {
  const { name } = state.identity.local;
  const isDue = state.plan?.decisions.some(({ what, from }) => what === "fence" && from === name);
  return isDue === true && [...listWatchedIds(state)].some((id) => isWellHere(state, id));
}

function placesExclusiveHere(state: AgentState, placements: Transition["placements"]): boolean {
  const { cib, identity } = state;
  return Object.entries(placements).some(([resource, node]) => {
    if (node !== identity.local.name) return false;
    const clone = cloneOf(cib, withoutNumber(resource));
    return clone === null || isExclusiveClone(clone);
  });
}

/** True if an instance of the clone, or its promoted role, must not be on both nodes. */
function isExclusiveClone({ isUnique, isPromotable }: CloneFacts): boolean {
  return isUnique || isPromotable;
}
