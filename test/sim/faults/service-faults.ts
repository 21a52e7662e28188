// A host that is alive and serves badly: on one host or on both, steadily or flapping.

import type { Change } from "../../../agent/core/model/index.ts";
import { SERVICE_FAULTS } from "../world/service-questions.ts";
import type { FaultContext, FaultKind, Lasting } from "./faults.ts";

/** As the focus of a run it is the only fault, so that each verdict of the watch can be judged. */
export const SERVES_BADLY: FaultKind = {
  name: "serves-badly",
  weight: 0,
  begin: beginServiceFault,
};

export const WATCH_ON: Change = { kind: "setProperties", values: { "service-watch": "move" } };

/** True for the seeds that have the service watch, and its faults among all others. */
export function hasServiceFaults(seed: number): boolean {
  return seed % 10 === 2;
}

function beginServiceFault({ sim, dice }: FaultContext): Lasting | null {
  const fault = dice.pick(SERVICE_FAULTS);
  if (sim.hosts.some(({ serviceFaults }) => serviceFaults.has(fault))) return null;
  const hosts = dice.happens(300) ? sim.hosts : [dice.pick(sim.hosts)];
  const flapMs = dice.happens(250) ? dice.between(300, 6000) : null;
  let isOver = false;
  const set = (isBroken: boolean): void => {
    for (const host of hosts) sim.service.setFault(host, fault, isBroken);
    if (flapMs === null || isOver) return;
    sim.timeline.after(flapMs, () => {
      if (!isOver) set(!isBroken);
    });
  };
  set(true);
  const end = (): void => {
    isOver = true;
    set(false);
  };
  return { forMs: dice.between(200, dice.pick([3000, 30_000, 60_000])), end };
}
