export {
  ADDRESS_AGENT,
  findAgentPath,
  findNamedPath,
  findServer,
  findServerVariant,
  isAddressName,
  PATH_NAMES,
  PATHS,
  type PathName,
  type PathTraits,
  SERVER_UNITS,
  SERVERS,
} from "./agent-traits.ts";
export { assert, assertNever, InvariantError } from "./assert.ts";
export { addDuration, isRealDay, matchesDateSpec, parseTimeS } from "./calendar.ts";
export { type CommandError, ERRORS_AS_JSON, parseCommandError } from "./command-error.ts";
export { editDistance } from "./edit-distance.ts";
export { earlier, earliest, type Instant } from "./instant.ts";
export {
  addressFamily,
  canonicalAddress,
  isHostAddress,
  isLinkLocal,
  isMulticast,
  isSameAddress,
} from "./ip-address.ts";
export { md5 } from "./md5.ts";
export type { Obstacle } from "./obstacle.ts";
export { OCF_STATUS } from "./ocf-status.ts";
export { NO_PEAK, notePeak, type RecentPeak, readPeak } from "./recent-peak.ts";
export {
  HIDDEN,
  hasHiddenPart,
  hideSecrets,
  isSecretName,
  isShownValue,
  replaceSecret,
  secretValues,
  shownCommands,
  shownValue,
  withoutAssignedSecrets,
  withoutSecret,
  withoutSecrets,
} from "./secret-words.ts";
export {
  isAction,
  looksLikeAction,
  type ServedCounters,
  type ServedGroup,
  type ServedListener,
  type ServedLog,
  type ServedPage,
  type ServedParts,
} from "./served-parts.ts";
export { andThen, inTurn, joinSteps, type Step, unchanged } from "./step.ts";
export {
  canonicalJson,
  compareText,
  digestText,
  escapeXml,
  groupBy,
  messageOf,
  oneLine,
  quote,
  shellWord,
  sortedText,
} from "./text.ts";
export { asList, asObject, codeOf, isObject, parseJson } from "./unknown-values.ts";
export { parseBoolean, parseMs } from "./value-words.ts";
export { visibleLine, visibleText } from "./visible-text.ts";
