export { openBackendOrders } from "./backend-states.ts";
export { ENCLOSED_PARTS, findFirstRelease, upgradeConfiguration } from "./configuration.ts";
export { describeCorrections, listCorrections, withoutOldDefaults } from "./corrections.ts";
export { type ChangeRecord, openInitRecord } from "./init-record.ts";
export type { Opened } from "./opened.ts";
