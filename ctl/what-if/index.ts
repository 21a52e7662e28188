export type { Happening } from "./carry-out-transition.ts";
export { moveTimeTo, type NodeSupposition, putInStandby, supposeNodes } from "./change-input.ts";
export { describeDecisions } from "./describe-decisions.ts";
export {
  type DescribedSimulation,
  type DescribedStep,
  describeSimulation,
} from "./describe-simulation.ts";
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
export { findKeepers, type Keepers } from "./explain/why-kept.ts";
export { type Fault, parseFault } from "./fault.ts";
export { type Picture, type PicturedResource, pictureBefore } from "./picture.ts";
export { type Effect, type PlannedEffects, planEffects, simulateChange } from "./plan-effects.ts";
export {
  explainUnused,
  runSteps,
  type SimulatedStep,
  type Simulation,
  STEPS_MAX,
} from "./run-steps.ts";
export { supposeCommand, tellCommand } from "./suppose-command.ts";
export { verifyInput } from "./verify/verify-input.ts";
