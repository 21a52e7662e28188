export { compareFindings, type DeepComparison } from "./compare-findings.ts";
export {
  applyForgetting,
  applyForgettingAway,
  clearFailures,
  type Forgetting,
  forgetOperation,
  forgetResource,
  isProbedAgain,
  uncountMonitor,
} from "./forget.ts";
export {
  degradedStatus,
  isFailure,
  isFoundActive,
  isOutcomeEqual,
  isProbe,
  undegradedStatus,
} from "./judge.ts";
export {
  addLocks,
  keepFormerLocks,
  keepLocks,
  markLeftActive,
  releaseLocks,
  unmarkLeftActive,
} from "./locks.ts";
export { recordResult } from "./record-result.ts";
export { estimateTimes, isTimed, usualTimeMs } from "./usual-time.ts";
