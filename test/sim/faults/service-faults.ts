// A host that is alive and serves badly: on one host or on both, steadily or flapping. Beside that,
// all that happens to healthy sites.

import { HOST_FAULTS, type ServiceFault } from "../world/service-probes.ts";
import type { FaultContext, FaultKind, Lasting } from "./faults.ts";

/** As the focus of a run it is the only fault, so that each verdict of the watch can be judged. */
export const SERVES_BADLY: FaultKind = {
  name: "serves-badly",
  weight: 0,
  begin: beginServiceFault,
};

/** True for the seeds whose hosts also serve badly, among all other faults. */
export function hasServiceFaults(seed: number): boolean {
  return seed % 10 === 2;
}

/** States of the host that has the address, and of the other one. */
const SITES: readonly [Site, ...Site[]] = [
  [["peak"], ["peak"]],
  [["slow"], ["slow"]],
  [["flaky"], ["flaky"]],
  [["knocks"], ["knocks"]],
  [["night"], ["night"]],
  [["no gateway"], ["no gateway"]],
  [["poison"], ["poison"]],
  [["poison"], ["poison", "cold"]],
  [
    ["cache", "members"],
    ["front page", "members"],
  ],
];

/** True for the seeds whose sites also have faults that are in no log. */
export function hasSilentFaults(seed: number): boolean {
  return seed > 20_000 && seed < 30_000;
}

const SILENT_SITES: readonly Site[] = [
  [["hang"], ["hang"]],
  [["loss"], ["loss"]],
];

type Site = readonly [readonly ServiceFault[], readonly ServiceFault[]];

function beginSiteState({ sim, dice }: FaultContext): Lasting | null {
  const site = dice.pick(hasSilentFaults(sim.seed) ? [...SITES, ...SILENT_SITES] : SITES);
  const states = sim.hosts.flatMap((host) =>
    site[host.active.has("ip") ? 0 : 1].map((state) => ({ host, state })),
  );
  if (states.some(({ state }) => sim.hosts.some((one) => one.serviceFaults.has(state))))
    return null;
  for (const { host, state } of states) sim.service.setFault(host, state, true);
  const end = (): void => {
    for (const { host, state } of states.toReversed()) sim.service.setFault(host, state, false);
  };
  return { forMs: dice.between(5000, dice.pick([30_000, 120_000])), end };
}

function beginServiceFault(context: FaultContext): Lasting | null {
  const { sim, dice } = context;
  if (dice.happens(500)) return beginSiteState(context);
  const fault = dice.pick(HOST_FAULTS);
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
