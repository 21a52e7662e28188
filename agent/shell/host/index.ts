export { childrenOf, listOwnAddresses } from "./host-lists.ts";
