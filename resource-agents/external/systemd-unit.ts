import { existsSync } from "node:fs";
import { lstat, mkdir, rm, rmdir, writeFile } from "node:fs/promises";
import { dirname } from "node:path";
import { messageOf, type Obstacle, OCF_STATUS, overridePath } from "../../base/index.ts";
import { isDone } from "../../linux/command-result.ts";
import {
  activeLinkOf,
  disableCommand,
  readText,
  unlessStopping,
} from "../../linux/host-checks/index.ts";
import { blocks, ONLY_SHOWS, warns } from "../../linux/obstacles.ts";
import {
  type ComparedItem,
  failed,
  type ResourceAgent,
  type ResourceAgentContext,
  type ResourceAgentMetadata,
  type ResourceAgentResult,
  SUCCEEDED,
  type Watch,
} from "../contract.ts";

const POLL_MIN_MS = 20;
const POLL_MAX_MS = 500;

/** The cluster's own unit, as its package names it. */
const CLUSTER_UNIT = "lb-agent.service";

/** True for what may be the name of a unit; a template needs its instance. */
export function isUnitName(name: string): boolean {
  return /^[A-Za-z0-9:_.\\-]+(@[A-Za-z0-9:_.\\-]+)?$/.test(name) && name.length <= 255;
}

/** The full name of a unit: `.service` is added when the name has no kind of unit. */
export function fullUnitName(name: string): string {
  return /\.(service|socket|timer|mount|target|path)$/.test(name) ? name : `${name}.service`;
}

/** An agent for a plain systemd unit. */
export function systemdAgent(name: string, standard: "systemd" | "service" = "systemd") {
  const unit = fullUnitName(name);
  return {
    metadata: unitMetadata(name, standard),
    start: (context) => start(context, unit),
    stop: (context) => stop(context, unit),
    monitor: (context) => monitor(context, unit),
    validate: (context) => validate(context, unit),
    reload: (context) => reload(context, unit),
    watches: (context) => watches(context, unit),
    checkReadiness: (context) => checkReadiness(context, unit),
    listCompared: (context) => listCompared(context, unit),
  } satisfies ResourceAgent;
}

async function start(context: ResourceAgentContext, unit: string): Promise<ResourceAgentResult> {
  const before = await showUnit(context, unit);
  const problem = judgeLoaded(unit, before);
  if (problem !== null || before.kind !== "unit") return problem ?? SUCCEEDED;
  const unready = await putOverride(context, unit);
  if (unready !== null) return failed(OCF_STATUS.error, unready);
  // Recoveries must not add up to systemd's own limit of starts: the cluster counts failures.
  if (before.active !== "active") await tellSystemd(context, ["reset-failed", "--", unit]);
  const refused = await tellSystemd(context, ["start", "--", unit]);
  const after = await settle(context, unit);
  if (after.kind === "unknown") return failed(OCF_STATUS.error, after.reason);
  if (after.active === "active") return SUCCEEDED;
  const seeMore = `; see "journalctl -u ${unit}"`;
  const why = refused === null ? oneShotHint(after) : `: ${refused}`;
  return failed(OCF_STATUS.error, `${explain(unit, after)}${why}${seeMore}`);
}

/** Stops a unit. `options` replace the usual ones of `systemctl stop`. */
export async function stop(
  context: ResourceAgentContext,
  unit: string,
  options?: readonly string[],
): Promise<ResourceAgentResult> {
  const before = await showUnit(context, unit);
  // Where systemd does not run, none of its units does.
  if (before.kind === "unknown" && !(await isThere(SYSTEMD_RUNS))) return SUCCEEDED;
  if (before.kind === "unknown") return failed(OCF_STATUS.error, before.reason);
  if (before.load === "not-found" && !isRunning(before.active)) return SUCCEEDED;
  const mode = options ?? (await stopMode(context));
  const refused = await tellSystemd(context, ["stop", ...mode, "--", unit]);
  const after = await settle(context, unit);
  // The state after it is the proof, not the answer of the command.
  if (after.kind === "unit" && !isRunning(after.active)) {
    const left = await removeOverride(context, unit);
    if (left !== null) context.log(left, "warning");
    return SUCCEEDED;
  }
  const found = after.kind === "unit" ? `still ${after.active}` : after.reason;
  return failed(OCF_STATUS.error, `unit "${unit}": ${found} after its stop; ${refused ?? ""}`);
}

/**
 * Options for the stop. The unit is ordered before lb-agent, so while lb-agent shuts down, the stop
 * would wait for lb-agent to end, and lb-agent would wait for the stop.
 */
async function stopMode(context: ResourceAgentContext): Promise<readonly string[]> {
  const agent = await showUnit(context, CLUSTER_UNIT);
  const isLeaving = agent.kind === "unit" && agent.active === "deactivating";
  return isLeaving ? ["--job-mode=ignore-dependencies"] : [];
}

async function monitor(context: ResourceAgentContext, unit: string): Promise<ResourceAgentResult> {
  const state = await settle(context, unit);
  if (state.kind === "unknown") return failed(state.status, state.reason);
  if (state.active === "active" || state.active === "reloading") return SUCCEEDED;
  if (isRunning(state.active)) return failed(OCF_STATUS.error, explain(unit, state));
  const isAbsent = state.load === "not-found" && context.isProbe;
  const status = isAbsent ? OCF_STATUS.notInstalled : OCF_STATUS.notRunning;
  return failed(status, isAbsent ? notLoaded(unit, state) : explain(unit, state));
}

async function validate(context: ResourceAgentContext, unit: string): Promise<ResourceAgentResult> {
  return judgeLoaded(unit, await showUnit(context, unit)) ?? SUCCEEDED;
}

async function reload(context: ResourceAgentContext, unit: string): Promise<ResourceAgentResult> {
  const before = await settle(context, unit);
  if (before.kind === "unknown") return failed(before.status, before.reason);
  if (before.active !== "active") return failed(OCF_STATUS.notRunning, explain(unit, before));
  if (!before.canReload) {
    const reason = `unit "${unit}": has no ExecReload, expected one for a reload`;
    return failed(OCF_STATUS.unimplemented, reason);
  }
  const refused = await unlessStopping(context, unit, tellSystemd(context, ["reload", "--", unit]));
  if (refused === "stopping") return SUCCEEDED; // The start after that stop reads the files.
  if (refused !== null) return failed(OCF_STATUS.error, refused);
  return monitor(context, unit);
}

async function watches(context: ResourceAgentContext, unit: string): Promise<readonly Watch[]> {
  const path = activeLinkOf(unit);
  if (await isThere(path)) return [{ kind: "file", path }];
  // The name may be an alias: the link has the unit's own.
  const state = await showUnit(context, unit);
  if (state.kind === "unknown" || state.id === unit || state.id === "") return [];
  const ownPath = activeLinkOf(state.id);
  return (await isThere(ownPath)) ? [{ kind: "file", path: ownPath }] : [];
}

async function checkReadiness(
  context: ResourceAgentContext,
  unit: string,
): Promise<readonly Obstacle[]> {
  const state = await showUnit(context, unit);
  const problem = judgeLoaded(unit, state);
  const remedy = `systemctl status ${unit}`;
  if (problem !== null) return [blocks(problem.reason, remedy, ONLY_SHOWS)];
  if (state.kind === "unknown") return [];
  const findings: Obstacle[] = [];
  if (/^enabled/.test(state.fileState)) {
    const found = `unit "${unit}": ${state.fileState}, expected disabled`;
    const harm = "systemd starts it at boot on both nodes";
    findings.push(
      warns(`${found}: ${harm}`, disableCommand(unit), { code: "server-starts-itself" }),
    );
  }
  if (state.needsDaemonReload) {
    const found = `unit "${unit}": changed on disk since systemd read it`;
    findings.push(warns(found, "systemctl daemon-reload"));
  }
  return findings;
}

async function listCompared(
  context: ResourceAgentContext,
  unit: string,
): Promise<readonly ComparedItem[]> {
  const state = await showUnit(context, unit);
  if (state.kind === "unknown") return [];
  // Files below /run belong to the state of this node, such as the cluster's own drop-in.
  const files = state.files.filter((path) => !path.startsWith("/run/"));
  return [
    ...files.map((name) => ({ kind: "file", name }) as const),
    { kind: "unit", name: `${unit} enabled`, value: state.fileState },
  ];
}

/** Waits until a unit is no longer starting or stopping, or the action's time is over. */
async function settle(context: ResourceAgentContext, unit: string): Promise<UnitAnswer> {
  for (let pauseMs = POLL_MIN_MS; ; pauseMs = Math.min(pauseMs * 2, POLL_MAX_MS)) {
    const state = await showUnit(context, unit);
    const isOnItsWay = state.kind === "unit" && /^(activating|deactivating)$/.test(state.active);
    if (!isOnItsWay || context.signal.aborted) return state;
    await context.wait(pauseMs);
  }
}

/** Reason why the unit could not be started here; null: it could. */
function judgeLoaded(unit: string, state: UnitAnswer): ResourceAgentResult | null {
  if (state.kind === "unknown") return failed(state.status, state.reason);
  return state.load === "loaded" ? null : failed(OCF_STATUS.notInstalled, notLoaded(unit, state));
}

export function notLoaded(unit: string, { load }: Pick<UnitState, "load">): string {
  return `unit "${unit}": ${load}, expected loaded`;
}

function isRunning(active: string): boolean {
  return active !== "inactive" && active !== "failed";
}

export function explain(
  unit: string,
  { active, sub, result }: Pick<UnitState, "active" | "sub" | "result">,
): string {
  const end = result === "" || result === "success" ? "" : `, its run ended with ${result}`;
  return `unit "${unit}": ${active} (${sub})${end}, expected active`;
}

function oneShotHint({ active }: UnitState): string {
  return active === "inactive" ? ": a oneshot service needs RemainAfterExit=yes" : "";
}

async function isThere(path: string): Promise<boolean> {
  return lstat(path).then(
    () => true,
    () => false,
  );
}

function unitMetadata(name: string, standard: "systemd" | "service"): ResourceAgentMetadata {
  return {
    standard,
    provider: "",
    type: name,
    version: "1.0",
    shortDescription: `The systemd unit ${name}`,
    longDescription: "Started, stopped and watched through systemctl. It must not be enabled.",
    parameters: [],
    actions: [
      { name: "start", timeoutMs: 100_000, intervalMs: 0 },
      { name: "stop", timeoutMs: 100_000, intervalMs: 0 },
      { name: "reload", timeoutMs: 100_000, intervalMs: 0 },
      { name: "monitor", timeoutMs: 100_000, intervalMs: 60_000, depth: 0 },
    ],
  };
}

// The settings under which the cluster runs a unit: systemd must not restart it by itself, because
// the cluster would never hear of the failure, and must not stop it before the cluster's agent when
// the host shuts down, because the address would still be there. A drop-in in /run says so while
// the cluster runs the unit, and is gone after a boot.

export function overrideText(unit: string): string {
  const lines = ["# Run by lb-cluster.", "[Unit]", `Before=${CLUSTER_UNIT}`];
  if (unit.endsWith(".service")) lines.push("[Service]", "Restart=no");
  return `${lines.join("\n")}\n`;
}

/** Puts the drop-in in place; null on success, also when it was there already. */
async function putOverride(context: SystemctlContext, unit: string): Promise<string | null> {
  const path = overridePath(unit);
  const text = overrideText(unit);
  try {
    if (readText(path) === text) return null;
    await mkdir(dirname(path), { recursive: true });
    await writeFile(path, text);
  } catch (error) {
    return `drop-in "${path}": ${messageOf(error)}`;
  }
  return tellSystemd(context, ["daemon-reload"]);
}

/** Removes the drop-in, which returns the unit to systemd's control; null on success. */
async function removeOverride(context: SystemctlContext, unit: string): Promise<string | null> {
  const path = overridePath(unit);
  if (!existsSync(path)) return null;
  try {
    await rm(path);
    await rmdir(dirname(path)).catch(() => {}); // Others may have drop-ins there.
  } catch (error) {
    return `drop-in "${path}": ${messageOf(error)}`;
  }
  return tellSystemd(context, ["daemon-reload"]);
}

// Queries about units and commands to systemd, through `systemctl`.

/** Exists where systemd is the first process; source: sd_booted(3). */
export const SYSTEMD_RUNS = "/run/systemd/system";

/** The part of a `ResourceAgentContext` that a query to systemd needs. */
type SystemctlContext = Pick<ResourceAgentContext, "run">;

interface UnitState {
  readonly kind: "unit";
  /** The unit's own name, which differs when an alias was asked for. */
  readonly id: string;
  readonly load: string;
  readonly active: string;
  readonly sub: string;
  /** The result of its last run, such as `exit-code` or `start-limit-hit`. */
  readonly result: string;
  /** `enabled`, `disabled`, `static`, …; "" when there is no file. */
  readonly fileState: string;
  readonly canReload: boolean;
  /** True when the file on disk differs from the one that systemd has read. */
  readonly needsDaemonReload: boolean;
  /** The unit's files, drop-ins included. */
  readonly files: readonly string[];
}

/** The answer to a query to systemd; `unknown`: it could not be asked, with the OCF status. */
type UnitAnswer =
  | UnitState
  | { readonly kind: "unknown"; readonly status: number; readonly reason: string };

const PROPERTIES: readonly string[] = [
  "Id",
  "LoadState",
  "ActiveState",
  "SubState",
  "Result",
  "UnitFileState",
  "CanReload",
  "NeedDaemonReload",
  "FragmentPath",
  "DropInPaths",
];

/** Parses what `systemctl show` prints for `PROPERTIES`, in any order. */
export function parseUnitState(text: string): UnitState {
  const value = (name: string) => new RegExp(`^${name}=(.*)$`, "m").exec(text)?.[1] ?? "";
  const files = [value("FragmentPath"), ...value("DropInPaths").split(" ")];
  return {
    kind: "unit",
    id: value("Id"),
    load: value("LoadState"),
    active: value("ActiveState"),
    sub: value("SubState"),
    result: value("Result"),
    fileState: value("UnitFileState"),
    canReload: value("CanReload") === "yes",
    needsDaemonReload: value("NeedDaemonReload") === "yes",
    files: files.filter((path) => path !== ""),
  };
}

/** Asks systemd about a unit; one that does not exist has the load state `not-found`. */
export async function showUnit({ run }: SystemctlContext, unit: string): Promise<UnitAnswer> {
  const result = await run("systemctl", ["show", `--property=${PROPERTIES.join(",")}`, "--", unit]);
  if (result.kind === "notSpawned") {
    const reason = `systemctl: ${result.reason}`;
    return { kind: "unknown", status: OCF_STATUS.notInstalled, reason };
  }
  if (result.kind === "timedOut") {
    const reason = `unit "${unit}": systemctl show gave no answer in time`;
    return { kind: "unknown", status: OCF_STATUS.error, reason };
  }
  if (result.status === 0) return parseUnitState(result.stdout);
  const isAbsent = /not been booted with systemd/.test(result.stderr);
  const status = isAbsent ? OCF_STATUS.notInstalled : OCF_STATUS.error;
  return { kind: "unknown", status, reason: `systemctl show ${unit}: ${result.stderr}` };
}

/** Runs a systemctl command; null on success, else the reason. */
export async function tellSystemd(
  { run }: SystemctlContext,
  words: readonly string[],
): Promise<string | null> {
  const result = await run("systemctl", words);
  if (isDone(result)) return null;
  const found = result.kind === "exited" ? result.stderr.trim() || `status ${result.status}` : "";
  const how =
    result.kind === "notSpawned" ? result.reason : found || "did not finish within its timeout";
  return `systemctl ${words.join(" ")}: ${how}`;
}
