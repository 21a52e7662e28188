export {
  type AlertsEvent,
  lineOf,
  listCalls,
  listSilent,
  NO_ALERTS,
  stepAlerts,
} from "./alerts/step-alerts.ts";
export { UNSHARED_MAX } from "./changes/unshared-changes.ts";
export { findDrillObstacle } from "./drill/settle-drill.ts";
export {
  type BackendsEffect,
  type BackendsEvent,
  hasDisabledBackends,
  listBackendNotes,
  listBackendServers,
  listUntriedBackends,
  NO_BACKENDS,
  type StoredBackends,
  stepBackends,
} from "./keepers/step-backends.ts";
export {
  type ConnectionsEffect,
  type ConnectionsEvent,
  connectionsDeadline,
  hasMalformedChange,
  NO_CONNECTIONS,
  stepConnections,
} from "./keepers/step-connections.ts";
export {
  NO_PATHS,
  type PathAnswer,
  type PathCall,
  type PathEffect,
  pathsDeadline,
  stepPaths,
} from "./keepers/step-paths.ts";
export { isUnblocked } from "./queries/acting-alone.ts";
export { isUncontested, mayRepairHere } from "./queries/addresses-elsewhere.ts";
export { awaitsRepair } from "./queries/awaited-repairs.ts";
export { countClients, findFaultAgeMs } from "./queries/client-counts.ts";
export { listPeerAddresses } from "./queries/connection-duties.ts";
export { listTrialPaths } from "./queries/early-takeover.ts";
export { propertiesOf, runsEverywhere } from "./queries/effective-values.ts";
export { isPartOff } from "./queries/failed-parts.ts";
export { isPeerFenced } from "./queries/fencing-due.ts";
export {
  compareNodes,
  inspectedResources,
  isMoveUnderWay,
  isStoppedHere,
  isWorkUnderWay,
  listComparedServers,
  listDifferingFiles,
  listResourceProbes,
  mayRunApplication,
  restingResources,
} from "./queries/inspected.ts";
export { findGeneration, findImpliedPath } from "./queries/network-paths.ts";
export { isKnownAsNode } from "./queries/own-identity.ts";
export {
  describePortDuties,
  listFixedPeerAddresses,
  type PortDuties,
} from "./queries/port-duties.ts";
export { hasManyResources } from "./queries/ring-members.ts";
export { listRuntimeChanges } from "./queries/runtime-differences.ts";
export { listNeededMechanisms } from "./queries/self-tests.ts";
export {
  belongsInUnit,
  describeDeployed,
  planUnitStop,
} from "./queries/servers.ts";
export { restartAttributeOf } from "./queries/stateful-units.ts";
export { needsPing } from "./queries/takeover-evidence.ts";
export { listProviderPaths } from "./queries/tended-paths.ts";
export {
  describeWatched,
  findPeerClients,
  hasSameWatchContext,
  holdsAddress,
  isPeerSteady,
  isTakeoverNear,
} from "./queries/watched-service.ts";
export { hasSameStrayContext } from "./ring/stray-address.ts";
export { type AgentState, initialAgent } from "./state/agent-state.ts";
export type { AgentStart } from "./state/identity.ts";
export { describeNode, isSettled } from "./status/describe-node.ts";
export { looksTheSame } from "./status/describe-peer.ts";
export { lacksWayBack } from "./status/describe-routing.ts";
export { describeStatus } from "./status/describe-status.ts";
export { agentDeadline, stepAgent } from "./step-agent.ts";
export { foreseeLoss } from "./takeover/prepare-takeover.ts";
