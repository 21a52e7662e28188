/**
 * The resource agents of this host, for work that needs no cluster: lists, descriptions, operations
 * by hand. Imported when it is needed.
 */
export type {
  ResourceAgentMetadata,
  ResourceAgentParameter,
} from "../../resource-agents/contract.ts";
export {
  ipCommandTable,
  isResourceAgentStandard,
  type KnownResourceAgents,
  knownResourceAgents,
  nearestResourceAgent,
  type ResourceAgentSummary,
  runCommand,
} from "../../resource-agents/index.ts";
export { canReloadUnit, openLocalResourceAgents, readSecretNames } from "./open-agents.ts";
export {
  askingContext,
  type HandOperation,
  type HandResult,
  runOperation,
} from "./run-operation.ts";
