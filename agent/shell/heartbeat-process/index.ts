export { markWatchdog, stopLeftWatchdog } from "./left-watchdog.ts";
export {
  type Heartbeat,
  heartbeatCommand,
  type LeaseTrouble,
  startHeartbeat,
} from "./start-heartbeat.ts";
