/**
 * Judges what the nodes found out about the needs of their resources: are they met, and are they
 * the same on both?
 */
export { type Comparison, compareInspections, listUnusedEntries } from "./compare-inspections.ts";
export { copyCommand } from "./copy-command.ts";
export { findShortages } from "./find-shortages.ts";
export {
  describeAbsence,
  describeStop,
  isUnmanagedByOperator,
  listFindings,
  listOtherWarnings,
  listSwitchedOff,
  type StatusFacts,
} from "./list-findings.ts";
