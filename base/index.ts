export { assert, assertNever, InvariantError } from "./assert.ts";
export { editDistance } from "./edit-distance.ts";
export { earlier, earliest, type Instant } from "./instant.ts";
export { md5 } from "./md5.ts";
export type { Obstacle } from "./obstacle.ts";
export { OCF_STATUS } from "./ocf-status.ts";
export { nextRandom, type Random, seededRandom } from "./random.ts";
export { NO_PEAK, notePeak, type RecentPeak, readPeak } from "./recent-peak.ts";
export {
  HIDDEN,
  hideSecrets,
  isSecretName,
  isShownValue,
  replaceSecret,
  secretValues,
  shownValue,
  withoutAssignedSecrets,
  withoutSecret,
  withoutSecrets,
} from "./secret-words.ts";
export { andThen, inTurn, type Step, unchanged } from "./step.ts";
export {
  canonicalJson,
  compareText,
  digestText,
  escapeXml,
  messageOf,
  oneLine,
  quote,
  sortedText,
} from "./text.ts";
export { parseBoolean, parseMs } from "./value-words.ts";
export { visibleLine, visibleText } from "./visible-text.ts";
