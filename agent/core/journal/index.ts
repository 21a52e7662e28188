export { findAllOutages } from "./all-outages.ts";
export { findInnerSteps, isChange } from "./changes.ts";
export { countClientLosses, listClientLosses } from "./client-losses.ts";
export { wasCutOff } from "./cut-off-hosts.ts";
export {
  CLUSTER,
  causeOf,
  causeWordsOf,
  deedOf,
  detailsOf,
  personOf,
  renderSeconds,
  typedOn,
  wordsOf,
} from "./event-words.ts";
export {
  type Failover,
  findCauses,
  findDrill,
  findFailover,
  isQuickRepair,
  listDrills,
  listFailovers,
  listMissed,
  type PastDrill,
} from "./find-failover.ts";
export {
  findOutages,
  joinSpans,
  type Outage,
  type OutageFacts,
  outageFacts,
  renderLength,
  sureFromMs,
} from "./find-outages.ts";
export { findStarts, type ResourceStart } from "./find-starts.ts";
export { describeCause, isPlanned, toInterruption } from "./interruptions.ts";
export { describeConnections, describeFate, findLostHost } from "./lost-host.ts";
export { orderEvents } from "./order-events.ts";
export {
  advanceRecord,
  finishRecord,
  NO_RECORD,
  type PairRecord,
  summarize,
} from "./pair-record.ts";
export { isHostPause } from "./paused-observers.ts";
export type { Period } from "./periods.ts";
export { describeRestart } from "./planned-restarts.ts";
export {
  type AlertFacts,
  isCommand,
  isFoundStopped,
  isPartialBegin,
  membersOf,
  numberOf,
  readFacts,
  readOperation,
} from "./read-facts.ts";
