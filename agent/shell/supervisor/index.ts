export { raisePriority } from "./priority.ts";
export { SignsOfLife } from "./signs-of-life.ts";
export { isSupervised, openSupervisor, type Supervisor } from "./supervisor.ts";
export { endsInRestart } from "./unit-job.ts";
