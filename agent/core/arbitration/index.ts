export {
  type Arbitration,
  arbitrationDeadline,
  decidePresence,
  initialArbitration,
  isAboutToDecide,
  isClaiming,
  isForbidden,
  isPeerSilent,
  isSilentEarly,
  isUndecided,
  type Loss,
  noteElsewhere,
  noteFenced,
  noteHeard,
  noteLoss,
  notePeerJoined,
  noteProbed,
  noteSuspicion,
  noteTargets,
  noteVoice,
  stepArbitration,
  type Veto,
} from "./arbitration.ts";
export { type CoverageFacts, describeCoverage } from "./describe-coverage.ts";
export { explainHold, type TakeoverHold } from "./explain-hold.ts";
export { headStartMs } from "./head-start.ts";
