export { Executor, type ExecutorPorts } from "./executor.ts";
export {
  type ActionPorts,
  findAction,
  questionContext,
  reasonLine,
  runAction,
} from "./run-action.ts";
