export {
  type AlertsEvent,
  type AlertsState,
  lineOf,
  listCalls,
  listSilent,
  NO_ALERTS,
  stepAlerts,
} from "./alerts/step-alerts.ts";
export { UNSHARED_MAX } from "./changes/unshared-changes.ts";
export { wayToPeer } from "./checks/closed-ports.ts";
export {
  inspectedResources,
  isStoppedHere,
  isWorkUnderWay,
  listDifferingFiles,
  restingResources,
} from "./checks/inspect.ts";
export { runsEverywhere } from "./checks/runs-everywhere.ts";
export { hasSameStrayGrounds } from "./ring/stray-address.ts";
export { type AgentStart, type AgentState, initialAgent } from "./state.ts";
export { describeNode, isSettled } from "./status/describe-node.ts";
export { describeStatus } from "./status/describe-status.ts";
export { explainWarnings } from "./status/describe-warnings.ts";
export { looksTheSame } from "./status/looks-the-same.ts";
export { agentDeadline, stepAgent } from "./step-agent.ts";
export { mayRepairHere } from "./takeover/may-repair.ts";
