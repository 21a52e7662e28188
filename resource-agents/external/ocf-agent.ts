import { constants } from "node:fs";
import { access, mkdir } from "node:fs/promises";
import { join } from "node:path";
import { OCF_STATUS } from "../../base/index.ts";
import { type CommandResult, isDone } from "../../linux/command-result.ts";
import { stampFile } from "../../linux/host-checks/index.ts";
import {
  describeParameter,
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../contract.ts";
import { pathWith } from "../node-attributes.ts";
import {
  type ExternalResourceAgent,
  type RunResourceAgentCommand,
  unavailable,
} from "./load-result.ts";

const METADATA_TIMEOUT_MS = 30_000;
const KNOWN_MAX = 256;
const STATUS_MAX = OCF_STATUS.failedPromoted;
const STATUSES_BEYOND: readonly number[] = [OCF_STATUS.degraded, OCF_STATUS.degradedPromoted];
/** The interval that is passed to a recurring monitor when the real one is not known. */
const INTERVAL_DEFAULT_MS = 10_000;
/** Facts that the scheduler keeps for itself. */
const INTERNAL_FACT = /^CRM_meta_notify_key_/;
/**
 * Folders in which agents keep their state and look for that of others. Shell agents have these as
 * defaults; agents in other languages do not.
 */
const FOLDERS: Readonly<Record<string, string>> = {
  HA_RSCTMP: "/run/resource-agents",
  HA_VARRUN: "/var/run",
  HA_VARLIB: "/var/lib/heartbeat",
  HA_VARLOCK: "/var/lock/subsys",
  HA_SBIN_DIR: "/usr/sbin",
};
/** The Pacemaker feature set whose meta parameters are passed on. */
const FEATURE_SET = "3.16.2";

/**
 * Parameters that every shell agent understands beside its own, through the functions that it
 * includes; agents rarely say so themselves.
 */
const TRACE_PARAMETERS: readonly ResourceAgentParameter[] = [
  describeParameter("trace_ra", "Trace the agent", {
    type: "integer",
    isAdvanced: true,
    defaultValue: "0",
    longDescription: "1 makes the agent log every command that it runs, in trace_dir.",
  }),
  describeParameter("trace_dir", "Folder of the traces", {
    isAdvanced: true,
    defaultValue: "",
    longDescription: "By default /var/lib/heartbeat/trace_ra; one file for each action.",
  }),
];

interface Executable {
  readonly path: string;
  readonly root: string;
  readonly provider: string;
  readonly type: string;
}

interface LoadedResourceAgent {
  readonly stamp: string;
  readonly loaded: ExternalResourceAgent;
}

/** Cache by path: each operation needs its agent, and loading one takes as long as a monitor. */
const known = new Map<string, LoadedResourceAgent>();

/**
 * Loads `ocf:PROVIDER:TYPE` from `root`/resource.d by asking the executable for its metadata;
 * cached until the file changes.
 */
export async function loadOcfAgent(
  name: { readonly provider: string; readonly type: string; readonly root: string },
  run: RunResourceAgentCommand,
): Promise<ExternalResourceAgent> {
  const executable = { ...name, path: join(name.root, "resource.d", name.provider, name.type) };
  const { path, root, provider } = executable;
  try {
    await access(path, constants.X_OK);
  } catch {
    return unavailable("not found or not executable");
  }
  const stamp = stampFile(path) ?? "";
  const before = known.get(path);
  if (before?.stamp === stamp) return before.loaded;
  const environment = {
    OCF_ROOT: root,
    ...FOLDERS,
    OCF_RESOURCE_TYPE: name.type,
    OCF_RESOURCE_PROVIDER: provider,
  };
  const result = await run(path, ["meta-data"], { environment, timeoutMs: METADATA_TIMEOUT_MS });
  if (!isDone(result)) return unavailable(`meta-data: ${describe(result)}`);
  // Imported here, so that a program sets up the XML parser only when it needs it.
  const { parseMetadata } = await import("./parse-metadata.ts");
  const metadata = parseMetadata(result.stdout, provider);
  if (metadata === null) {
    return unavailable("meta-data: not metadata of the OCF API");
  }
  const loaded = { kind: "loaded", agent: ocfAgent(executable, withTrace(metadata)) } as const;
  if (known.size >= KNOWN_MAX) known.clear();
  known.set(path, { stamp, loaded });
  return loaded;
}

/**
 * The prefix that `ocf_log` puts before a message: the time, which the history has, and the
 * severity.
 */
const LOG_HEAD = /^(?:\S+ +\d+ \d\d:\d\d:\d\d )?(?:ERROR|WARNING|CRIT|INFO|NOTICE|DEBUG): */;

/**
 * The last reason that an agent gave on standard error, else its last line there, else its status.
 */
export function readReason(stderr: string, status: number): string {
  const lines = stderr.split("\n").map((line) => line.trim());
  const given = lines.findLast((line) => line.startsWith("ocf-exit-reason:"));
  if (given !== undefined) return given.slice("ocf-exit-reason:".length).trim();
  const last = lines.findLast((line) => line !== "") ?? `exit status ${status}`;
  return last.replace(LOG_HEAD, "") || last;
}

function withTrace(metadata: ResourceAgentMetadata): ResourceAgentMetadata {
  const { parameters } = metadata;
  const added = TRACE_PARAMETERS.filter(({ name }) => parameters.every((own) => own.name !== name));
  return { ...metadata, parameters: [...parameters, ...added] };
}

function ocfAgent(executable: Executable, metadata: ResourceAgentMetadata): ResourceAgent {
  const act = (action: string) => (context: ResourceAgentContext) =>
    runAction(executable, action, context);
  const can = (name: string): boolean => metadata.actions.some((action) => action.name === name);
  const reload = can("reload-agent") ? "reload-agent" : can("reload") ? "reload" : null;
  const hasBoth = reload === "reload-agent" && can("reload");
  const reloadableParameters = metadata.parameters
    .filter((parameter) => parameter.isReloadable === true)
    .map((parameter) => parameter.name);
  return {
    metadata,
    start: act("start"),
    stop: act("stop"),
    monitor: act("monitor"),
    validate: act("validate-all"),
    ...(reload === null ? {} : { reload: act(reload) }),
    ...(hasBoth ? { reloadService: act("reload") } : {}),
    ...(reload === "reload-agent" ? { reloadableParameters } : {}),
    ...(can("promote") ? { promote: act("promote") } : {}),
    ...(can("demote") ? { demote: act("demote") } : {}),
    ...(can("notify") ? { notify: act("notify") } : {}),
    ...(can("migrate_to") ? { migrateTo: act("migrate_to") } : {}),
    ...(can("migrate_from") ? { migrateFrom: act("migrate_from") } : {}),
  };
}

async function runAction(
  executable: Executable,
  action: string,
  context: ResourceAgentContext,
): Promise<ResourceAgentResult> {
  const environment = actionEnvironment(executable, action, context);
  await makeStateFolder();
  const result = await context.run(executable.path, [action], { environment });
  switch (result.kind) {
    case "exited":
      break;
    case "timedOut":
      return failed(OCF_STATUS.error, `${executable.type} ${action}: ${describe(result)}`);
    case "notSpawned":
      return failed(OCF_STATUS.notInstalled, `agent "${executable.path}": ${result.reason}`);
  }
  const { status, stderr } = result;
  if (status === OCF_STATUS.ok) return SUCCEEDED;
  // This is how a monitor reports a promoted resource that runs well.
  if (status === OCF_STATUS.promoted && stderr.trim() === "") return { status, reason: "" };
  const isKnown = status <= STATUS_MAX || STATUSES_BEYOND.includes(status);
  // Statuses beyond the API (also a death by a signal) mean nothing but failure.
  return failed(isKnown ? status : OCF_STATUS.error, readReason(stderr, status));
}

function actionEnvironment(
  { root, provider, type }: Executable,
  action: string,
  context: ResourceAgentContext,
): Record<string, string> {
  const environment: Record<string, string> = {
    OCF_ROOT: root,
    ...FOLDERS,
    OCF_RA_VERSION_MAJOR: "1",
    OCF_RA_VERSION_MINOR: "1",
    OCF_RESOURCE_INSTANCE: context.resource,
    OCF_RESOURCE_TYPE: type,
    OCF_RESOURCE_PROVIDER: provider,
    OCF_CHECK_LEVEL: String(context.checkLevel),
    OCF_RESKEY_crm_feature_set: FEATURE_SET,
    OCF_RESKEY_CRM_meta_name: action,
    OCF_RESKEY_CRM_meta_timeout: String(context.timeoutMs),
    OCF_RESKEY_CRM_meta_interval: String(intervalOf(action, context)),
  };
  for (const [name, value] of Object.entries(context.meta ?? {})) {
    if (!INTERNAL_FACT.test(name)) environment[`OCF_RESKEY_${name.replaceAll("-", "_")}`] = value;
  }
  if (context.node !== undefined) environment["OCF_RESKEY_CRM_meta_on_node"] = context.node;
  if (context.toolsFolder !== undefined) {
    // Shell agents call the tools by name, or by the folder in this variable.
    environment["PATH"] = pathWith(context.toolsFolder);
    environment["HA_SBIN_DIR"] = context.toolsFolder;
  }
  if (context.migration !== undefined) {
    environment["OCF_RESKEY_CRM_meta_migrate_source"] = context.migration.source;
    environment["OCF_RESKEY_CRM_meta_migrate_target"] = context.migration.target;
  }
  for (const [name, value] of Object.entries(context.parameters)) {
    environment[`OCF_RESKEY_${name}`] = value;
  }
  return environment;
}

/** Makes the folder, which is gone after a boot: agents that keep a file would fail without it. */
async function makeStateFolder(): Promise<void> {
  const folder = FOLDERS["HA_RSCTMP"] ?? "";
  await mkdir(folder, { recursive: true, mode: 0o1755 }).catch(() => {}); // The agent reports it.
}

/** Agents recognise a probe by its interval of 0. */
function intervalOf(action: string, { isProbe, intervalMs }: ResourceAgentContext): number {
  if (action !== "monitor" || isProbe) return 0;
  return intervalMs ?? INTERVAL_DEFAULT_MS;
}

function describe(result: CommandResult): string {
  if (result.kind === "exited") return readReason(result.stderr, result.status);
  return result.kind === "timedOut" ? "did not finish within its timeout" : result.reason;
}
