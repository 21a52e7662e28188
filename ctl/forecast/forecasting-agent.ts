/**
 * Wraps the agent for commands that change something. Before each request, the user is told what it
 * stops or moves, and is asked to agree if that is more than was requested.
 */

import {
  type Change,
  type ClusterStatus,
  type Command,
  isForResourceAgents,
  type SchedulerInput,
} from "../../agent/core/model/index.ts";
import { messageOf, visibleLine } from "../../base/index.ts";
import type { AgentClient, Applied, ApplyOptions } from "../agent-client/connect.ts";
import { CtlError, EXIT, failed, orError } from "../ctl-error.ts";
import type { Terminal } from "../session.ts";
import { intentOfChanges } from "./intent.ts";
import {
  type Disruption,
  findDataHazards,
  findHazards,
  type Hazard,
  type Impact,
  listMoves,
  listStarts,
  renderAskedFor,
  renderSideEffects,
} from "./judge-impact.ts";

/** Longest wait for a forecast: an agent that takes longer would delay the change as much. */
const FORECAST_MAX_MS = 10_000;

/**
 * Longest wait for nodes to check themselves. That takes a second unless they are busy. Then
 * earlier results have to do, because the command may be the fix for their trouble. A restart waits
 * longer, because its server might not come back.
 */
const INSPECTION_MAX_MS = 2000;

/** Commands after which something may stop or move. */
const MOVING: ReadonlySet<Command["kind"]> = new Set([
  "cleanup",
  "refresh",
  "failcountReset",
  "restartResource",
  "setTransientAttributes",
  "stopNode",
]);

/** The terminal for forecasts and questions, and whether the user has agreed beforehand. */
export interface Audience {
  readonly terminal: Terminal;
  /** `--yes`: the person agrees to all side effects. */
  readonly isAgreed: boolean;
}

/** The person has answered no when a host was about to step aside. */
export class MoveDeclined extends CtlError {}

/** The same agent, but the effects of changes and commands are announced first. */
export function forecastingAgent(agent: AgentClient, audience: Audience): AgentClient {
  // An order to step aside is repeated while it lasts, and announced once.
  const announced = new Map<string, Promise<void>>();
  return {
    ...agent,
    stepAside: async (order) => {
      if (!announced.has(order.id))
        announced.set(order.id, announceLeaving(agent, order.node, audience));
      await announced.get(order.id);
      return agent.stepAside(order);
    },
    apply: async (changes, how = {}) => {
      if (how.isDryRun === true) return agent.apply(changes, how);
      if (how.isUndo === true) return agent.apply(changes, { ...how, isAgreed: true });
      return announceThenApply(agent, changes, how, audience);
    },
    runCommand: async (command) => {
      await announceCommand(agent, command, audience);
      return agent.runCommand(command);
    },
  };
}

/** Warns, and asks if a person can answer, before clients leave the node that has their data. */
async function announceLeaving(agent: AgentClient, node: string, audience: Audience) {
  const { terminal, isAgreed } = audience;
  const { resources, findings, nodes } = await agent.getStatus();
  if (!resources.some((one) => one.address && one.nodes.includes(node))) return;
  const others = nodes.filter(({ name }) => name !== node);
  const hazards = others.flatMap(({ name }) => findDataHazards(findings, name));
  for (const { text } of hazards) terminal.err(`Warning: ${visibleLine(text)}`);
  if (hazards.length > 0 && !isAgreed && (await terminal.ask?.("Continue? [y/N] ")) === false)
    throw new MoveDeclined(EXIT.failed, `not done: the virtual IP stays on ${node}`);
}

async function announceThenApply(
  agent: AgentClient,
  changes: readonly Change[],
  how: ApplyOptions,
  audience: Audience,
): Promise<Applied> {
  const isAsked = audience.terminal.ask !== undefined && !audience.isAgreed;
  // Without a user to agree, a move to a node that is not ready is refused, and so not announced.
  const withArrivals = !isAsked && !audience.isAgreed && how.isForced !== true;
  let input: SchedulerInput | null = null;
  let impact: Impact | null = null;
  let before: Promise<ClusterStatus> | undefined;
  const forecast = async () => {
    // The agents' own checks belong to the change, and need not be made twice.
    const options = { ...how, isDryRun: true, isForced: true, withArrivals };
    const dryRun = await agent.apply(changes, options);
    input = dryRun.input;
    // Asked now, while the agent has a plan for its answer: during the move it would need one.
    if (!isAsked && dryRun.decisions.some(({ what }) => what === "move" || what === "migrate")) {
      before = agent.getStatus();
      before.catch(() => {}); // Reported below, if it is needed.
    }
    impact = await forecastChanges(agent, changes, dryRun);
    return impact;
  };
  // A change that would be refused must not be announced. The forecast does not ask the agents.
  const check = async () => {
    if (changes.some(isForResourceAgents)) await agent.apply(changes, { ...how, isDryRun: true });
  };
  const isFinal = changes.some(({ kind }) => kind === "deleteResource");
  const listHazards = async (seen: Impact | null) =>
    seen === null ? [] : hazardsOf(agent, listMoves(seen), before);
  const questions = {
    forecast,
    check,
    isFinal,
    listHazards: isAsked ? listHazards : async () => [],
  };
  const isHazardAgreed = await announceAndAsk(audience, questions);
  const isAgreed = audience.isAgreed || isHazardAgreed || (withArrivals && input !== null);
  const applied = await agent.apply(changes, { ...how, ...(isAgreed ? { isAgreed } : {}) });
  // If no question is asked, hazards cannot stop the move, so they are shown after it.
  const hazards = isAsked ? null : await inTime(() => listHazards(impact), audience.terminal);
  for (const { text } of hazards === "late" ? [] : (hazards ?? []))
    audience.terminal.err(`Warning: ${text}`);
  return { ...applied, input: applied.input ?? input };
}

/** Announces the effects of a command and asks if needed, without running the command. */
export async function announceCommand(
  agent: AgentClient,
  command: Command,
  audience: Audience,
): Promise<void> {
  if (!MOVING.has(command.kind)) return;
  const forecast = () => forecastCommand(agent, command);
  const isRestart = command.kind === "restartResource";
  const listHazards = async (impact: Impact): Promise<readonly Hazard[]> => {
    const starts = isRestart ? listStarts(impact) : listMoves(impact);
    // The agent inspects the nodes itself before a change, but not before a command. A user who has
    // agreed to everything gets the known results and does not wait for a check.
    const limitMs = isRestart ? FORECAST_MAX_MS : INSPECTION_MAX_MS;
    if (!audience.isAgreed) await inspectTargets(agent, starts, limitMs);
    return hazardsOf(agent, starts);
  };
  await announceAndAsk(audience, { forecast, listHazards, isRefusedByHazards: isRestart });
}

/**
 * For a plan: the warnings of a command that would leave clients without service. Something would
 * run nowhere, or would start on a node that is not ready.
 */
export async function listDangers(agent: AgentClient, impact: Impact): Promise<readonly string[]> {
  const starts = listStarts(impact);
  if (agent.isForReaders !== true) await inspectTargets(agent, starts, INSPECTION_MAX_MS);
  const hazards = await hazardsOf(agent, starts);
  const isStopping = impact.disruptions.some(({ isLast, isAskedFor }) => isLast && !isAskedFor);
  return [...(isStopping ? [renderSideEffects(impact)] : []), ...hazards.map(({ text }) => text)];
}

/** Asks for the state of the nodes only when something starts there. */
async function hazardsOf(
  agent: AgentClient,
  starts: readonly Disruption[],
  known?: Promise<ClusterStatus>,
): Promise<readonly Hazard[]> {
  return starts.length === 0 ? [] : findHazards(starts, await (known ?? agent.getStatus()));
}

/** Makes the nodes on which something starts check now whether they are ready for it. */
async function inspectTargets(
  agent: AgentClient,
  starts: readonly Disruption[],
  limitMs: number,
): Promise<void> {
  const targets = new Set(starts.flatMap(({ to }) => (to === null ? [] : [to])));
  // Errors are ignored: the earlier results are then still the best available.
  await within(limitMs, Promise.all([...targets].map((node) => orError(agent.inspectNow(node)))));
}

/** The result of the work, or "late" after the limit; the work itself goes on. */
async function within<Result>(limitMs: number, work: Promise<Result>): Promise<Result | "late"> {
  let timer: NodeJS.Timeout | undefined;
  const late = new Promise<"late">((resolve) => {
    timer = setTimeout(() => resolve("late"), limitMs);
  });
  return Promise.race([work, late]).finally(() => clearTimeout(timer));
}

interface Questions {
  readonly forecast: () => Promise<Impact | null>;
  /** Throws when the request would be refused. */
  readonly check?: () => Promise<unknown>;
  /** Obstacles on the nodes where something would start. */
  readonly listHazards: (impact: Impact) => Promise<readonly Hazard[]>;
  /** A running resource would not come back: without a user to agree to that, nothing is done. */
  readonly isRefusedByHazards?: boolean;
  /**
   * Resources are deleted: a person is asked even if nothing else is touched. Resources that need
   * them lose their constraints and keep running, so no side effect gives a warning.
   */
  readonly isFinal?: boolean;
}

/**
 * Announces the effects, asks if a person can answer, and forecasts again after the answer, because
 * the cluster may have changed meanwhile. Throws if the answer is no. True: the user agreed to a
 * move to a node that is not ready.
 */
async function announceAndAsk(
  { terminal, isAgreed }: Audience,
  { forecast, check, listHazards, isFinal = false, isRefusedByHazards = false }: Questions,
): Promise<boolean> {
  let agreed: string | null = null;
  let isHazardAgreed = false;
  for (;;) {
    const seen = await inTime(async () => {
      const impact = await forecast();
      return impact === null ? null : { impact, hazards: await listHazards(impact) };
    }, terminal);
    if (seen === "late" && !isAgreed && (await terminal.ask?.("Continue? [y/N] ")) === false) {
      throw failed("not done: nothing was changed");
    }
    if (seen === null || seen === "late") return isHazardAgreed;
    const { impact, hazards } = seen;
    const [asked, others] = [renderAskedFor(impact), renderSideEffects(impact)];
    // Past durations do not change what the user has agreed to.
    const key = JSON.stringify(impact.disruptions);
    if (key === agreed) return isHazardAgreed;
    if (agreed === null && `${asked}${others}` !== "") await check?.();
    if (asked !== "") terminal.err(asked);
    for (const word of [...(others === "" ? [] : [others]), ...hazards.map(({ text }) => text)]) {
      terminal.err(`Warning: ${word}`);
    }
    const isHarmless = others === "" && hazards.length === 0 && !(isFinal && asked !== "");
    if (isHarmless || isAgreed) return isHazardAgreed;
    if (terminal.ask === undefined) {
      if (!isRefusedByHazards || !hazards.some(({ isOfStart }) => isOfStart)) return isHazardAgreed;
      throw failed("not done: nothing was changed (--yes does it anyway)");
    }
    if (!(await terminal.ask("Continue? [y/N] "))) {
      throw failed("not done: nothing was changed");
    }
    agreed = key;
    isHazardAgreed = hazards.length > 0;
  }
}

/** The forecast; null if it is empty or fails. The change itself reports a refusal. */
async function inTime<Seen>(
  forecast: () => Promise<Seen | null>,
  terminal: Terminal,
): Promise<Seen | "late" | null> {
  try {
    const seen = await within(FORECAST_MAX_MS, forecast());
    if (seen === "late") terminal.err("Warning: could not tell in time what this stops");
    return seen;
  } catch (error) {
    if (error instanceof CtlError) return null;
    terminal.err(`Warning: the effects of this command are unknown: ${messageOf(error)}`);
    return null;
  }
}

async function forecastChanges(
  agent: AgentClient,
  changes: readonly Change[],
  { decisions, input }: Applied,
): Promise<Impact | null> {
  // Most changes disrupt nothing, and need not wait for a simulation.
  const isHarmless = decisions.every(({ what }) => what === "leave" || what === "start");
  if (input === null || isHarmless) return null;
  const [{ input: present }, { judgeImpact }] = await Promise.all([
    agent.apply([], { isDryRun: true }),
    import("./judge-impact.ts"),
  ]);
  if (present === null) return null;
  const nodes = input.nodes.map(({ name }) => name);
  // Of the second answer only the configuration counts: what has happened since is not an effect.
  const { cib } = present;
  return judgeImpact({ ...input, cib }, input, intentOfChanges(changes, cib, nodes));
}

async function forecastCommand(agent: AgentClient, command: Command): Promise<Impact | null> {
  const [{ input }, { localNode }, { judgeCommand }] = await Promise.all([
    agent.apply([], { isDryRun: true }),
    agent.getStatus(),
    import("./judge-impact.ts"),
  ]);
  return input === null ? null : judgeCommand(input, command, localNode);
}
