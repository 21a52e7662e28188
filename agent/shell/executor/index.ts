export { type Executor, openExecutor } from "./executor.ts";
export {
  type ActionPorts,
  findAction,
  questionContext,
  reasonLine,
  runAction,
} from "./run-action.ts";
