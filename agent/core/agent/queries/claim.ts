/**
 * A node that does not hear its peer claims the takeover in its tokens. If the peer hears them, it
 * releases its resources first (docs/decisions/0021).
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
  usesWatchdog,
  witnessInForce,
} from "./fencing-due.ts";
import { isIsolated } from "./isolation.ts";
import { isWellHere } from "./recent-results.ts";
import { countVotes, hasOtherFiles } from "./ring-members.ts";
import { listWatchedIds } from "./watched-service.ts";

function asIfAlone(state: AgentState): AgentState {
  return { ...state, ring: state.ring && { ...state.ring, hasPeer: false } };
}

export function decideClaim(state: AgentState, now: Instant): boolean {
  if (!isClaiming(state.arbitration) || hasOtherFiles(state)) return false;
  if (countVotes(state, now).isWaiting || isIsolated(state, now)) return false;
  // Beside a claim, a guard with a witness could not keep what this node has just left to it.
  if ((state.offer?.refusal ?? null) !== null) return false;
  const isGone = state.arbitration.peer === "gone";
  if (!isGone && (isTakeoverBarred(state, now) || isPeerKeeping(state))) return false;
  if (state.wouldTakeOver || !isGone) return state.wouldTakeOver;
  return hasPlaceHere(state, state.plan?.placements ?? {}) || servesUntilFenced(state);
}

/**
 * True while a takeover waits for an operator or for etcd, so the peer would give way to nobody.
 * Fencing or the lease protects a later takeover, which therefore needs no claim in advance.
 */
function isTakeoverBarred(state: AgentState, now: Instant): boolean {
  if (awaitsFencing(state, now)) return isPeerUnseen(state);
  if (isFencingOffAlone(state)) return true;
  const witness = witnessInForce(state);
  return witness?.keepsRecords === true && witness.trouble !== null;
}

/**
 * True while the peer keeps its addresses without an agent. Its guard, or the next one, would give
 * them up for a claim. Off a segment no answer withholds one: pings do not count there.
 */
function isPeerKeeping(state: AgentState): boolean {
  if (!hasArbiter(state)) return false;
  const { peerVoice } = state.arbitration;
  // With watchdogs the guard ends together with its agent, and leaves the addresses in the kernel.
  if (usesWatchdog(state) && isPeerAgentDown(state.arbitration)) return true;
  const stance = peerVoice === "heard" && state.peerFacts?.stance;
  return stance === "keeps" || stance === "offers";
}

/** A node that waits to be fenced has no place for its addresses, and yet it does not stop them. */
function servesUntilFenced(state: AgentState): boolean {
  const { name } = state.identity.local;
  const isDue = state.plan?.decisions.some(({ what, from }) => what === "fence" && from === name);
  return isDue === true && [...listWatchedIds(state)].some((id) => isWellHere(state, id));
}

/**
 * True when anything that runs once would run here without the peer. A node in standby must not
 * claim: its peer would let go, and neither node would serve.
 */
export function findWhetherTakesOver(state: AgentState, now: Instant): boolean {
  const input = inputWithoutPeer(state, now);
  // Clients are waiting, so the whole plan is made only if the place of a clone's instance matters.
  const hasCountingClone = listPrimitives(state.cib).some(({ id }) => {
    const clone = cloneOf(state.cib, id);
    return clone !== null && runsOnce(clone);
  });
  return hasPlaceHere(state, (hasCountingClone ? schedulePlacements : assignPlacements)(input));
}

/** Where each resource would run if the peer were gone. */
export function placeWithoutPeer(state: AgentState, now: Instant): Transition["placements"] {
  return schedulePlacements(inputWithoutPeer(state, now));
}

/** The input of the scheduler as if the peer were gone. */
export function inputWithoutPeer(state: AgentState, now: Instant) {
  const arbitration = { ...state.arbitration, peer: "gone" as const };
  return schedulerInput({ ...asIfAlone(state), arbitration }, now);
}

function hasPlaceHere(state: AgentState, placements: Transition["placements"]): boolean {
  const { cib, identity } = state;
  return Object.entries(placements).some(([resource, node]) => {
    if (node !== identity.local.name) return false;
    const clone = cloneOf(cib, withoutNumber(resource));
    return clone === null || runsOnce(clone);
  });
}

/** True when an instance, or its role, must not be on both nodes. */
function runsOnce({ isUnique, isPromotable }: CloneFacts): boolean {
  return isUnique || isPromotable;
}
