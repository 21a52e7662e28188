export { markWatchdog, stopLeftWatchdog } from "./left-watchdog.ts";
export { type Heartbeat, heartbeatCommand, startHeartbeat } from "./start-heartbeat.ts";
