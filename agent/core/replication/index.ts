export { areStrangers, decideOwnership, electDc, type Side } from "./choose.ts";
export type { ActiveResource, Hello, PeerMessage } from "./peer-message.ts";
export {
  packFailcounts,
  packHistory,
  packResource,
  replaceResource,
  unpackFailcounts,
  unpackHistory,
  unpackResource,
} from "./wire-history.ts";
