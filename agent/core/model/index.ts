export { isAddressAgent, isBuiltInAddressAgent, listAddresses } from "./address-agent.ts";
export type { AlertCall, AlertMessage, AlertTest, News, NewsLetter } from "./alert-call.ts";
export {
  ASIDE_MAX_MS,
  ASIDE_ORDER,
  ASIDE_PROGRESS,
  type Aside,
  type AsideOrder,
  type AsideProgress,
  DRAIN_MAX_MS,
  DRAIN_META,
  isAsideSettled,
  tellAside,
} from "./aside.ts";
export {
  ALERT_AGENTS,
  ALERT_SUBJECTS,
  type Alert,
  type AlertRecipient,
  type AlertSubject,
} from "./configuration/alert.ts";
export {
  AGENT_RESTARTS,
  type Assignments,
  CHANGE,
  type Change,
  type ChangeOf,
  type CloneInput,
  COMMAND,
  type Command,
  type DefaultsOwner,
  type LocationRuleInput,
  type OperationInput,
  type ResourceSetInput,
} from "./configuration/change.ts";
export {
  hasShape,
  listShapeProblems,
  SHAPE_PROBLEMS_MAX,
} from "./configuration/check-shape.ts";
export {
  CIB,
  type Cib,
  type CibNode,
  type CibStamp,
  CLONE_INSTANCES_MAX,
  compareCibVersion,
  emptyCib,
  type FencingLevel,
  type LastChange,
  LINEAGE_MAX,
  listPrimitives,
  renderCibVersion,
  type Tag,
} from "./configuration/cib.ts";
export {
  CIB_NOTES,
  type CibNotes,
  NO_NOTES,
  type Unconfirmed,
} from "./configuration/cib-notes.ts";
export {
  type ClusterConfig,
  type ClusterNode,
  INSTANT_MS,
  isInstant,
  isQuick,
  PROFILE_TOKEN_MS,
  profileOf,
  type QuorumConfig,
  TOKEN_TIMEOUT_MIN_MS,
  TOKENS_PER_TIMEOUT,
  type Transport,
} from "./configuration/cluster-config.ts";
export {
  CONSTRAINT,
  CONSTRAINT_OPTIONS,
  CONSTRAINT_ROLES,
  type ColocationConstraint,
  type ColocationSets,
  type Constraint,
  type ConstraintRole,
  type LocationConstraint,
  type LocationRule,
  type LocationRules,
  ORDER_ACTIONS,
  ORDER_STRENGTHS,
  type OrderAction,
  type OrderConstraint,
  type OrderSets,
  RESOURCE_SET,
  type ResourceDiscovery,
  type ResourceSet,
  SET_ORDERINGS,
} from "./configuration/constraint.ts";
export { KEPT_BY } from "./configuration/kept-by.ts";
export { isForResourceAgents, MONITOR_CHANGES, mayClone } from "./configuration/monitor-changes.ts";
export {
  joinNewer,
  NEWER_PROPERTIES,
  type NewerMembers,
  splitNewer,
  splitProperties,
} from "./configuration/newer-members.ts";
export {
  isOwnConstraint,
  ownConstraintId,
  tellOwnConstraint,
} from "./configuration/own-constraints.ts";
export {
  type Clone,
  type Group,
  type OperationDefinition,
  type Primitive,
  primitivesOf,
  RESOURCE,
  RESOURCE_AGENT_NAME,
  type Resource,
  type ResourceAgentName,
  type ResourceTemplate,
  renderResourceAgentName,
  TEMPLATE,
  withContents,
} from "./configuration/resource.ts";
export {
  COMPARISONS,
  type Comparison,
  type Condition,
  DATE_OPERATIONS,
  type DateSpec,
  isExpired,
  RULE_DEPTH_MAX,
  type Rule,
  VALUE_SOURCES,
  VALUE_TYPES,
  type ValueSet,
} from "./configuration/rule.ts";
export {
  COUNT,
  choice,
  FLAG,
  type Form,
  INTEGER,
  list,
  type Members,
  type NameValues,
  nullable,
  type ObjectOf,
  object,
  type Shape,
  TEXT,
  VALUES,
  type ValueOf,
} from "./configuration/shape.ts";
export type {
  Asked,
  ChangeApart,
  LostChange,
  SetAsideCopy,
  UnsharedChange,
} from "./configuration/unshared-change.ts";
export { describeOutcome } from "./describe-outcome.ts";
export {
  DRILL_LEASE_MS,
  DRILL_SCENARIOS,
  type DrillOrder,
  type DrillProgress,
  type DrillScenario,
  parseDrillOrder,
} from "./drill.ts";
export type {
  AgentEffect,
  AgentEvent,
  Deadline,
  OperationReport,
  ProbeAnswer,
  ProbeTarget,
} from "./event.ts";
export type {
  FenceOrder,
  FenceOutcome,
  FencingMethod,
  FencingRecord,
  FencingRequest,
} from "./fence-order.ts";
export type {
  HeartbeatCommand,
  HeartbeatCounters,
  HeartbeatMeasures,
  HeartbeatReport,
  LeaseRequest,
  OwnersView,
  PacketCounters,
  Pause,
  PeerVoice,
  ProtocolVersions,
  RefusedPackets,
  TokenFacts,
} from "./heartbeat/heartbeat-protocol.ts";
export {
  type HeardNotice,
  type HoldNotice,
  staysBefore,
  TWO_OWNERS_MAX_MS,
} from "./heartbeat/hold-notice.ts";
export {
  type AddressPlace,
  FOREVER_SEC,
  type KernelAnswer,
  type KernelTask,
} from "./heartbeat/kernel-task.ts";
export { HELD_FOR_AGENT_MAX_MS, leaseEndMaxMs, leaseLifetimeSec } from "./heartbeat/lease-time.ts";
export {
  type MessagePacket,
  TOKEN_ECHOES_MAX,
  type Token,
  type TokenEcho,
} from "./heartbeat/packet.ts";
export { isSameRing, type RingId, type RingReason, renderRing } from "./heartbeat/ring.ts";
export { QUESTION_GAP_MIN_MS, questionsOfStart } from "./heartbeat/start-questions.ts";
export type { WatchdogConfig, WatchdogFacts, WatchdogFeeding } from "./heartbeat/watchdog.ts";
export type {
  WitnessAnswer,
  WitnessConfig,
  WitnessQuestion,
  WitnessRecord,
  WitnessRecords,
  WitnessRight,
  WitnessSpace,
} from "./heartbeat/witness-record.ts";
export {
  emptyHistory,
  type Failcount,
  type NodeHistory,
  type OperationOutcome,
  type OperationRecord,
  type ResourceHistory,
} from "./history.ts";
export {
  INFINITY_SCORE,
  type NodeName,
  type Problem,
  type ResourceId,
  renderProblem,
  renderScore,
  withoutNumber,
} from "./names.ts";
export { RELEASE } from "./release.ts";
export type {
  Absence,
  ApiReply,
  ApiRequest,
  ClonedResource,
  Forecast,
  MonitorTrial,
} from "./request.ts";
export {
  ADDRESS_ONLY,
  type ClientCounts,
  type ClientReport,
  type Departure,
  type Impact,
  OUTCOME_GRADES,
  type ProbeState,
  parseServiceCause,
  type ServiceAnswer,
  type ServiceCause,
  type ServiceNews,
  type ServiceOutcome,
  SUBJECT_KINDS,
  serviceCauseFields,
  subjectKey,
  type WatchedService,
  type WatchFocus,
  type WatchTarget,
} from "./service-evidence.ts";
export {
  type ClusterEvent,
  type EventCode,
  eventId,
  eventNumber,
  eventsFileName,
  isEventCode,
  type LogEventName,
  parseEventsFile,
} from "./status/cluster-event.ts";
export {
  explainDriftEntry,
  fitsDriftEntry,
  splitDriftEntries,
} from "./status/drift-entries.ts";
export {
  commandOf,
  FINDING_CODES,
  type Finding,
  type FindingCode,
  type FindingDetails,
  type FindingStake,
  type FixStep,
  findingOf,
  findingOfObstacle,
  inSentences,
  isAboutClients,
  makeFinding,
  mergeFindings,
  renderFinding,
  sortFindings,
} from "./status/finding.ts";
export type {
  ComparedFact,
  DeepFinding,
  DeepQuestion,
  Difference,
  DiskFacts,
  DiskUse,
  HostFacts,
  HostInspection,
  Inspection,
  NicFacts,
  ResourceInspection,
  ResourceNote,
  ShownFile,
} from "./status/inspection.ts";
export { isReleasedWord, splitWarning } from "./status/released-words.ts";
export { renderBytes } from "./status/render-bytes.ts";
export {
  DOCTOR_FILE,
  parseReportPart,
  REPORT_PART_BYTES,
  type ReportPart,
  reportPartName,
} from "./status/report-part.ts";
export {
  describeServiceCause,
  describeSubject,
  isPortClosed,
  lookAtServiceCause,
} from "./status/service-words.ts";
export type {
  ClientStatus,
  ClusterStatus,
  DifferenceStatus,
  DriftStatus,
  FailcountStatus,
  FailureStatus,
  Interruption,
  LinkStatus,
  NodeStatus,
  OperationStatus,
  ReadinessStatus,
  ResourcePlace,
  ResourceStatus,
  WatchdogsStatus,
  WatchedPath,
  WitnessStatus,
} from "./status/status.ts";
export { type Coverage, HOST_CRASH, SEVERAL_FAILURES, WITHOUT_END_MS } from "./status/status.ts";
export {
  type Action,
  type ActionTask,
  type ActiveRole,
  type Decision,
  endsRecurring,
  type ImpliedAction,
  isReload,
  type LeftToOthers,
  type NodeStanding,
  type NodeState,
  type OnFail,
  type OperationRequest,
  type PlaceCause,
  type PlaceExplanation,
  type PromotionExplanation,
  type PromotionScore,
  type ResourceExplanation,
  type ResourceFlag,
  type ResourceState,
  type RoleNodes,
  type SchedulerInput,
  type Transition,
} from "./transition.ts";
