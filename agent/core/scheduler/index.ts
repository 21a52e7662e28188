export { digestCall, digestOrder, digestRestart } from "./calls/changed-calls.ts";
export {
  digestOperation,
  isOnFailOfStopSet,
  planOperation,
  planOperationOn,
} from "./calls/operation-order.ts";
export { planOnce, schedulePlacements } from "./plan-once.ts";
export {
  assignPlacements,
  describePresent,
  describePresentUntil,
  listCloned,
  scheduleTransition,
} from "./schedule-transition.ts";
export {
  listPrimitivesFor,
  metaAt,
  propertiesAt,
  settingsOfClone,
  type Viewpoint,
  viewFromStatus,
} from "./values/single-values.ts";
