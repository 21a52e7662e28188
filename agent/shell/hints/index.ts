export { type Hints, type HintsPorts, openHints } from "./hints.ts";
export { canonicalIp, type ShownAddress } from "./kernel-lines.ts";
