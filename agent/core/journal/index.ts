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
export { findCauses } from "./find-causes.ts";
export {
  type Failover,
  findFailover,
  isCommand,
  isQuickRepair,
  listFailovers,
  listMissed,
} from "./find-failover.ts";
export { findOutages, type OutageFacts } from "./find-outages.ts";
export { findDrill, listDrills, type PastDrill } from "./list-drills.ts";
export { isFoundStopped, numberOf, readOperation } from "./operation-end.ts";
export { orderEvents } from "./order-events.ts";
export { joinSpans, type Outage, renderLength } from "./outage.ts";
export { outageFacts } from "./outage-facts.ts";
export { type AlertFacts, membersOf, readFacts } from "./read-facts.ts";
