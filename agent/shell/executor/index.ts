export {
  type Executor,
  type ExecutorPorts,
  type OperationOutput,
  openExecutor,
} from "./executor.ts";
export {
  type ActionPorts,
  findAction,
  questionContext,
  reasonLine,
  runAction,
} from "./run-action.ts";
