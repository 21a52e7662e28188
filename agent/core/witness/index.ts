export { acceptAnswer, stepWitness, witnessDeadline } from "./step-witness.ts";
export {
  hasMissedGoodbye,
  initialWitness,
  isPeerGone,
  keepsUntil,
  mayKeep,
  mayTakeOver,
  noteApart,
  noteFound,
  noteLetGo,
  notePeerWord,
  noteSuspected,
  noteTogether,
  overrule,
  peerPassesAt,
  type Witness,
  type WitnessFacts,
} from "./witness.ts";
export { FENCING_FIRST_MS, takeoverMaxMs, witnessTimes } from "./witness-times.ts";
