/**
 * Runs a drill through the agents, and measures it. The drill ends even if this process dies: the
 * agents undo what was done when they no longer hear from it.
 */

import { randomUUID } from "node:crypto";
import { setTimeout as pause } from "node:timers/promises";
import type { ClusterStatus, DrillOrder, DrillScenario } from "../../agent/core/model/index.ts";
import { isReleasedWord } from "../../agent/core/model/index.ts";
import type { AgentClient } from "../agent-client/connect.ts";
import { CtlError, failed } from "../ctl-error.ts";
import { type AskedPage, askAgainAndAgain } from "./ask-page.ts";
import { type Counted, closeGap } from "./count-gaps.ts";
import type { DrillPlan } from "./plan-drill.ts";
import { shownPage } from "./probe-page.ts";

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
  const page = askAgainAndAgain({ url: run.url, intervalMs: INTERVAL_MS });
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
  page: AskedPage,
): Promise<DrillReport> {
  const { plan, url, by, tell } = run;
  const { scenario, node, from, promisedMs } = plan;
  const id = randomUUID();
  const order = (to: string, wanted: DrillOrder): Promise<string> => give(agent, to, wanted);
  const goOn = (): Promise<string> => order(from, { kind: "goOn", id });
  const beganAt = Date.now();
  await order(from, { kind: "begin", id, scenario, by, promisedMs });
  let result: Readonly<Record<string, string>> = { problem: "it could not start" };
  let problem = "";
  let struck: Counted;
  try {
    await order(node, { kind: "strike", id, scenario });
    tell(`Started: ${scenario} of ${node}`);
    problem = await untilOver(agent, run, page, goOn);
    // The way back begins with the order to end, which may be answered much later.
    struck = closeGap(page.counted());
    result = resultOf(struck, problem);
  } finally {
    // The failed node may be down; it forgets the drill by itself.
    await order(node, { kind: "forget", id }).catch(ignoreRefusal);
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

/** Gives an order to a node; returns the phase of the drill. */
async function give(agent: DrillAgent, node: string, order: DrillOrder): Promise<string> {
  try {
    return await agent.drill(node, order);
  } catch (error) {
    if (error instanceof CtlError && isReleasedWord("unknown-drill", error.message)) {
      throw failed(`${node} runs an older release, which does not support drills; update it`);
    }
    throw error;
  }
}

function ignoreRefusal(error: unknown): void {
  if (!(error instanceof CtlError)) throw error;
}

/** Waits until the cluster settles and the page is served; returns why it gave up, or "". */
async function untilOver(
  agent: DrillAgent,
  run: DrillRun,
  page: AskedPage,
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
