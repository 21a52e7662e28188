export { Hints } from "./hints.ts";
export { type AddedAddress, canonicalIp, type ShownAddress } from "./kernel-monitor.ts";
