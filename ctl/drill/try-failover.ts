/** `lbctl drill run`: checks the cluster, shows the plan, asks for confirmation, and runs it. */

import { listDrills, type PastDrill } from "../../agent/core/journal/index.ts";
import type { DrillScenario } from "../../agent/core/model/index.ts";
import { visibleLine } from "../../base/index.ts";
import { askNode } from "../agent-client/ask-node.ts";
import { type AgentClient, readHistory } from "../agent-client/connect.ts";
import { CtlError, failed, orError, refused } from "../ctl-error.ts";
import { ENDING_SIGNALS, onSignals } from "../host/own-process.ts";
import { type Session, whoAsks } from "../session.ts";
import { putInStandby, simulateChange } from "../what-if/index.ts";
import { renderPlan } from "./render-drill.ts";
import { type DrillPlan, type DrillReport, firstPage, planDrill, runDrill } from "./run-drill.ts";

/** Period searched for past drills, whose durations are shown. */
const LOOK_BACK_MS = 90 * 86_400_000;
/** An unfinished drill older than this was cut short by a crash of the measuring node. */
const DRILL_MAX_MS = 1_800_000;

/** The operator's options for a drill. */
export interface DrillRequest {
  readonly scenario: DrillScenario;
  /** Null: the page at the first address of the cluster. */
  readonly url: URL | null;
  /** The node that may be reset; null: none. */
  readonly resets: string | null;
  /** True: on the active node, do nothing instead of refusing. */
  readonly isIfPassive: boolean;
  /** If set, it receives the plan and the drill is not run. */
  readonly showPlan: ((plan: DrillPlan, text: string) => void) | null;
  readonly isAgreed: boolean;
  readonly tell: (line: string) => void;
}

/**
 * Plans and runs a drill; null: none was run. Throws `CtlError` if a failover would not work now.
 */
export async function tryFailover(
  { terminal }: Session,
  agent: AgentClient,
  request: DrillRequest,
): Promise<DrillReport | null> {
  const { scenario, resets, tell } = request;
  const [status, cib] = await Promise.all([agent.getStatus(), agent.getCib()]);
  const { localNode, resources } = status;
  const other = status.nodes.find(({ name }) => name !== localNode)?.name ?? "the other node";
  const { events } = await readHistory(agent, Date.now() - LOOK_BACK_MS);
  const drills = listDrills(events);
  const busy = describeOpen(drills.at(-1));
  const isServing = resources.some(({ nodes, clone }) => clone === "" && nodes.includes(localNode));
  const serves = `${localNode} is active, and a drill is measured from the passive node`;
  if (request.isIfPassive && (busy !== "" || isServing)) {
    tell(`Nothing to do: ${busy || serves}`);
    return null;
  }
  if (isServing && busy === "") throw refused(`${serves}; run this on ${other}`);
  if (scenario === "host-crash" ? resets !== other : resets !== null) {
    throw refused(
      scenario === "host-crash"
        ? `host-crash resets ${other}; to agree, add --reset ${other}`
        : `--reset ${resets}: only host-crash resets a node`,
    );
  }
  // A problem found half a minute ago may be over.
  await agent.inspectNow(localNode);
  const plan = planDrill(scenario, await agent.getStatus());
  if (!("node" in plan)) {
    throw failed(...plan.map((problem) => (busy === "" ? problem : `${busy}: ${problem}`)));
  }
  // A node that cannot tell now still refuses the order to strike.
  const obstacle = await orError(askNode(agent, plan.node, { kind: "drillObstacle", scenario }));
  if (!(obstacle instanceof CtlError) && obstacle !== "") throw failed(obstacle);
  const url = request.url ?? firstPage(status, cib);
  if (url === null) throw refused("the cluster has no address; use --url to name a page");
  const former = drills.findLast((one) => one.scenario === scenario && one.problem === "");
  const text = renderPlan(plan, former ?? null, await isHandedOver(agent, plan));
  if (request.showPlan !== null) {
    request.showPlan(plan, text);
    return null;
  }
  tell(text);
  for (const { code, summary } of status.findings)
    if (code === "data-missing") terminal.err(`Warning: ${visibleLine(summary)}`);
  if (!request.isAgreed) {
    if (terminal.ask === undefined) {
      throw refused("there is no terminal to confirm on; use --yes");
    }
    if (!(await terminal.ask("Begin? [y/N] "))) throw failed("not started");
  }
  const stop = new AbortController();
  const forget = onSignals(ENDING_SIGNALS, () => stop.abort());
  try {
    return await runDrill(agent, { plan, url, by: whoAsks(), tell, stop: stop.signal });
  } finally {
    forget();
  }
}

/** True if, by the scheduler's plan, a standby migrates the addresses and restarts nothing. */
async function isHandedOver(agent: AgentClient, { node, movesService }: DrillPlan) {
  const input = movesService ? (await agent.apply([], { isDryRun: true })).input : null;
  if (input === null) return false;
  const { planned, absence } = simulateChange(input, putInStandby(input, node));
  const kinds = planned.effects.map(({ what }) => what);
  return absence === null && kinds.includes("migrate") && !kinds.includes("demote");
}

/** Describes a drill that is still under way; "": there is none. */
function describeOpen(last: PastDrill | undefined): string {
  const isOpen = last?.untilWallMs === null && Date.now() - last.fromWallMs < DRILL_MAX_MS;
  return isOpen ? `a drill is already under way (${last.scenario})` : "";
}
