/**
 * The state of the agent: the parts that the folders beside this file own. The type and the first
 * value of a part are in `PART-part.ts` of its folder, and `ring/leave-ring.ts` asks each owner
 * what a new ring changes. Every folder may read all parts. It writes only its own, and calls
 * functions of the owner to change another.
 */
import type { Instant, Step } from "../../../base/index.ts";
import type {
  AgentEffect,
  Cib,
  CibNotes,
  ClusterConfig,
  ClusterNode,
  NodeName,
  SetAsideCopy,
  UnsharedChange,
} from "../model/index.ts";
import { type ChangesPart, initialChanges } from "./changes/changes-part.ts";
import { type ChecksPart, NOTHING_CHECKED } from "./checks/checks-part.ts";
import { type DrillPart, NO_DRILL } from "./drill/drill-part.ts";
import { type FencingPart, initialFencing } from "./fencing/fencing-part.ts";
import { initialOperations, type OperationsPart } from "./operations/operations-part.ts";
import { initialPlan, type PlanPart } from "./plan/plan-part.ts";
import { initialRing, type RingPart } from "./ring/ring-part.ts";
import { initialTakeover, type TakeoverPart } from "./takeover/takeover-part.ts";

/** The agent's identity, as it was told at its start; never changes. */
export interface Identity {
  readonly config: ClusterConfig;
  readonly local: ClusterNode;
  readonly peer: ClusterNode;
  readonly release: string;
  readonly configHash: string;
  readonly startedAt: Instant;
  /** True when the agent is started again if it dies. */
  readonly isSupervised: boolean;
}

/** The whole state of the agent. All of it is data; see `stepAgent`. */
export interface AgentState
  extends RingPart,
    TakeoverPart,
    PlanPart,
    OperationsPart,
    ChangesPart,
    ChecksPart,
    FencingPart,
    DrillPart {
  readonly identity: Identity;
  /** The number that the next request, write or operation gets. */
  readonly nextId: number;
  readonly droppedEvents: number;
  /** Lead of the wall clock over `now`, to the second. */
  readonly wallAheadMs: number;
}

/** A new state of the agent, with the effects to perform. */
export type AgentStep = Step<AgentState, AgentEffect>;

/** A part of a step, to be run on the state that the former part left. */
export type Part = (state: AgentState) => AgentStep;

/** Facts that main.ts knows when it starts the agent. */
export interface AgentStart {
  readonly config: ClusterConfig;
  readonly localNode: NodeName;
  readonly release: string;
  readonly configHash: string;
  readonly cib: Cib;
  /** Left out: nothing more is known of it. */
  readonly cibNotes?: CibNotes;
  /** Configurations that were set aside and are not resolved yet. */
  readonly setAside: readonly SetAsideCopy[];
  /** Changes that only this disk had; left out: none. */
  readonly unshared?: readonly UnsharedChange[];
  /** Problem of the configuration on disk; null: none. */
  readonly diskProblem: string | null;
  /** True under a supervisor that starts the agent again; absent: there is none. */
  readonly isSupervised?: boolean;
}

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
    wallAheadMs: wallMs - now,
    ...initialRing(now),
    ...initialTakeover(identity, now),
    ...initialPlan(now),
    ...initialOperations(identity),
    ...initialChanges(start, now, wallMs),
    ...NOTHING_CHECKED,
    ...initialFencing(now),
    ...NO_DRILL,
  };
}

function findNode(config: ClusterConfig, matches: (node: ClusterNode) => boolean): ClusterNode {
  const node = config.nodes.find(matches);
  if (node === undefined) throw new RangeError("cluster configuration: two nodes expected");
  return node;
}
