export type { Happening } from "./carry-out-transition.ts";
export {
  type Fault,
  moveTimeTo,
  type NodeSupposition,
  parseFault,
  putInStandby,
  supposeNodes,
} from "./change-input.ts";
export {
  type DescribedSimulation,
  type DescribedStep,
  describeDecisions,
  describeSimulation,
} from "./describe-simulation.ts";
export { findKeepers, type Keepers } from "./explain/explain-cause.ts";
export { type ExplainedCluster, explainCluster } from "./explain/explain-cluster.ts";
export {
  explainFacts,
  type FoundExplanation,
} from "./explain/explain-resource.ts";
export type {
  ExplainedPlace,
  ExplainedPromotion,
  Explanation,
  Remedy,
} from "./explain/explanation.ts";
export {
  type Effect,
  type PlannedEffects,
  planEffects,
  simulateChange,
  supposeCommand,
  tellCommand,
} from "./plan-effects.ts";
export {
  explainUnused,
  type Picture,
  type PicturedResource,
  pictureBefore,
  runSteps,
  type SimulatedStep,
  type Simulation,
  STEPS_MAX,
} from "./run-steps.ts";
export { verifyInput } from "./verify/verify-input.ts";
