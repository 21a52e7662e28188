/**
 * `lb-ocf NAME ACTION`: runs one action of a built-in agent as an OCF executable (resource agent
 * API 1.1). Parameters come as OCF_RESKEY_*; the reason goes to standard error as
 * `ocf-exit-reason:…`.
 */
import { messageOf, OCF_STATUS, visibleLine, visibleText } from "../base/index.ts";
import { runCommand, waitMs } from "../linux/child-process.ts";
import { ipCommandTable } from "../linux/network/ip-command.ts";
import type { ResourceAgent, ResourceAgentContext, ResourceAgentResult } from "./contract.ts";
import { failed, SUCCEEDED } from "./contract.ts";
import { findBuiltInResourceAgent, listBuiltInResourceAgents, renderMetadataXml } from "./index.ts";

const TIMEOUT_DEFAULT_MS = 20_000;
const PARAMETER_PREFIX = "OCF_RESKEY_";

async function main(): Promise<void> {
  const [, , name = "", action = ""] = process.argv;
  const agent = findBuiltIn(name);
  if (agent === null) {
    const known = listBuiltInResourceAgents().map(({ metadata }) => metadata.type);
    return finish(
      failed(OCF_STATUS.invalidParameter, `agent "${name}": expected one of ${known.join(", ")}`),
    );
  }
  if (action === "meta-data") {
    process.stdout.write(renderMetadataXml(agent.metadata));
    return;
  }
  if (["usage", "help", "methods"].includes(action)) {
    process.stdout.write(`usage: ${name} {${actionNames(agent).join("|")}}\n`);
    return;
  }
  const context = makeContext(agent, process.env);
  finish(await perform(agent, action, context));
}

/** A name without provider may have any of these, in this order, as in Pacemaker's short names. */
const PROVIDERS = ["heartbeat", "pacemaker", "lb"];

/** `pacemaker:Dummy` names the provider too. */
function findBuiltIn(name: string): ResourceAgent | null {
  const [first = "", second] = name.replace(/^ocf:/, "").split(":");
  if (second !== undefined) return findBuiltInResourceAgent(`ocf:${first}:${second}`);
  const found = PROVIDERS.map((provider) => findBuiltInResourceAgent(`ocf:${provider}:${first}`));
  return found.find((agent) => agent !== null) ?? null;
}

function perform(
  agent: ResourceAgent,
  action: string,
  context: ResourceAgentContext,
): Promise<ResourceAgentResult> | ResourceAgentResult {
  const actions = new Map([
    ["start", agent.start],
    ["stop", agent.stop],
    ["monitor", agent.monitor],
    ["status", agent.monitor],
    ["validate-all", agent.validate],
    ["reload", agent.reloadService ?? agent.reload],
    ["reload-agent", agent.reload],
    ["migrate_to", agent.migrateTo],
    ["migrate_from", agent.migrateFrom],
  ]);
  const act = actions.get(action);
  if (act !== undefined) return act(context);
  const expected = `expected one of ${actionNames(agent).join(", ")}`;
  return failed(OCF_STATUS.unimplemented, `action "${action}": not supported, ${expected}`);
}

function actionNames(agent: ResourceAgent): string[] {
  return [...new Set(agent.metadata.actions.map((action) => action.name))];
}

function makeContext(agent: ResourceAgent, environment: NodeJS.ProcessEnv): ResourceAgentContext {
  const timeoutMs = readCount(environment["OCF_RESKEY_CRM_meta_timeout"]) ?? TIMEOUT_DEFAULT_MS;
  const ending = new AbortController();
  setTimeout(() => ending.abort(), timeoutMs).unref();
  const { signal } = ending;
  const log = (line: string): void => {
    process.stderr.write(`${visibleText(line)}\n`);
  };
  return {
    resource: environment["OCF_RESOURCE_INSTANCE"] ?? agent.metadata.type,
    ...readVariables(environment),
    isProbe: readCount(environment["OCF_RESKEY_CRM_meta_interval"]) === 0,
    checkLevel: readCount(environment["OCF_CHECK_LEVEL"]) ?? 0,
    timeoutMs,
    isSupervised: false,
    signal,
    addresses: ipCommandTable({ log, signal }),
    run: (command, args, options) => runCommand(command, args, { ...options, signal }),
    wait: (ms) => waitMs(ms, signal),
    log,
    runFolder: environment["HA_RSCTMP"] ?? "/run/resource-agents",
  };
}

/** The parameters of the resource, and the facts of the cluster that come with the same prefix. */
function readVariables(environment: NodeJS.ProcessEnv) {
  const parameters: Record<string, string> = {};
  const meta: Record<string, string> = {};
  for (const [variable, value] of Object.entries(environment)) {
    if (value === undefined || !variable.startsWith(PARAMETER_PREFIX)) continue;
    const name = variable.slice(PARAMETER_PREFIX.length);
    (name.startsWith("CRM_meta_") ? meta : parameters)[name] = value;
  }
  return { parameters, meta };
}

function readCount(text: string | undefined): number | null {
  return text !== undefined && /^[0-9]{1,9}$/.test(text) ? Number(text) : null;
}

function finish({ status, reason }: ResourceAgentResult): void {
  if (reason !== SUCCEEDED.reason) sayReason(reason);
  process.exitCode = status;
}

function sayReason(reason: string): void {
  process.stderr.write(`ocf-exit-reason:${visibleLine(reason)}\n`);
}

main().catch((error: unknown) => {
  sayReason(messageOf(error));
  process.exitCode = OCF_STATUS.error;
});
