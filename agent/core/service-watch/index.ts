/**
 * Answers two questions: what do clients get, and would the other host serve them better?
 * README.md has the overview.
 */
export { countLastMinute, listMinutes } from "./answer-totals.ts";
export { FAULT_GRADES, gradeFaults } from "./client-condition.ts";
export type { Count, PortCount } from "./client-meters.ts";
export {
  type Fault,
  isCountOfClients,
  isWay,
  listAll,
  listBlindSpots,
  listFaults,
  listMaintained,
  listNeverAnswered,
  listObservations,
  mayUseOldAddress,
  pagesOf,
  type View,
} from "./compare-hosts.ts";
export { decideMove, verdictDeadline, type WatchedHost } from "./decide-move.ts";
export { DECISIONS } from "./decision-table.ts";
export { isAnswering, isOutageOver, type OpenOutage } from "./outage-end.ts";
export { boundOutageStart } from "./outage-start.ts";
export {
  type KnownServer,
  type Probe,
  type ProbeContext,
  partOf,
  planProbes,
} from "./plan-probes.ts";
export { beatMs, countMs } from "./probe-schedule.ts";
export { type ProberEvent, STOOD_STILL_MS, stepProber } from "./prober.ts";
export { NO_PROBES, type ProbeOrder, type Prober, type Reply, toAnswer } from "./prober-state.ts";
export { type ErrorVerdict, judgeError, judgeShutOut, type ShutOut } from "./proofs.ts";
export { isSafeToProbe } from "./safe-probes.ts";
export {
  compareFindings,
  type DeepComparison,
  levelOf,
  listReasonsToLeave,
} from "./table-inputs.ts";
export {
  BAN,
  BODY,
  REFUSED,
  SHARE,
  SPOOL,
  TIMEOUT,
  TROUBLE,
  WHOLE_BODY,
  WITNESSES,
  WORKERS,
} from "./thresholds.ts";
export { gradeOf } from "./tracks.ts";
export { areSuccessesCounted, type Requests, type TrafficSample } from "./traffic.ts";
export {
  forgetTold,
  NOT_WATCHED,
  noteAnswers,
  noteLinkDown,
  noteNews,
  reviewEvidence,
  type ServiceWatch,
  watchAfterRing,
} from "./watch-state.ts";
