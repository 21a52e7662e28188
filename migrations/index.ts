export { openBackendOrders } from "./backend-states.ts";
export type { Opened } from "./opened.ts";
