/**
 * Runs a drill through the agents, and measures it. The drill ends even if this process dies: the
 * agents undo what was done when they no longer hear from it.
 */
import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import {
  type Cib,
  type ClusterStatus,
  type DrillOrder,
  type DrillScenario,
  HOST_CRASH,
  isAddressAgent,
  WITHOUT_END_MS,
  withoutAdvice,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import { listPrimitivesFor, viewFromStatus } from "../../agent/core/scheduler/index.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { CtlError, failed } from "../ctl-error.ts";
import { type Counted, closeGap } from "./count-gaps.ts";
import { type PageProber, probeRepeatedly, shownPage } from "./probe-page.ts";

/** Time between two requests: a light load for a server, yet precise enough. */
const INTERVAL_MS = 20;
const LOOK_EVERY_MS = 500;
/** Time for requests before the drill begins, to confirm that the page is served. */
const WARM_UP_MS = 500;
const FIRST_ANSWER_EVERY_MS = 50;
/** Added to two token timeouts to give a lost agent, link or host the time to be noticed. */
const CUT_EXTRA_MS = 5000;
/** Longest wait for the cluster to settle. */
const LIMIT_MS = 90_000;
/** A host that was reset has to boot. */
const BOOT_MAX_MS = 900_000;

/** Everything that was measured; the JSON of the command. */
export interface DrillReport extends DrillPlan {
  readonly url: string;
  /** Longest time without an answer; null: the page never came back. */
  readonly outageMs: number | null;
  readonly requests: number;
  readonly lostRequests: number;
  /** Announcements of addresses by the node that took over. */
  readonly announcements: number;
  /** The longest outage while the service moved back; null: there was none. */
  readonly wayBackMs: number | null;
  readonly isKept: boolean;
  /** Reason why the drill ended early; "": it ran to its end. */
  readonly problem: string;
}

/** The calls of the agent that a drill needs. */
export type DrillAgent = Pick<AgentClient, "drill" | "getStatus" | "listEvents">;

export interface DrillRun {
  readonly plan: DrillPlan;
  readonly url: URL;
  /** User and host, for the journal. */
  readonly by: string;
  readonly tell: (line: string) => void;
  /** Aborted when the operator wants it to end. */
  readonly stop: AbortSignal;
}

/** Runs the drill. Throws `CtlError` if it cannot begin, in which case nothing was changed. */
export async function runDrill(agent: DrillAgent, run: DrillRun): Promise<DrillReport> {
  const page = probeRepeatedly({ url: run.url, intervalMs: INTERVAL_MS });
  try {
    await pause(WARM_UP_MS);
    // A page that hangs has no result until its first request times out.
    while (page.counted().requests === 0) await pause(FIRST_ANSWER_EVERY_MS);
    const { open } = page.counted();
    if (open !== null) throw failed(`${shownPage(run.url)} is not served: ${open.problem}`);
    return await strikeAndMeasure(agent, run, page);
  } finally {
    await page.end();
  }
}

async function strikeAndMeasure(
  agent: DrillAgent,
  run: DrillRun,
  page: PageProber,
): Promise<DrillReport> {
  const { plan, url, by, tell } = run;
  const { scenario, node, from, promisedMs } = plan;
  const id = randomUUID();
  const order = (to: string, wanted: DrillOrder): Promise<string> => agent.drill(to, wanted);
  const goOn = (): Promise<string> => order(from, { kind: "goOn", id });
  // Only this host can end a cut of the heartbeat early, so it makes the cut.
  const striker = scenario === "heartbeat-cut" ? from : node;
  const beganAt = Date.now();
  await order(from, { kind: "begin", id, scenario, by, promisedMs });
  let result: Readonly<Record<string, string>> = { problem: "it could not start" };
  let problem = "";
  let struck: Counted;
  try {
    await order(striker, { kind: "strike", id, scenario });
    tell(`Started: ${scenario} of ${node}`);
    problem = await untilOver(agent, run, page, goOn);
    // The way back begins with the order to end, which may be answered much later.
    struck = closeGap(page.counted());
    result = resultOf(struck, problem);
  } finally {
    // The failed node may be down; it forgets the drill by itself.
    await order(striker, { kind: "forget", id }).catch(ignoreRefusal);
    await order(from, { kind: "end", id, result }).catch(ignoreRefusal);
  }
  if (plan.movesService)
    tell(`Waiting until ${node} has the service back; Ctrl-C does not undo it`);
  while ((await goOn()) === "returning") await pause(LOOK_EVERY_MS);
  const all = closeGap(await page.end());
  const back = all.gaps.slice(struck.gapCount);
  const outageMs = longestMs(struck);
  const isServed = outageMs !== null && outageMs <= promisedMs;
  return {
    ...plan,
    url: shownPage(url),
    outageMs,
    requests: all.requests,
    lostRequests: all.lostRequests,
    announcements: await countAnnouncements(agent, plan, beganAt),
    wayBackMs: back.length === 0 ? null : longestMs({ ...all, gaps: back }),
    isKept: isServed && problem === "",
    problem,
  };
}

function ignoreRefusal(error: unknown): void {
  if (!(error instanceof CtlError)) throw error;
}

/** Waits until the cluster settles and the page is served; returns why it gave up, or "". */
async function untilOver(
  agent: DrillAgent,
  run: DrillRun,
  page: PageProber,
  goOn: () => Promise<unknown>,
): Promise<string> {
  const { plan, stop } = run;
  const { tokenTimeoutMs } = await agent.getStatus();
  const leastMs = leastTimes(tokenTimeoutMs)[plan.scenario];
  const limitMs = plan.scenario === "host-crash" ? BOOT_MAX_MS : LIMIT_MS;
  const beganAt = performance.now();
  let calmAt = Number.POSITIVE_INFINITY;
  for (;;) {
    if (stop.aborted) return "it was ended by the operator";
    const lastedMs = performance.now() - beganAt;
    const status = await agent.getStatus();
    calmAt = isCalm(status, plan) ? Math.min(calmAt, performance.now()) : Number.POSITIVE_INFINITY;
    await goOn();
    // A request that hangs is not counted yet, nor are those after it.
    const { open, servedAt } = page.counted();
    if (lastedMs >= leastMs && open === null && (servedAt ?? 0) > calmAt) return "";
    if (lastedMs > limitMs) return `the cluster did not settle within ${limitMs / 1000} s`;
    await pause(LOOK_EVERY_MS);
  }
}

/** Time that each failure needs to show its effect. */
function leastTimes(tokenTimeoutMs: number): Readonly<Record<DrillScenario, number>> {
  const noticedMs = 2 * tokenTimeoutMs + CUT_EXTRA_MS;
  return {
    switchover: 1000,
    "server-killed": 3000,
    "agent-killed": noticedMs,
    "heartbeat-cut": noticedMs,
    "host-crash": noticedMs,
  };
}

function isCalm({ nodes, pending, dc, resources }: ClusterStatus, plan: DrillPlan): boolean {
  const isThere = nodes.every(({ isOnline }) => isOnline);
  const isMoved = resources.some(({ nodes: on, clone }) => clone === "" && on.includes(plan.from));
  return isThere && pending.length === 0 && dc !== "" && (isMoved || !plan.movesService);
}

function resultOf(ended: Counted, problem: string): Readonly<Record<string, string>> {
  const outageMs = longestMs(ended);
  return {
    ...(outageMs === null ? {} : { outageMs: String(outageMs) }),
    lostRequests: String(ended.lostRequests),
    requests: String(ended.requests),
    ...(problem === "" ? {} : { problem }),
  };
}

/** The longest gap; null if a gap has not ended. */
function longestMs({ gaps }: Pick<Counted, "gaps">): number | null {
  const lasted = gaps.map(({ fromAt, untilAt }) => (untilAt === null ? null : untilAt - fromAt));
  const known = lasted.filter((ms) => ms !== null);
  return known.length < lasted.length ? null : Math.round(Math.max(0, ...known));
}

/** The passive node announces the addresses that it takes over, so its own events suffice. */
async function countAnnouncements(
  agent: DrillAgent,
  { from }: DrillPlan,
  sinceMs: number,
): Promise<number> {
  const { events } = await agent.listEvents(from, sinceMs, "");
  return events.filter(({ code }) => code === "addressAnnounced").length;
}

// The plan of a drill: its steps, its cost, and whether it may run now.

/** Allowance for detecting, planning and announcing on a busy host. */
const MARGIN_MS = 1000;
/** Longest time that a fence device may take by default. */
const FENCING_MAX_MS = 60_000;

/** A drill that may begin. */
export interface DrillPlan {
  readonly scenario: DrillScenario;
  /** The active node, on which the failure is caused. */
  readonly node: string;
  /** The passive node, which measures. */
  readonly from: string;
  /** Longest expected outage, from the current settings and the last start and stop times. */
  readonly promisedMs: number;
  /** True if the service ends up on the other node and has to move back. */
  readonly movesService: boolean;
}

/** The plan of the drill, or all reasons why it cannot begin now. */
export function planDrill(
  scenario: DrillScenario,
  status: ClusterStatus,
): DrillPlan | readonly string[] {
  const { localNode: from, nodes, tokenTimeoutMs } = status;
  const node = nodes.find(({ name }) => name !== from)?.name ?? "";
  const problems = listProblems(scenario, status);
  if (problems.length > 0) return problems;
  const [startMs, stopMs] = [lastTotalMs(status, "start"), lastTotalMs(status, "stop")];
  const crash = status.coverage?.find(({ failure }) => failure === HOST_CRASH);
  const noticedMs = crash?.outageMs ?? tokenTimeoutMs;
  const fencedMs = crash?.waitsForDevice === true ? FENCING_MAX_MS : 0;
  const promises: Readonly<Record<DrillScenario, number>> = {
    switchover: stopMs + startMs + MARGIN_MS,
    "server-killed": stopMs + startMs + MARGIN_MS,
    "agent-killed": 0,
    "heartbeat-cut": 0,
    "host-crash": noticedMs + fencedMs + startMs + MARGIN_MS,
  };
  const movesService = scenario === "switchover" || scenario === "host-crash";
  return { scenario, node, from, promisedMs: promises[scenario], movesService };
}

/** The page at the first address of the cluster; null: it has none. */
export function firstPage(status: ClusterStatus, cib: Cib): URL | null {
  const [ip] = status.resources.flatMap(({ id, nodes: [node] }) => {
    if (node === undefined) return [];
    const found = listPrimitivesFor(viewFromStatus(cib, status, node)).find((one) => one.id === id);
    return found !== undefined && isAddressAgent(found.agent) ? (found.parameters["ip"] ?? []) : [];
  });
  if (ip === undefined) return null;
  return new URL(`http://${ip.includes(":") ? `[${ip}]` : ip}/`);
}

function listProblems(scenario: DrillScenario, status: ClusterStatus): readonly string[] {
  const { localNode, nodes, pending, readiness, findings } = status;
  const away = nodes.find(({ isOnline }) => !isOnline);
  if (away !== undefined) return [`${away.name} is ${away.state}: expected both nodes online`];
  const [underWay] = pending;
  if (underWay !== undefined)
    return [`the cluster is busy: ${underWay}; try again when it is done`];
  const serving = findings.filter(({ affects }) => affects === "service").map(({ text }) => text);
  if (serving.length > 0) return serving;
  const own = readiness.map(withoutAdvice).find(({ node }) => node === localNode);
  if (own === undefined) return ["no resource is meant to run, so there is no failover to try"];
  if (own.state !== "ready") {
    const blocking = own.findings.filter(({ severity }) => severity === "blocks");
    const why = blocking.map(({ resource, text }) => `${resource}: ${text}`);
    const reason = own.reason === "" ? why.join("; ") : own.reason;
    return [`${localNode} could not take over now: ${reason || "it has not been checked"}`];
  }
  const failed = status.failcounts.map(({ resource }) => resource);
  if (scenario === "server-killed" && failed.length > 0) {
    const names = [...new Set(failed)].join(", ");
    return [
      `${names}: already has failures, which the drill would clear; first run: lbctl resource ` +
        "cleanup",
    ];
  }
  if (scenario === "heartbeat-cut" && status.isStonithEnabled) {
    return [
      "fencing is on: a node that is not heard would be reset; expected stonith-enabled=false",
    ];
  }
  const isOpen = status.coverage?.some(
    ({ failure, outageMs }) => failure === HOST_CRASH && outageMs === WITHOUT_END_MS,
  );
  return scenario === "host-crash" && isOpen === true
    ? ["after a host crash clients would wait for an operator; look at: lbctl status --full"]
    : [];
}

/** The time that this operation takes for all active resources in a row, going by past runs. */
function lastTotalMs(status: ClusterStatus, wanted: string): number {
  const active = activeIds(status);
  const longest = new Map<string, number>();
  for (const { operation, resource, outcome, ranForMs } of status.operations) {
    const id = withoutNumber(resource);
    const isMeant = operation === wanted && outcome !== "pending" && active.has(id);
    if (isMeant) longest.set(id, Math.max(longest.get(id) ?? 0, ranForMs));
  }
  return [...longest.values()].reduce((sum, ms) => sum + ms, 0);
}

function activeIds({ resources }: ClusterStatus): ReadonlySet<string> {
  return new Set(resources.filter(({ nodes }) => nodes.length > 0).map(({ id }) => id));
}
