/** Answers one question: would clients be served better by the other host? docs/decisions/0033. */
export { type Fault, isWay, listBlindSpots, listFaults } from "./compare-hosts.ts";
export { decideMove, verdictDeadline, type WatchedHost } from "./decide-move.ts";
export { gradeOf } from "./tracks.ts";
export {
  NOT_WATCHED,
  noteAnswers,
  noteLinkDown,
  noteNews,
  reviewEvidence,
  type ServiceWatch,
  watchAfterRing,
} from "./watch-state.ts";
