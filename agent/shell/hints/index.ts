export { type AddedAddress, canonicalIp, Hints, type ShownAddress } from "./hints.ts";
