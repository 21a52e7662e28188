export {
  ADDRESS_AGENT,
  API_ADDRESS_AGENT,
  CONNECT_BOOLEANS,
  findAgentPath,
  findBuiltInServer,
  findNamedPath,
  identifyServer,
  isAddressName,
  isSupportAgent,
  JOIN_HOLD,
  MAY_DECLINE_META,
  mayBeServerUnit,
  NETWORK_WAIT_PERCENT,
  NOT_OF_A_SERVER,
  PATH_NAMES,
  PATHS,
  type PathName,
  type PathTraits,
  SERVER_UNITS,
  SERVERS,
  serverNamed,
} from "./agent-traits.ts";
export { assert, assertNever, InvariantError } from "./assert.ts";
export type {
  BackendCheck,
  BackendMode,
  ConnectedProcess,
  DirectRoute,
  ListedBackend,
  ListedGroups,
} from "./backend-listing.ts";
export { addDuration, isRealDay, matchesDateSpec, parseTimeS } from "./calendar.ts";
export {
  type CertificateChoice,
  compareCertificates,
  type DatedCertificate,
  expiryWarnedFromMs,
  isValidAt,
  type Validity,
} from "./certificate-order.ts";
export { SHORT_COMMIT_LENGTH, tellCommit } from "./commit-words.ts";
export {
  CLOSES_POOLS_META,
  DRAIN_LIMIT_META,
  DRAIN_NIC,
  DRAIN_RECORD_FILE,
  FORWARDING_MARGIN_MS,
  HANDOVER_DEFAULT_S,
  type PoolState,
} from "./draining.ts";
export {
  addressFamily,
  canonicalAddress,
  isHostAddress,
  isLinkLocal,
  isMulticast,
  isSameAddress,
} from "./ip-address.ts";
export { md5 } from "./md5.ts";
export {
  isMechanism,
  MECHANISMS,
  type Mechanism,
  type MechanismResult,
  NFT_FEATURES,
  type NftFeature,
} from "./mechanisms.ts";
export { refuseNewerFormat } from "./newer-format.ts";
export {
  type CommandError,
  ERRORS_AS_JSON,
  type Obstacle,
  OCF_STATUS,
  parseCommandError,
} from "./outcomes.ts";
export {
  coversPath,
  findInnermost,
  fitsPattern,
  isLiteralWord,
  isWithin,
  listHolding,
  listParents,
  listPathsIn,
} from "./path-patterns.ts";
export { NO_PEAK, notePeak, type RecentPeak, readPeak } from "./recent-peak.ts";
export {
  isSameJson,
  recallWeakly,
  rememberByText,
  rememberFor,
  rememberRecent,
} from "./remember.ts";
export {
  findWay,
  type HostRouting,
  isInPrefix,
  type KernelRoute,
  type RecentClient,
  type RouteTables,
  type RoutingRule,
  type Way,
} from "./route-tables.ts";
export { type ClosedFolder, type RsyncCopy, renderRsync } from "./rsync-line.ts";
export type { RuntimeEntry, RuntimeItem } from "./runtime-state.ts";
export { overridePath, RUNTIME_UNITS } from "./runtime-units.ts";
export {
  hasLogField,
  type LogField,
  type LogFormat,
  type LogLine,
  makeLogScanner,
} from "./scan-log-line.ts";
export {
  HIDDEN,
  hasHiddenPart,
  hasOpenArguments,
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
  nameSelinuxSetting,
  parseSelinuxName,
  relabelCommand,
  SELINUX_MODE,
  type SelinuxSetting,
  selinuxCommand,
} from "./selinux-settings.ts";
export {
  isAction,
  listLocalGroups,
  looksLikeAction,
  type ServedCounters,
  type ServedFolder,
  type ServedGroup,
  type ServedListener,
  type ServedLog,
  type ServedPage,
  type ServedParts,
  type ServedSource,
  type ServedUdpListener,
} from "./served-parts.ts";
export { canProbeFrom, withSources } from "./served-sources.ts";
export {
  type BackupGap,
  COPY_LISTS,
  type ListedReason,
  type MissingData,
  type Remark,
  type SiteDifference,
  type SiteReport,
  type UncomparedReason,
} from "./site-report.ts";
export {
  andThen,
  earlier,
  earliest,
  type Instant,
  inTurn,
  joinSteps,
  type Step,
  unchanged,
} from "./step.ts";
export {
  canonicalJson,
  compareText,
  digestText,
  editDistance,
  escapeXml,
  groupBy,
  isSameContent,
  messageOf,
  nameFirst,
  oneLine,
  parseBoolean,
  parseMs,
  quote,
  shellWord,
  sortedText,
  visibleLine,
  visibleText,
} from "./text.ts";
export { asList, asObject, codeOf, isObject, isShortage, parseJson } from "./unknown-values.ts";
export { v8Settings } from "./v8-settings.ts";
