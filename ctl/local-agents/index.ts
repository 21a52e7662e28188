/**
 * The resource agents of this host, for work that needs no cluster: lists, descriptions, operations
 * by hand. Imported when it is needed.
 */
export type {
  ResourceAgentMetadata,
  ResourceAgentParameter,
} from "../../resource-agents/contract.ts";
export {
  isAgentStandard,
  type KnownAgents,
  knownAgents,
  metadataName,
  type NamedAgent,
  nearestAgent,
} from "../../resource-agents/index.ts";
export { openLocalAgents, readSecretNames } from "./open-agents.ts";
export {
  type HandOperation,
  type HandResult,
  runOperation,
} from "./run-operation.ts";
