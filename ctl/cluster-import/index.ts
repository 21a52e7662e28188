export { findRestarts, listAddresses, lookAtHost } from "./keepalived-host.ts";
export { ImportLines } from "./old-cluster.ts";
export { nameNodes, type PlannedNode, planCluster } from "./plan-cluster.ts";
export { planResources, type ResourcePlan } from "./plan-resources.ts";
export { preferredNode } from "./read-keepalived.ts";
export { type FilePart, type OldFiles, readOldFiles } from "./read-old-files.ts";
