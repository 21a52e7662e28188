// A standby whose port has long been closed does not take the address from a host that serves, only
// because that host's agent has failed (docs/reference/failures.md).

import { readProperty } from "../../../agent/core/model/index.ts";
import type { Simulation } from "../simulation.ts";
import type { Host } from "../world/host.ts";
import { otherSide } from "../world/network.ts";
import { Violation } from "./violation.ts";

const RULE = "a broken standby leaves the address on a host that serves";
/** The service watch of a calm pair finds a closed port within this time. */
export const FAULT_KNOWN_MS = 15_000;

/** Follows one host; `noteAddress` throws a `Violation`. */
export class BrokenStandby {
  readonly #sim: Simulation;
  /** Since when the fault has been the only one, apart from that of the owner's agent. */
  #sinceMs: number | null = null;
  #isKnown = false;
  #isCounted = false;

  constructor(sim: Simulation) {
    this.#sim = sim;
  }

  sample(host: Host): void {
    const { hosts, checks, timeline, tally } = this.#sim;
    const owner = hosts[otherSide(host.side)];
    const hasAgent = owner.agent?.life.isRunning === true;
    if (!this.#isOnlyFault(host, owner) || (hasAgent && !checks.areMet())) this.reset();
    else if (hasAgent) {
      this.#sinceMs = Math.max(this.#sinceMs ?? timeline.nowMs, host.cibWrittenAtMs);
      this.#isKnown = owner.active.has("ip") && timeline.nowMs - this.#sinceMs >= FAULT_KNOWN_MS;
    } else if (this.#isKnown && !this.#isCounted) {
      this.#isCounted = true;
      tally.judge(RULE);
    }
  }

  /** Something else has happened, which may be a reason to move. */
  reset(): void {
    this.#sinceMs = null;
    this.#isKnown = false;
    this.#isCounted = false;
  }

  noteAddress(host: Host): void {
    this.sample(host);
    if (!this.#isCounted || !this.#isKnown || host.cibWrittenAtMs > (this.#sinceMs ?? 0)) return;
    const problem = `${host.name} is known to fail clients, and takes ip from a host that serves`;
    throw new Violation(problem, this.#sim.timeline.nowMs);
  }

  #isOnlyFault(host: Host, owner: Host): boolean {
    if (host.serviceFaults.size !== 1 || !host.serviceFaults.has("way in")) return false;
    const { network, witness, config } = this.#sim;
    if (network.wellSinceMs === null || witness?.isWell === false) return false;
    if (config.watchdog !== undefined) return false;
    const { cib } = host.disk.content;
    const isWatched = cib !== null && readProperty(cib.properties, "service-watch") === "move";
    const isSound = ({ heartbeat, troubles, active }: Host): boolean =>
      heartbeat?.life.isRunning === true && troubles.size === 0 && active.has("copy");
    const areSound = isSound(host) && isSound(owner) && owner.serviceFaults.size === 0;
    return isWatched && areSound && host.agent?.life.isRunning === true;
  }
}
