export { acceptAnswer } from "./accept-answer.ts";
export { hasForeignWriter } from "./foreign-records.ts";
export { confirmInherited, inheritRight } from "./inherit-right.ts";
export { exchangePromises, notePromisesWritten, type Promises, storePromises } from "./promises.ts";
export {
  endGrace,
  endOverruling,
  forgetGoodbye,
  initialWitness,
  noteAgentHung,
  noteApart,
  noteLetGo,
  notePeerToken,
  noteProbing,
  noteProbingEnded,
  noteSuspected,
  noteTogether,
  overrule,
} from "./separation.ts";
export { stepWitness, witnessDeadline } from "./step-witness.ts";
export { stopRelying, type Witness, type WitnessFacts } from "./witness.ts";
export {
  findUnlimitedRight,
  hasMissedGoodbye,
  isPeerAbsentFromStore,
  isPeerUnleased,
  isReleaseBinding,
  isUntried,
  keepsUntil,
  mayKeep,
  mayTakeOver,
  peerRightEndsAt,
  promiseEndsAt,
  reliesOnPromise,
} from "./witness-rights.ts";
export { FENCING_FIRST_MS, takeoverMaxMs, witnessTimes } from "./witness-times.ts";
