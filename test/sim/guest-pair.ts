// A calm pair with the profile `guest`.

import assert from "node:assert/strict";
import { GUEST_MS, PROFILE_TOKEN_MS } from "../../agent/core/model/index.ts";
import { ask, FENCE_DEVICE, FIRST_CHANGES, type Layout, WARM } from "./faults/workload.ts";
import { Simulation, type SimulationOptions, TWO_NODE } from "./simulation.ts";
import type { Host } from "./world/host.ts";
import type { Side } from "./world/network.ts";

type Protection = "nothing" | "a witness" | "fencing" | "long leases";

/** After this time the nodes send the fewest tokens again, which is the worst case. */
export const CALM_MS = 3 * PROFILE_TOKEN_MS.guest + 500;

export function settleGuests(
  protection: Protection,
  layout: Layout = WARM,
  tokenTimeoutMs: number = PROFILE_TOKEN_MS.guest,
  { seed, onLine }: Pick<SimulationOptions, "seed" | "onLine"> = { seed: 1, onLine: null },
): Simulation {
  const hasLongLeases = protection === "long leases";
  const sim = new Simulation({
    seed,
    tokenTimeoutMs,
    quorum: { ...TWO_NODE, aloneAfterMs: GUEST_MS.aloneAfter },
    witness: protection === "a witness" ? "etcd" : null,
    habits: { driftsPpm: [0, 0], endsLifetimesLate: false, hasLongLeases },
    isSupervised: true,
    onLine,
  });
  for (const { side } of sim.hosts) sim.startNode(side);
  sim.runMs(3000);
  const changes = [
    ...(protection === "fencing" ? [FENCE_DEVICE] : FIRST_CHANGES),
    ...layout.changes,
  ];
  ask(sim, 0, { kind: "apply", changes, isDryRun: false, by: "test", atWallMs: 0 });
  sim.fenceDevice.isInForce = protection === "fencing";
  // Each host checks the new resources within 30 s.
  sim.runMs(31_000);
  return sim;
}

export function listOwners({ hosts }: Simulation): readonly Side[] {
  return hosts.filter(({ active }) => active.has("ip")).map(({ side }) => side);
}

export function findOwner(sim: Simulation): Host {
  const [side = assert.fail("nothing serves")] = listOwners(sim);
  return sim.hosts[side];
}
