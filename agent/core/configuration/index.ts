export {
  isForGood,
  type KeptChange,
  listOverridden,
  type MissingChange,
  mergeSplit,
} from "./after-split/merge-changes.ts";
export { listMissing } from "./after-split/missing-changes.ts";
export {
  applyChanges,
  type ChangeContext,
  type ChangeResult,
  editCib,
} from "./change/apply-changes.ts";
export { nodeOf, resourcesNamedIn, rulesOf, setsOf } from "./change/named-in-constraint.ts";
export { checkCib, checkSize } from "./check/check-cib.ts";
export { CONSTRAINTS_MAX } from "./check/check-constraints.ts";
export { renderLevelTarget } from "./check/check-fencing.ts";
export { PRIMITIVES_MAX } from "./check/check-resources.ts";
export { checkCount } from "./check/check-scores.ts";
export { descendsFrom, hasSameContent, listAncestors, nextVersion, stampOf } from "./cib-stamp.ts";
export { PROPERTIES, WITHOUT_EFFECT } from "./cluster-properties.ts";
export { firstCib } from "./first-cib.ts";
export { listPings, listRuleAttributes, PING_ATTRIBUTE } from "./list-pings.ts";
export { mapValues, type ValueMapper } from "./map-values.ts";
export { findMonitoring, type Monitoring } from "./monitoring.ts";
export {
  attributeNames,
  attributesOf,
  optionNames,
  optionWords,
  parseOptions,
  renderOptionUsage,
} from "./named-members.ts";
export { type NamedKind, RESOURCES, suggestNames } from "./near-names.ts";
export { OPERATION_NAMES } from "./operation-names.ts";
export { parseCib } from "./parse-cib.ts";
export {
  findGroupOf,
  findResource,
  findWhole,
  listResources,
  unknownResource,
} from "./resource-tree.ts";
export {
  ALERT_META,
  isCloneAttribute,
  META_ATTRIBUTES,
  OPERATION_DEFAULTS,
} from "./value-tables.ts";
export {
  DURATION_MAX_MS,
  normalValue,
  parseDuration,
  readBoolean,
  readDurationMs,
  readInteger,
  readScore,
  readText,
  renderDuration,
  renderValueType,
  type ValueDefinition,
} from "./value-types.ts";
