/**
 * The parts that the agents of httpd, nginx and HAProxy have in common.
 *
 * States of a server: stopped (no process), serving (it has a parent process, and answers), failing
 * (a parent, no answer), left over (workers whose parent is gone; counts as stopped, and both start
 * and stop end them).
 */

import { OCF_STATUS } from "../../base/index.ts";
import {
  blocks,
  type ComparedItem,
  type DeepFinding,
  failed,
  type ReadinessFinding,
  type ResourceAgent,
  type ResourceAgentAction,
  type ResourceAgentContext,
  type ResourceAgentMetadata,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../contract.ts";
import { type AskedServer, answerOrStill } from "../web-checks/index.ts";
import type { ServerProcess } from "./processes/find-processes.ts";
import type { SettingsResult, WithSettings } from "./read-parameters.ts";
import { MONITOR_PARAMETERS } from "./server-parameters.ts";

/** Check level from which a monitor also runs the deep checks. */
export const DEEP_CHECK_LEVEL = 10;

/** One kind of server. Its functions are called only with parameters that were accepted. */
export interface ServerKind<Settings> {
  readonly metadata: ResourceAgentMetadata;
  /** Finds out what `readSettings` needs a child process for. `watches` does without it. */
  readonly prepare?: (context: ResourceAgentContext) => Promise<void>;
  readonly readSettings: (context: ResourceAgentContext) => SettingsResult<Settings>;
  /** The live parent process, or null. */
  readonly findParent: (settings: Settings) => ServerProcess | null;
  readonly start: WithSettings<Settings>;
  readonly stop: WithSettings<Settings>;
  readonly monitor: WithSettings<Settings>;
  readonly validate: WithSettings<Settings>;
  /** Makes the running server read its configuration again. */
  readonly reload: WithSettings<Settings>;
  readonly checkReadiness: WithSettings<Settings, readonly ReadinessFinding[]>;
  readonly findDeep: WithSettings<Settings, DeepFinding>;
  readonly listCompared: WithSettings<Settings, readonly ComparedItem[]>;
}

/** The resource agent for one kind of server. */
export function serverAgent<Settings>(kind: ServerKind<Settings>): ResourceAgent {
  const checked =
    <Result>(
      act: WithSettings<Settings, Result>,
      refuse: (problems: readonly string[]) => Result,
    ) =>
    async (context: ResourceAgentContext): Promise<Result> => {
      await kind.prepare?.(context);
      const read = kind.readSettings(context);
      return read.kind === "refused" ? refuse(read.problems) : act(context, read.settings);
    };
  const action = (act: WithSettings<Settings>): ResourceAgentAction =>
    checked(act, (problems) => failed(OCF_STATUS.notConfigured, problems.join("; ")));
  return {
    metadata: kind.metadata,
    start: action(kind.start),
    stop: action(kind.stop),
    monitor: action(kind.monitor),
    validate: action(kind.validate),
    reload: async () => SUCCEEDED,
    reloadService: action(kind.reload),
    reloadableParameters: MONITOR_PARAMETERS,
    watches: async (context) => {
      const read = kind.readSettings(context);
      const parent = read.kind === "refused" ? null : kind.findParent(read.settings);
      return parent === null ? [] : [{ kind: "process", pid: parent.pid }];
    },
    checkReadiness: checked(kind.checkReadiness, (all) => all.map((problem) => blocks(problem))),
    findDeep: checked(kind.findDeep, () => ({ checks: null, groups: null })),
    listCompared: checked(kind.listCompared, () => []),
  };
}

/** Waits for a server's answer to a monitor. Null when it serves, else the monitor's failure. */
export async function awaitServing(
  answer: Promise<string | null>,
  server: AskedServer & { readonly findParent: () => ServerProcess | null },
): Promise<ResourceAgentResult | null> {
  const problem = await answerOrStill(answer, server);
  if (problem === null) return null;
  // A server that ended while it was asked has stopped rather than failed.
  return failed(server.findParent() === null ? OCF_STATUS.notRunning : OCF_STATUS.error, problem);
}
