/**
 * Tries each monitor that a change adds or alters before the change is made, so that an accepted
 * monitor works. The monitor is run once, with its new definition, where its resource runs. An
 * agent that knows which parameters a check level needs also checks those, even for a resource that
 * is not running yet.
 */
import { canonicalJson, OCF_STATUS } from "../../../base/index.ts";
import {
  type ApiReply,
  type ApiRequest,
  type Cib,
  listPrimitives,
  type MonitorTrial,
  type OperationRequest,
  type Primitive,
  type Problem,
  renderResourceAgentName,
} from "../../core/model/index.ts";
import { withinMs } from "../clock/index.ts";
import { TRIAL_MAX_MS } from "../monitor-trials.ts";
import type { ResourceAgentCatalogue } from "./agent-catalogue.ts";

/** A change with more monitors is an import: the first ones serve as a sample. */
const TRIALS_MAX = 16;

/** Time for an answer on top of the monitor's timeout, in ms: an agent may have to be killed. */
const ANSWER_MAX_MS = 3000;

export interface MonitorCheckPorts {
  readonly agents: ResourceAgentCatalogue;
  readonly handle: (request: ApiRequest) => Promise<ApiReply>;
  /** Time allowed for an answer on top of the monitor's timeout; absent: 3 s. */
  readonly answerMaxMs?: number;
}

/** The configurations before and after changes, and their effect on monitors. */
export interface PlannedMonitors {
  readonly before: Cib;
  readonly after: Cib;
  /** Monitors that begin or change for resources that run. */
  readonly trials: readonly MonitorTrial[];
}

/** One problem for each monitor that cannot work. */
export async function checkMonitors(
  { before, after, trials }: PlannedMonitors,
  ports: MonitorCheckPorts,
): Promise<readonly Problem[]> {
  const unable = await Promise.all(
    changedPrimitives(before, after).map((one) => askForParameters(one, after, ports.agents)),
  );
  const known = new Set(unable.flat().map(({ path }) => path));
  const open = trials.filter(({ order }) => !known.has(pathOf(order.resource)));
  const planned = await Promise.all(open.map((trial) => addPlain(trial, before, ports.agents)));
  const failed = await Promise.all(
    planned
      .flat()
      .slice(0, TRIALS_MAX)
      .map((trial) => tryInTime(trial, ports)),
  );
  return [...unable, ...failed].flat();
}

/** Primitives whose monitors may differ from before. */
function changedPrimitives(before: Cib, after: Cib): readonly Primitive[] {
  const textOf = (cib: Cib, { agent, parameters, operations }: Primitive): string =>
    canonicalJson([agent, parameters, operations, cib.operationDefaults]);
  const known = new Map(listPrimitives(before).map((one) => [one.id, textOf(before, one)]));
  return listPrimitives(after).filter((one) => known.get(one.id) !== textOf(after, one));
}

async function askForParameters(
  { id, agent: name, parameters, operations }: Primitive,
  { operationDefaults }: Cib,
  agents: ResourceAgentCatalogue,
): Promise<readonly Problem[]> {
  const levels = operations
    .filter((operation) => operation.name === "monitor")
    .map(({ options }) => options["OCF_CHECK_LEVEL"] ?? operationDefaults["OCF_CHECK_LEVEL"] ?? "")
    .map((level) => (/^\d+$/.test(level) ? Number(level) : 0));
  const checkLevel = Math.max(0, ...levels);
  if (checkLevel === 0) return [];
  const agent = await agents.find(renderResourceAgentName(name));
  // To other agents a check level of their validation means something else.
  if (typeof agent === "string" || agent.findDeep === undefined) return [];
  const { status, reason } = await agents.validate(agent, { resource: id, parameters, checkLevel });
  // Any other failure is this host's own, and may not occur on the other.
  if (status !== OCF_STATUS.notConfigured) return [];
  return [problemOf(id, `monitor with OCF_CHECK_LEVEL=${checkLevel}`, reason)];
}

/** A trial, with a plain monitor that passes whenever the resource itself works. */
interface PlannedTrial extends MonitorTrial {
  readonly plain: OperationRequest;
}

/**
 * Adds the plain monitor. For a load balancer it uses the former parameters, because the page
 * fetched so far shows whether the server works: with a wrong new page it would be restarted, and
 * fail on both nodes. Monitors of other agents may pass only after the restart, so before a restart
 * only deep ones are tried. Empty: this monitor is not tried.
 */
async function addPlain(
  trial: MonitorTrial,
  before: Cib,
  agents: ResourceAgentCatalogue,
): Promise<readonly PlannedTrial[]> {
  const { order, isRestarted = false } = trial;
  const plain = { ...order, checkLevel: 0, timeoutMs: TRIAL_MAX_MS };
  const agent = await agents.find(renderResourceAgentName(order.agent));
  const isBalancer = typeof agent !== "string" && agent.findDeep !== undefined;
  const former = listPrimitives(before).find(({ id }) => id === order.resource);
  if (isBalancer && former !== undefined) {
    return [{ ...trial, plain: { ...plain, parameters: former.parameters } }];
  }
  return isRestarted && order.checkLevel === 0 ? [] : [{ ...trial, plain }];
}

/** Tries a monitor. A missing or late answer counts as no problem. */
async function tryInTime(
  trial: PlannedTrial,
  { handle, answerMaxMs = ANSWER_MAX_MS }: MonitorCheckPorts,
): Promise<readonly Problem[]> {
  const limitMs = Math.min(trial.order.timeoutMs, TRIAL_MAX_MS) + answerMaxMs;
  return (await withinMs(tryOnce(trial, handle), limitMs)) ?? [];
}

async function tryOnce(
  { node, order, plain, isRestarted = false }: PlannedTrial,
  handle: MonitorCheckPorts["handle"],
): Promise<readonly Problem[]> {
  const ask = async (asked: OperationRequest): Promise<string | undefined> => {
    const reply = await handle({ kind: "tryMonitor", node, order: asked });
    // A node of an older release does not try: its monitors are accepted untested.
    return reply.kind === "done" ? reply.notes[0] : undefined;
  };
  const problem = await ask(order);
  if (problem === undefined) return [];
  // If a plain monitor with enough time fails too, it is the resource that does not work.
  if ((await ask(plain)) !== undefined) return [];
  const { resource, intervalMs, checkLevel } = order;
  const level = checkLevel === 0 ? "" : ` OCF_CHECK_LEVEL=${checkLevel}`;
  const found = `monitor interval=${intervalMs / 1000}s${level}`;
  const where = isRestarted ? `${node}, before the restart that this change causes` : node;
  return [problemOf(resource, found, `fails on ${where}: ${problem}`)];
}

function problemOf(resource: string, found: string, reason: string): Problem {
  const expected = `${reason} (--force accepts it anyway)`;
  return { code: "monitor-fails", path: pathOf(resource), found, expected };
}

function pathOf(resource: string): string {
  return `resource "${resource}"`;
}
