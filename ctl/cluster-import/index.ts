export { findRestarts, listAddresses, lookAtHost } from "./keepalived-reading.ts";
export { ImportLines } from "./old-cluster.ts";
export {
  nameNodes,
  type PlannedNode,
  planCluster,
  planResources,
  type ResourcePlan,
} from "./plan-cluster.ts";
export { preferredNode } from "./read-keepalived.ts";
export { type FilePart, type OldFiles, readOldFiles } from "./read-old-files.ts";
