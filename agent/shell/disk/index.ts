export { type ClusterDisk, openDisk } from "./cluster-disk.ts";
export { openCibCheck } from "./read-cib.ts";
