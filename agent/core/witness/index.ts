export { acceptAnswer, stepWitness, witnessDeadline } from "./step-witness.ts";
export {
  initialWitness,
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
export { takeoverMaxMs, witnessTimes } from "./witness-times.ts";
