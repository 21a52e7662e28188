/** The answer of `lbctl explain` as plain values: docs/reference/json.md lists the members. */
import type {
  ClusterStatus,
  NodeName,
  PlaceCause,
  ResourceId,
  SchedulerInput,
  Transition,
} from "../../../agent/core/model/index.ts";

/** Something that an operator can do to change the outcome. */
export interface Remedy {
  /** "": no command does it, and `effect` says what has to happen. */
  readonly command: string;
  /** The effect of the command; a clause. */
  readonly effect: string;
}

export function remedy(command: string, effect: string): Remedy {
  return { command, effect };
}

/** Causes for and against running, or being promoted, on one node. */
export interface Weighed {
  readonly node: NodeName;
  /** All causes in one sentence. */
  readonly sentence: string;
  readonly speaksFor: readonly PlaceCause[];
  readonly speaksAgainst: readonly PlaceCause[];
  /** Remedies that would allow or force it on this node. */
  readonly remedies: readonly Remedy[];
}

/** One node as a place for a resource. */
export interface ExplainedPlace extends Weighed {
  readonly isHere: boolean;
  /** True for the node on which the resource stays or is about to run. */
  readonly isChosen: boolean;
  readonly isPossible: boolean;
}

/** Reasons why an instance of a promotable clone is promoted on its node, or is not. */
export interface ExplainedPromotion extends Weighed {
  readonly isPromoted: boolean;
  /** The score by which the instances were compared. */
  readonly score: number;
}

/** Reasons why a resource is where it is. Groups and clones have parts: members or instances. */
export interface Explanation {
  readonly resource: ResourceId;
  readonly kind: "primitive" | "group" | "clone" | "orphan";
  readonly activeOn: readonly NodeName[];
  readonly summary: string;
  /** Reasons why it is left alone, kept stopped or blocked. */
  readonly heldBy: readonly string[];
  /** Those of them that are not among the causes in `summary`. */
  readonly alsoHeldBy?: readonly string[];
  /** Events that have to come before an action that is due. */
  readonly waitsFor: readonly string[];
  readonly places: readonly ExplainedPlace[];
  /** Set only for instances of promotable clones that are meant to run. */
  readonly promotion: ExplainedPromotion | null;
  /** Remedies for the resource as a whole, wherever it runs. */
  readonly remedies: readonly Remedy[];
  readonly parts: readonly Explanation[];
}

export interface CausePlace {
  readonly input: SchedulerInput;
  readonly resource: ResourceId;
  readonly node: NodeName;
  /** The scheduler's plan for all resources; absent: nothing is known of the others. */
  readonly transition?: Transition;
  /** Results of the nodes' readiness checks; absent: the nodes were not asked. */
  readonly readiness?: ClusterStatus["readiness"] | undefined;
  /** Leaders that were already visited, so that a circle of colocations ends. */
  readonly followed?: readonly ResourceId[];
}
