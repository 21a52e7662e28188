/**
 * Judges what the nodes found out about the needs of their resources: are they met, and are they
 * the same on both?
 */

export { adviseCopies, findChanged } from "./advise-copies.ts";
export {
  type Comparison,
  compareInspections,
  copyCommand,
  listPlaceholders,
  listUnusedEntries,
} from "./compare-inspections.ts";
export { isAccepted, isPortNeeded, type StartedResource } from "./compare-ports.ts";
export { findMissingWay, type RoutedPair, routesNameOf } from "./compare-routing.ts";
export { compareRuntime, labelOfRuntime, type RuntimeDifference } from "./compare-runtime.ts";
export { explainSelfTest, listLackedFeatures } from "./explain-self-test.ts";
export { followPortUse, NO_PORT_USE, type PortCounts } from "./follow-port-use.ts";
export {
  describeAbsence,
  describeStop,
  findShortages,
  isUnmanagedByOperator,
  listFindings,
  listOtherWarnings,
  listSwitchedOff,
  type StatusFacts,
} from "./list-findings.ts";
export { mergeCauses } from "./merge-causes.ts";
export { type ComparedHosts, compareHosts } from "./merge-site-reports.ts";
export { findLostOwner, RATING_LEVELS, type Rating, ratePair } from "./rate-pair.ts";
