// The first line of the status: "Serving", with no warning, means that the host with each address
// runs the server of that address. The truth comes from the world, never from the agent's records.

import { describeStatus } from "../../../agent/core/agent/index.ts";
import { listPrimitives } from "../../../agent/core/model/index.ts";
import { judgeStatus } from "../../../ctl/render/status/render-verdict.ts";
import type { Simulation } from "../simulation.ts";
import { AgentProcess } from "../world/agent-process.ts";
import type { Host } from "../world/host.ts";
import { Violation } from "./violation.ts";

const RULE = 'a status that says "Serving" without a warning is right';
const SAMPLE_MS = 1000;
/** A silent failure is found by the next monitor: its interval and its timeout, and some margin. */
const NOTICED_MS = 60_000;

/** Asks the agents during each outage that they have had time to notice. */
export class Headline {
  readonly #sim: Simulation;
  #sampledAtMs = 0;
  /** Since when the same addresses have been without their servers, with the same hosts working. */
  #outage: { readonly situation: string; readonly sinceMs: number } | null = null;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  afterEvent(): void {
    const { timeline, hosts } = this.#sim;
    if (timeline.nowMs - this.#sampledAtMs < SAMPLE_MS) return;
    this.#sampledAtMs = timeline.nowMs;
    const unserved = listUnserved(hosts);
    const lives = hosts.map((one) => [isWorking(one), one.agent?.startedAtMs, one.resumedAtMs]);
    const situation = JSON.stringify([unserved, lives]);
    if (this.#outage?.situation !== situation)
      this.#outage = { situation, sinceMs: timeline.nowMs };
    if (timeline.nowMs - this.#outage.sinceMs < NOTICED_MS) return;
    this.#outage = null;
    this.judgeNow();
  }

  /** Throws a `Violation` if a working agent claims more than is true at this moment. */
  judgeNow(): void {
    const { hosts, tally, timeline } = this.#sim;
    const [address] = listUnserved(hosts);
    if (address === undefined) return;
    for (const host of hosts.filter(isWorking)) {
      // In a mixed pair, `describeStatus` cannot read the state of the other release's agent.
      if (!(host.agent instanceof AgentProcess)) continue;
      const status = describeStatus(host.agent.state(), host.clockMs());
      const line = judgeStatus(status).state;
      tally.judge(RULE);
      if (!line.startsWith("Serving") || status.findings.length > 0) continue;
      throw new Violation(
        `${address} has no server, and ${host.name} says: ${line}`,
        timeline.nowMs,
      );
    }
  }
}

export function isWorking({ isUp, isPaused, agent, freezes }: Host): boolean {
  return isUp && !isPaused && freezes === 0 && agent?.life.isRunning === true;
}

/** The enabled addresses of the configuration that no host has together with their server. */
function listUnserved(hosts: readonly Host[]): readonly string[] {
  const cib = hosts.find(isWorking)?.agent?.state().cib;
  const all = cib === undefined ? [] : listPrimitives(cib);
  const ids = all.map(({ id }) => id);
  const addresses = all.filter(({ id }) => id.startsWith("ip"));
  const wanted = addresses.filter(({ meta }) => meta["target-role"] !== "Stopped");
  return (wanted.length > 0 ? wanted : addresses).flatMap(({ id }) => {
    const server = [id.replace("ip", "web"), "web", "copy"].find((one) => ids.includes(one));
    const serves = ({ isUp, active }: Host): boolean =>
      isUp && active.has(id) && (server === undefined || active.has(server));
    return hosts.some(serves) ? [] : id;
  });
}
