/**
 * Init scripts; source: Linux Standard Base Core 5.0, sections "Init Script Actions" and "Comment
 * Conventions for Init Scripts".
 */

import { constants } from "node:fs";
import { access, readFile } from "node:fs/promises";
import { join } from "node:path";
import { OCF_STATUS } from "../../base/index.ts";
import {
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentMetadata,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../contract.ts";
import { type ExternalResourceAgent, unavailable } from "./load-result.ts";
import { readReason } from "./ocf-agent.ts";

export const INIT_FOLDER_DEFAULT = "/etc/init.d";

const SCRIPT_MAX_BYTES = 256 * 1024;
const POLL_MS = 200;
/** Longest wait after a start that has ended: its daemon may not have written its pid file yet. */
const START_SETTLES_MS = 5000;

/** Exit statuses of the action `status`. A dead daemon has left its PID file (1) or lock (2). */
const RUNNING = 0;
const NOT_RUNNING: readonly number[] = [1, 2, 3];

export function isScriptName(name: string): boolean {
  return /^[A-Za-z0-9_][A-Za-z0-9_.-]*$/.test(name);
}

/** Loads `lsb:NAME`, or `service:NAME` where that is a script. */
export async function loadLsbScript(
  name: string,
  from: { readonly folder: string; readonly standard: "lsb" | "service" },
): Promise<ExternalResourceAgent> {
  const path = join(from.folder, name);
  try {
    await access(path, constants.X_OK);
    const text = (await readFile(path, "utf8")).slice(0, SCRIPT_MAX_BYTES);
    return { kind: "loaded", agent: scriptAgent(path, scriptMetadata(name, text, from.standard)) };
  } catch {
    return unavailable("not found or not executable");
  }
}

/** Exit status of an LSB `status` as the OCF status of a monitor. */
export function monitorStatusOf(status: number): number {
  if (status === RUNNING) return OCF_STATUS.ok;
  // 4 means that the status is unknown; the rest is reserved.
  return NOT_RUNNING.includes(status) ? OCF_STATUS.notRunning : OCF_STATUS.error;
}

/**
 * Exit status of any other LSB action as an OCF status: those of failures are the same numbers in
 * both standards.
 */
export function actionStatusOf(status: number): number {
  return status <= OCF_STATUS.notRunning ? status : OCF_STATUS.error;
}

/** The value of a field of a script's header, continued lines joined; "" when it is not there. */
export function readHeaderField(script: string, field: string): string {
  const header = /^### BEGIN INIT INFO\n([\s\S]*?)^### END INIT INFO/m.exec(script)?.[1] ?? "";
  const found = new RegExp(`^#\\s*${field}:[ \\t]*(.*(?:\\n#(?:\\t|  ).*)*)`, "im").exec(header);
  return (found?.[1] ?? "").replace(/\n#\s+/g, " ").trim();
}

function scriptAgent(path: string, metadata: ResourceAgentMetadata): ResourceAgent {
  return {
    metadata,
    start: (context) => start(context, path),
    stop: (context) => stop(context, path),
    monitor: (context) => monitor(context, path),
    // A script has no parameters that could be wrong.
    validate: async () => SUCCEEDED,
    reload: (context) => act(context, path, "reload"),
  };
}

async function start(context: ResourceAgentContext, path: string): Promise<ResourceAgentResult> {
  const result = await act(context, path, "start");
  if (result.status !== OCF_STATUS.ok) return result;
  const endsAt = performance.now() + START_SETTLES_MS;
  for (;;) {
    const state = await monitor(context, path);
    const isOver = performance.now() >= endsAt || context.signal.aborted;
    if (state.status === OCF_STATUS.ok) return SUCCEEDED;
    if (isOver) return failed(OCF_STATUS.error, `${state.reason} after its start`);
    await context.wait(POLL_MS);
  }
}

async function stop(context: ResourceAgentContext, path: string): Promise<ResourceAgentResult> {
  const result = await act(context, path, "stop");
  const state = await monitor(context, path);
  // The state after it is the proof, not the answer of the script.
  if (state.status === OCF_STATUS.notRunning) return SUCCEEDED;
  const found = state.status === OCF_STATUS.ok ? "still running" : state.reason;
  return failed(
    OCF_STATUS.error,
    `init script "${path}": ${found} after its stop ${result.reason}`,
  );
}

function monitor(context: ResourceAgentContext, path: string): Promise<ResourceAgentResult> {
  return act(context, path, "status");
}

async function act(
  context: ResourceAgentContext,
  path: string,
  action: string,
): Promise<ResourceAgentResult> {
  const result = await context.run(path, [action]);
  if (result.kind !== "exited") return ended(path, action, result.kind);
  const status = (action === "status" ? monitorStatusOf : actionStatusOf)(result.status);
  if (status === OCF_STATUS.ok) return SUCCEEDED;
  const reason = readReason(result.stderr || result.stdout, result.status);
  const why = action === "status" ? `exit status ${result.status} (${reason})` : reason;
  return failed(status, `init script "${path}" ${action}: ${why}`);
}

function ended(path: string, action: string, how: "timedOut" | "notSpawned"): ResourceAgentResult {
  return how === "timedOut"
    ? failed(OCF_STATUS.error, `init script "${path}" ${action}: did not finish within its timeout`)
    : failed(OCF_STATUS.notInstalled, `init script "${path}": could not be run`);
}

function scriptMetadata(
  name: string,
  script: string,
  standard: "lsb" | "service",
): ResourceAgentMetadata {
  const short = readHeaderField(script, "Short-Description") || name;
  return {
    standard,
    provider: "",
    type: name,
    version: "1.0",
    shortDescription: short,
    longDescription: readHeaderField(script, "Description") || short,
    parameters: [],
    actions: [
      { name: "start", timeoutMs: 15_000, intervalMs: 0 },
      { name: "stop", timeoutMs: 15_000, intervalMs: 0 },
      { name: "reload", timeoutMs: 15_000, intervalMs: 0 },
      { name: "monitor", timeoutMs: 15_000, intervalMs: 15_000, depth: 0 },
    ],
  };
}
