export { Executor, type ExecutorPorts } from "./executor.ts";
export {
  type ActionPorts,
  findAction,
  queryContext,
  reasonLine,
  runAction,
} from "./run-action.ts";
