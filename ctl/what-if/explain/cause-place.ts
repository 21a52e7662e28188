import type {
  ClusterStatus,
  NodeName,
  ResourceId,
  SchedulerInput,
  Transition,
} from "../../../agent/core/model/index.ts";

/** The resource and the node that a cause belongs to. */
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
