export { type ClusterDisk, openDisk } from "./cluster-disk.ts";
export { replaceFile, TEMPORARY_SUFFIX } from "./durable-files.ts";
export { openCibCheck } from "./read-cib.ts";
