/**
 * The state of the agent, made of parts. Every folder may read all of them. The part in
 * `NAME-part.ts` is written only by the folder `NAME` and by `updates/NAME-updates.ts`.
 */

import type { Instant, Step } from "../../../../base/index.ts";
import type { AgentEffect, ClusterConfig, ClusterNode } from "../../model/index.ts";
import { type AsidePart, NOBODY_ASIDE } from "./aside-part.ts";
import { type ChangesPart, initialChanges } from "./changes-part.ts";
import { type ChecksPart, NOTHING_CHECKED } from "./checks-part.ts";
import { type DrainsPart, NO_DRAINS } from "./drains-part.ts";
import { type DrillPart, NO_DRILL } from "./drill-part.ts";
import { type FencingPart, initialFencing } from "./fencing-part.ts";
import type { AgentStart, Identity } from "./identity.ts";
import { initialOperations, type OperationsPart } from "./operations-part.ts";
import { initialPlan, type PlanPart } from "./plan-part.ts";
import { initialRing, type RingPart } from "./ring-part.ts";
import { initialTakeover, type TakeoverPart } from "./takeover-part.ts";

/** The whole state of the agent. All of it is data; see `stepAgent`. */
export interface AgentState
  extends RingPart,
    TakeoverPart,
    PlanPart,
    OperationsPart,
    ChangesPart,
    ChecksPart,
    FencingPart,
    AsidePart,
    DrainsPart,
    DrillPart {
  readonly identity: Identity;
  /** The number that the next request, write or operation gets. */
  readonly nextId: number;
  readonly droppedEvents: number;
  /** Time at which the passes follow a burst of events; null: they have followed the last one. */
  readonly burstEndsAt: Instant | null;
  /** Lead of the wall clock over `now`, to the second. */
  readonly wallAheadMs: number;
}

export type AgentStep = Step<AgentState, AgentEffect>;

/** A part of a step, to be run on the state that the former part left. */
export type Part = (state: AgentState) => AgentStep;

/** An agent that has just started: it knows its configuration and nothing of the world. */
export function initialAgent(start: AgentStart, now: Instant, wallMs: number): AgentState {
  const { config, localNode, release, configHash } = start;
  const local = findNode(config, (node) => node.name === localNode);
  const peer = findNode(config, (node) => node.name !== localNode);
  const { isSupervised = false } = start;
  const identity = { config, local, peer, release, configHash, startedAt: now, isSupervised };
  return {
    identity,
    nextId: 1,
    droppedEvents: 0,
    burstEndsAt: null,
    wallAheadMs: wallMs - now,
    ...initialRing(now),
    ...initialTakeover(identity, now, start),
    ...initialPlan(now),
    ...initialOperations(identity, start),
    ...initialChanges(start, now, wallMs),
    ...NOTHING_CHECKED,
    ...initialFencing(now),
    ...NOBODY_ASIDE,
    ...NO_DRAINS,
    ...NO_DRILL,
  };
}

function findNode(config: ClusterConfig, matches: (node: ClusterNode) => boolean): ClusterNode {
  const node = config.nodes.find(matches);
  if (node === undefined) throw new RangeError("cluster configuration: two nodes expected");
  return node;
}
