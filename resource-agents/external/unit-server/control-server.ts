/**
 * The actions for a unit that is a server. Unlike a plain unit it has started only once it listens,
 * and it keeps its own `Restart=`: the agent watches its process, as for the built-in servers.
 */
import { OCF_STATUS } from "../../../base/index.ts";
import { showHostPort, unlessStopping } from "../../../linux/host-checks/index.ts";
import { fetchPage } from "../../../linux/web-checks/index.ts";
import {
  failed,
  type ResourceAgentContext,
  type ResourceAgentResult,
  SUCCEEDED,
} from "../../contract.ts";
import { deadlineOf } from "../../server-process/processes/end-server.ts";
import { isStopped } from "../../server-process/processes/find-processes.ts";
import { explain, notLoaded, stop as stopUnit, tellSystemd } from "../systemd-unit.ts";
import { awaitsFiles } from "./awaited-files.ts";
import { pickComplaint, readJournal } from "./server-words.ts";
import type { UnitPage, UnitSettings } from "./settings.ts";
import {
  askUnit,
  findMainPid,
  isRunning,
  listClientSockets,
  listLoopbackSockets,
  listProcesses,
  recallUnit,
  type UnitFacts,
} from "./unit-facts.ts";
import { listSocketUnits } from "./unit-paths.ts";

const POLL_MS = 50;
/**
 * Longest wait, after the first port has opened, for the other ports and for a page. Then the start
 * has succeeded anyway, because the operator may have retired them.
 */
const WARM_UP_MAX_MS = 3000;
/** Some servers open their ports first, and then compile their configuration. */
const ANSWER_MAX_MS = 10_000;
/** A server may close its ports for a moment when it reads its files by itself. */
const CLOSED_MAX_MS = 300;
/** A unit that somebody else has started gets this long to listen, when it is first found. */
const STARTING_MAX_MS = 15_000;
/** A reload by a signal returns at once. A server that its new files end does so in this time. */
const RELOADED_MS = 500;
/** Some servers close their ports for as long as a reload takes. */
const RELOADING_MAX_MS = 30_000;
/** A start fails after this time if the unit has no process, or has its ports only on loopback. */
const HOPELESS_MS = 3000;
/** Without dependencies: lb-handover@ is for the stops of others, and waits for this agent. */
const STOP_MODE = ["--job-mode=ignore-dependencies"];

/** A unit with its parameters, for one action. */
export interface UnitServer {
  readonly context: ResourceAgentContext;
  readonly unit: string;
  readonly settings: UnitSettings;
}

export async function start(server: UnitServer): Promise<ResourceAgentResult> {
  const { context, unit, settings } = server;
  if (awaitsFiles(context.runFolder, context.resource)) {
    return failed(OCF_STATUS.notInstalled, `${unit} waits for its files, which the join brings`);
  }
  let facts = await askUnit(context, unit);
  const sockets = listSocketUnits(facts, settings);
  // A deployment may have brought the unit's files.
  if (facts && (facts.needsDaemonReload || facts.load !== "loaded" || sockets.length > 0)) {
    await tellSystemd(context, ["daemon-reload"]);
    facts = await askUnit(context, unit);
  }
  if (facts === null) return unanswered(unit);
  if (facts.load !== "loaded") return failed(OCF_STATUS.notInstalled, notLoaded(unit, facts));
  // Recoveries must not add up to systemd's own limit of starts: the cluster counts failures.
  if (!isRunning(facts)) await tellSystemd(context, ["reset-failed", "--", unit, ...sockets]);
  const sinceWallMs = Date.now();
  const refused = await tellSystemd(context, ["start", "--", ...sockets, unit]);
  const problem = await untilServing(server);
  if (problem === null) return SUCCEEDED;
  // Only systemd can say that a unit which this one requires is missing.
  const [lacking] = /Unit \S+ (?:not found|is masked)/.exec(refused ?? "") ?? [];
  if (lacking !== undefined) return failed(OCF_STATUS.error, `${problem}: ${lacking}`);
  return withServerWords(server, problem, sinceWallMs);
}

/** Its socket units stop first, because the next client would start the service again. */
export async function stop({ context, unit, settings }: UnitServer): Promise<ResourceAgentResult> {
  const sockets = listSocketUnits(await recallUnit(context, unit), settings);
  if (sockets.length > 0) await tellSystemd(context, ["stop", ...STOP_MODE, "--", ...sockets]);
  return stopUnit(context, unit, STOP_MODE);
}

/** Null once it serves, else the reason why it does not. */
async function untilServing({ context, unit, settings }: UnitServer): Promise<string | null> {
  const endsAtMs = deadlineOf(context);
  let [invocation, warmAtMs] = ["", Number.POSITIVE_INFINITY];
  let hopeUntilMs = performance.now() + HOPELESS_MS;
  for (;;) {
    const facts = await recallUnit(context, unit);
    if (facts === null) return unanswered(unit).reason;
    invocation ||= facts.invocation;
    if (facts.invocation !== invocation || !isRunning(facts)) return `${unit} did not start`;
    const sockets = listClientSockets(facts, settings.ports);
    const isOver = context.signal.aborted || performance.now() >= endsAtMs;
    if (sockets.length > 0) {
      warmAtMs = Math.min(warmAtMs, performance.now() + WARM_UP_MAX_MS);
      if (isOver || performance.now() >= warmAtMs) return null;
      const isOpen = settings.ports.every((port) => sockets.some((one) => one.port === port));
      if (isOpen && (await hasPage(settings.pages[0], endsAtMs))) return null;
    } else {
      const cause = explainHopeless(unit, facts, settings);
      if (cause === null) hopeUntilMs = performance.now() + HOPELESS_MS;
      if (isOver || performance.now() > hopeUntilMs) return cause ?? explainDeaf(unit, settings);
    }
    await context.wait(POLL_MS);
  }
}

/** The reason why a unit without a port for clients will open none; null: it still may. */
function explainHopeless(unit: string, facts: UnitFacts, { ports }: UnitSettings): string | null {
  if (facts.isContainer) return null;
  if (listProcesses(facts).length === 0) return `unit "${unit}": has started no process`;
  const [local] = listLoopbackSockets(facts, ports);
  if (local === undefined) return null;
  const place = showHostPort(local.ip, local.port);
  return `unit "${unit}": listens only on ${place}, expected all addresses`;
}

/** Some servers open their ports before they have read their routes, and answer 404 meanwhile. */
async function hasPage(page: UnitPage | undefined, endsAtMs: number): Promise<boolean> {
  if (page === undefined) return true;
  const url = new URL(`${page.speaks}://${showHostPort("127.0.0.1", page.port)}${page.path}`);
  const timeoutMs = Math.max(POLL_MS, Math.min(ANSWER_MAX_MS, endsAtMs - performance.now()));
  const answer = await fetchPage(url, { timeoutMs, wants: "head", host: page.site || null });
  return answer.kind === "answered" && answer.status !== 404;
}

/** It sends no request: a slow backend is no reason to restart a server. */
export async function monitor(server: UnitServer): Promise<ResourceAgentResult> {
  const { context, unit, settings } = server;
  const [closedUntilMs, deadlineMs] = [performance.now() + CLOSED_MAX_MS, deadlineOf(context)];
  for (;;) {
    const facts = await askUnit(context, unit);
    if (facts === null) return unanswered(unit);
    if (facts.load === "not-found" && !isRunning(facts) && context.isProbe) {
      return failed(OCF_STATUS.notInstalled, notLoaded(unit, facts));
    }
    const isGone = facts.active === "inactive" || facts.active === "failed";
    if (isGone) return failed(OCF_STATUS.notRunning, explain(unit, facts));
    const isStarting = context.isProbe && ageOf(facts) < STARTING_MAX_MS && !context.signal.aborted;
    if (isRunning(facts)) {
      const problem = explainProcesses(unit, facts);
      if (problem !== null) return failed(OCF_STATUS.error, problem);
      const listens = listClientSockets(facts, settings.ports).length > 0;
      if (listens || facts.active === "reloading") return SUCCEEDED;
      const sinceChangeMs = ageOf({ startedAtMs: facts.changedAtMs });
      const isReloading = facts.hasReloaded && sinceChangeMs < RELOADING_MAX_MS;
      const mayOpen =
        (isStarting || (isReloading && performance.now() < deadlineMs)) && !context.signal.aborted;
      if (!mayOpen && performance.now() >= closedUntilMs) {
        return failed(OCF_STATUS.error, explainDeaf(unit, settings));
      }
    } else if (!isStarting) return failed(OCF_STATUS.error, explain(unit, facts));
    await context.wait(POLL_MS);
  }
}

/** systemd may not have noticed the end of the main process yet, and never notices SIGSTOP. */
function explainProcesses(unit: string, facts: UnitFacts): string | null {
  if (facts.mainPid !== 0 && findMainPid(facts, []) === 0) {
    return `unit "${unit}": its process ${facts.mainPid} has ended`;
  }
  const pids = listProcesses(facts);
  const isFrozen = pids.length > 0 && pids.every((pid) => isStopped({ pid }));
  return isFrozen ? `unit "${unit}": its processes are stopped by a signal` : null;
}

export async function reload(server: UnitServer): Promise<ResourceAgentResult> {
  const { context, unit } = server;
  const facts = await askUnit(context, unit);
  if (facts === null) return unanswered(unit);
  if (!isRunning(facts)) return failed(OCF_STATUS.notRunning, explain(unit, facts));
  if (!facts.canReload) {
    return failed(OCF_STATUS.unimplemented, `unit "${unit}": has no ExecReload; restart it`);
  }
  const sinceWallMs = Date.now();
  const refused = await unlessStopping(context, unit, tellSystemd(context, ["reload", "--", unit]));
  if (refused === "stopping") return SUCCEEDED; // The start after that stop reads the files.
  if (refused !== null) return withServerWords(server, `${unit} did not reload`, sinceWallMs);
  const problem = await untilReloaded(server, facts);
  return problem === null ? SUCCEEDED : withServerWords(server, problem, sinceWallMs);
}

/** Null once the same run of the unit has had a port open for a while, else what has happened. */
async function untilReloaded({ context, unit, settings }: UnitServer, before: UnitFacts) {
  const endsAtMs = deadlineOf(context);
  for (let openMs = 0; openMs < RELOADED_MS; ) {
    await context.wait(POLL_MS);
    const facts = await recallUnit(context, unit);
    if (facts?.invocation !== before.invocation || !isRunning(facts)) {
      return `${unit} ended right after its reload`;
    }
    const isOpen = listClientSockets(facts, settings.ports).length > 0;
    const isOver = context.signal.aborted || performance.now() >= endsAtMs;
    if (isOver) return isOpen ? null : explainDeaf(unit, settings);
    openMs = isOpen ? openMs + POLL_MS : 0;
  }
  return null;
}

async function withServerWords({ context, unit }: UnitServer, problem: string, sinceMs: number) {
  const said = pickComplaint(await readJournal(context, unit, sinceMs));
  const more = said === "" ? `; see "journalctl -u ${unit}"` : `: ${said}`;
  return failed(OCF_STATUS.error, problem + more);
}

/** Time since the unit began to start. */
export function ageOf({ startedAtMs }: Pick<UnitFacts, "startedAtMs">): number {
  return Number(process.hrtime.bigint() / 1_000_000n) - startedAtMs;
}

function explainDeaf(unit: string, { ports }: UnitSettings): string {
  return `unit "${unit}": listens on no port for clients, expected ${ports.join(", ")}`;
}

function unanswered(unit: string): ResourceAgentResult {
  return failed(OCF_STATUS.error, `unit "${unit}": systemctl show gave no answer`);
}
