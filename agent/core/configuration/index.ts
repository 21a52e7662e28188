export {
  isForGood,
  type KeptChange,
  listMissing,
  listOverridden,
  type MissingChange,
  mergeSplit,
} from "./after-split.ts";
export {
  applyChanges,
  type ChangeContext,
  type ChangeResult,
  editCib,
} from "./change/apply-changes.ts";
export { nodeOf, resourcesNamedIn, rulesOf, setsOf } from "./change/named-in-constraint.ts";
export { checkCib, checkSize, renderLevelTarget } from "./check/check-cib.ts";
export { CONSTRAINTS_MAX } from "./check/check-constraints.ts";
export { PRIMITIVES_MAX } from "./check/check-resources.ts";
export { checkCount } from "./check/check-rules.ts";
export {
  findMonitoring,
  listPings,
  listRuleAttributes,
  type Monitoring,
  PING_ATTRIBUTE,
} from "./define-operation.ts";
export {
  attributeNames,
  attributesOf,
  mapValues,
  optionNames,
  optionWords,
  parseOptions,
  renderOptionUsage,
  VALUE_LENGTH_MAX,
  type ValueMapper,
} from "./named-values.ts";
export { type NamedKind, RESOURCES, suggestNames } from "./near-names.ts";
export {
  descendsFrom,
  describeUnstamped,
  firstCib,
  hasSameContent,
  listAncestors,
  nextVersion,
  parseCib,
  stampOf,
} from "./parse-cib.ts";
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
  OPERATION_NAMES,
  parseDuration,
  readBoolean,
  readDurationMs,
  readInteger,
  readScore,
  readText,
  renderDuration,
  renderValueType,
} from "./value-types.ts";
