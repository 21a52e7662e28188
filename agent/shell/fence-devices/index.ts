/** Runs fence agents against the other node. */
export { openFenceDevices } from "./fence-devices.ts";
