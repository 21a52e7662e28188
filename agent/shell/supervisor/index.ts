export { endTools } from "./end-tools.ts";
export { raisePriority } from "./priority.ts";
export { SignsOfLife } from "./signs-of-life.ts";
export { isSupervised, Supervisor } from "./supervisor.ts";
export { endsInRestart } from "./unit-job.ts";
