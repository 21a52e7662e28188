export {
  type Heartbeat,
  heartbeatCommand,
  type LeaseTrouble,
  markWatchdog,
  startHeartbeat,
  stopLeftWatchdog,
} from "./start-heartbeat.ts";
