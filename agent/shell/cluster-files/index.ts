export { type ClusterFiles, readClusterFiles } from "./read-cluster-files.ts";
