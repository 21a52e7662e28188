/** The part of the agent's state about the transition that this node plans and walks as the DC. */

import type { Instant } from "../../../../base/index.ts";
import type {
  NodeName,
  OperationRequest,
  PlanCause,
  PlanCauseKind,
  ResourceId,
  Transition,
} from "../../model/index.ts";
import type { Walk } from "../../transition/index.ts";

/** A start that takes so long that the rest of the plan does not wait for it. */
export interface SlowStart {
  readonly transitionId: number;
  readonly actionId: number;
  readonly resource: ResourceId;
  /** On this node; false: on the other one. */
  readonly isHere: boolean;
}

/** An operation, and the node that runs it. */
export interface NodeOperation {
  readonly node: NodeName;
  readonly order: OperationRequest;
  /** It is owed from an earlier ring, so a DC on the other node does not know of it. */
  readonly isLeftover?: boolean;
}

/** Something that makes a plan due. `followUp`: the work of the last plan can go on. */
export interface PlanTrigger extends Omit<PlanCause, "kind"> {
  readonly kind: PlanCauseKind | "followUp";
}

/** A cause, and when the DC learned of it. */
export interface TimedCause extends PlanCause {
  readonly at: Instant;
}

export interface PlanPart {
  readonly walk: Walk | null;
  readonly plan: Transition | null;
  readonly isPlanDue: boolean;
  /** The weightiest trigger since the last plan. `at` is null until the end of its step. */
  readonly planTrigger: (PlanTrigger & { readonly at: Instant | null }) | null;
  /** The cause of the last plan in this ring that had actions, or else of the first one. */
  readonly planCause: TimedCause | null;
  /** Starts that are no longer awaited. */
  readonly slowStarts: readonly SlowStart[];
  /** Post notifications that have yet to be sent: at most one for each copy and operation. */
  readonly owedPosts: readonly NodeOperation[];
  /** Times of the last few unannounced ends of the peer's agent. */
  readonly peerEnds: readonly Instant[];
  /** The number of recent plans, and the end of the pause that follows too many. */
  readonly planRate: {
    readonly at: Instant;
    readonly count: number;
    readonly restsUntilAt: Instant;
  };
}

export function initialPlan(now: Instant): PlanPart {
  const planRate = { at: now, count: 0, restsUntilAt: now };
  return {
    walk: null,
    plan: null,
    isPlanDue: false,
    planTrigger: null,
    planCause: null,
    slowStarts: [],
    owedPosts: [],
    peerEnds: [],
    planRate,
  };
}
