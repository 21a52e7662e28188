export { type OpenDisk, openDisk } from "./cluster-disk.ts";
export { openCibCheck } from "./read-cib.ts";
