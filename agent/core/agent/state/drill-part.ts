/**
 * The part of the agent's state about a drill. On the passive node, which measures:
 *
 *   none ──begin──▶ open ──end, or lbctl is gone──▶ returning ──the other node can──▶ away
 *   none ◀──nothing has moved, or it must not go back── returning      none ◀──it runs there── away
 *
 * `away`: this node is in standby, so that the other one gets back what it had. On the node that
 * is `struck` a drill lasts until what was done there is undone. Both end in time by themselves.
 */

import type { Instant } from "../../../../base/index.ts";
import type { DrillScenario, NameValues, ResourceId } from "../../model/index.ts";

interface AnyDrill {
  readonly id: string;
  readonly scenario: DrillScenario;
  readonly endsAt: Instant;
  /** Resources that ran on the node that has to give them away. */
  readonly had: readonly ResourceId[];
}

/** A drill that this node measures. */
export interface WatchedDrill extends AnyDrill {
  readonly phase: "open" | "returning" | "away";
  /** The reason why the moved resources stay here; "": they go back. */
  readonly staysFor: string;
  /** Everything that `lbctl` has measured. */
  readonly result: NameValues;
}

/** A drill in which something is done to this node. */
export interface StruckDrill extends AnyDrill {
  readonly phase: "struck";
}

export interface DrillPart {
  readonly drill: WatchedDrill | StruckDrill | null;
}

export const NO_DRILL: DrillPart = { drill: null };
