/** Finds, at the other node's request, which deep checks of a server fail on this host. */
export { openDeepLooks } from "./deep-looks.ts";
