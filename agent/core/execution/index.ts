export {
  type ActionEnd,
  decideJob,
  decideReport,
  HELD_BACK,
  isSuccess,
  type JobEnd,
  type JobFacts,
  type LastRun,
  NO_RUN,
} from "./job.ts";
export {
  mayHold,
  mayStay,
  NO_STARTS,
  noteEnded,
  noteHeld,
  noteHolding,
  noteOrder,
  type Starts,
} from "./ordered-starts.ts";
export { decideUnitStop, stepUnitStop, type UnitStop } from "./unit-stop.ts";
