/** Deep checks of a server that fail on this host, for the other node, which asks. */
export { openDeepLooks } from "./deep-looks.ts";
