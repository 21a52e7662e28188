export {
  digestCall,
  digestOperation,
  digestOrder,
  digestRestart,
  planOperation,
} from "./read/index.ts";
export {
  assignPlacements,
  describePresent,
  schedulePlacements,
  scheduleTransition,
} from "./schedule-transition.ts";
export { listCloned } from "./words/operation-orders.ts";
