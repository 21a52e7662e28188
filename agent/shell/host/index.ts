export { codeOf } from "./error-code.ts";
export { childrenOf, listOwnAddresses } from "./host-lists.ts";
