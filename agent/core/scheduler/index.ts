export { digestCall, digestOrder, digestRestart } from "./calls/call-digests.ts";
export { digestOperation, planOperation } from "./calls/operation-order.ts";
export {
  assignPlacements,
  describePresent,
  listCloned,
  schedulePlacements,
  scheduleTransition,
} from "./schedule-transition.ts";
