// Servers that hang, by dice of their own and in some seeds only.

import type { FaultContext, Lasting } from "./faults.ts";
import { isDense } from "./protection.ts";

/** True for the seeds in which servers hang. */
export function hasHangs(seed: number): boolean {
  return seed % 5 === 2 && (seed % 7 >= 5 || isDense(seed));
}

/** The processes of a server stand still, until something ends them or they go on by themselves. */
export function beginHang({ sim, dice, resources }: FaultContext): Lasting | null {
  const resource = dice.pick(resources);
  const host = dice.pick(sim.hosts);
  const forMs = dice.between(500, 90_000);
  const key = `${resource} answer`;
  const isWell = host.active.has(resource) && !host.troubles.has(key);
  if (resource.startsWith("ip") || !isWell || host.agent === null) return null;
  host.troubles.set(key, "hangs");
  host.agent.noteStandingStill(resource);
  sim.write(host.name, `${resource} hangs`);
  const end = (): void => {
    if (host.troubles.delete(key)) sim.write(host.name, `${resource} goes on`);
  };
  return { forMs, end };
}
