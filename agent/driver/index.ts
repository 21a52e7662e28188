export { type Driver, openDriver, type StepRecorder } from "./driver.ts";
export { HeartbeatDriver, type HeartbeatPorts } from "./heartbeat-driver.ts";
