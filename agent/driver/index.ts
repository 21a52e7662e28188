export { type Driver, openDriver } from "./driver.ts";
export { HeartbeatDriver, type HeartbeatPorts } from "./heartbeat-driver.ts";
export type { StepRecorder } from "./step-recorder.ts";
