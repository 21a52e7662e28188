import type { ResourceAgentContext } from "../contract.ts";
import { withFile } from "../server-process/complaints.ts";
import {
  findKnownParent,
  type ServerProcess,
  type ServerProcesses,
} from "../server-process/processes/find-processes.ts";
import { findServerProcesses, isOfServer } from "./processes.ts";
import { lastRunConfig, type RunConfig, readRunConfig, serverKey } from "./run-config.ts";
import { readServerEnvironment } from "./server-environment.ts";
import type { ApacheSettings } from "./settings.ts";

export interface Server {
  readonly context: ResourceAgentContext;
  readonly settings: ApacheSettings;
  readonly environment: Readonly<Record<string, string>>;
  /** The further words of the command line. */
  readonly options: readonly string[];
  /**
   * Null when the configuration cannot be read; `problem` says why. The server may run
   * nevertheless.
   */
  readonly config: RunConfig | null;
  readonly problem: string | null;
  /** True: the problem is only that an answer did not come in time. */
  readonly isLate?: boolean;
  /** False: the files with its variables could not be read, and `problem` says why. */
  readonly isEnvironmentRead: boolean;
}

/** Gathers what is known of the server; a broken configuration is not a failure here. */
export async function describeServer(
  context: ResourceAgentContext,
  settings: ApacheSettings,
  isRefusalKept = false,
): Promise<Server> {
  const found = await readServerEnvironment(context, settings);
  if (found.kind === "unreadable") {
    const known = describeKnownServer(context, settings);
    const { reason: problem, isLate = false } = found;
    return { ...known, config: null, problem, isLate, isEnvironmentRead: false };
  }
  const { variables: environment, options } = found;
  const base = { context, settings, environment, options, isEnvironmentRead: true };
  const result = await readRunConfig(context, settings, { ...found, isRefusalKept });
  if (result.kind === "config") return { ...base, config: result.config, problem: null };
  const problem = withFile(settings.configFile, result.reason);
  return { ...base, config: null, problem, isLate: result.isLate };
}

/**
 * The server as far as it is known without a child process: for monitor and stop, which must not
 * wait for a configuration test (it resolves names, and hangs with the name service).
 */
export function describeKnownServer(
  context: ResourceAgentContext,
  settings: ApacheSettings,
): Server {
  const config = lastRunConfig(settings);
  const { options } = settings;
  const base = { context, settings, environment: {}, options, config };
  return { ...base, problem: null, isEnvironmentRead: true };
}

/** The live parent process, or null. */
export function findParent(settings: ApacheSettings): ServerProcess | null {
  return findParentOrLeft(settings).parent;
}

/** The live parent process without its workers or, if there is none, its leftovers. */
export function findParentOrLeft(settings: ApacheSettings): ServerProcesses {
  return findKnownParent({
    key: serverKey(settings),
    binary: settings.binary,
    isOwn: ({ args }) => isOfServer(args, settings.configFile),
    search: () => findServerProcesses(settings),
  });
}
