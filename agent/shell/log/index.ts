export { type EventLog, openLog } from "./event-log.ts";
export type { EventName, LogEvent, WriteLog } from "./event-names.ts";
export { hideSecrets } from "./redact-fields.ts";
