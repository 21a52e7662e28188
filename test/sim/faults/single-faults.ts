// One fault at a time, on a calm pair. Some promises hold only while the other host is well, which
// is rare among random faults. So a run begins and ends with these.

import type { Dice } from "../dice.ts";
import {
  FENCING_RETRY_MS,
  outageMaxMs,
  PROVIDER_WAIT_MS,
  TWO_OWNERS_MAX_MS,
} from "../judge/limits.ts";
import { SPARED_OWNER } from "../judge/spared-owner.ts";
import type { Simulation } from "../simulation.ts";
import { type Host, isCloned } from "../world/host.ts";
import { otherSide, type Side } from "../world/network.ts";
import { HOST_FAULTS } from "../world/service-probes.ts";
import { ask } from "./workload.ts";

/** Longer than a peer waits for a restart, even with fencing. */
const AGENT_AWAY_MS = 32_000;
/** Longer than a host has to be well before it must count as the better one. */
const CALM_MS = 29_000;
/** Longer than the watch may take for a move, and then for its check. */
const MOVE_MS = 20_000;
const CHECK_MS = 15_000;
/** Longer than clients back off after a pause of a few seconds. */
const CATCH_UP_MS = 12_000;
/** The least time from the beginning of one pause of a series to that of the next. */
export const PAUSES_APART_MS = 10_000;

/** The agent of the active host hangs, or dies and does not start. */
export function loseActiveAgent(sim: Simulation, dice: Dice): void {
  sim.runMs(dice.below(1000));
  const { side, active } = findHolder(sim);
  if (dice.happens(500)) sim.hangAgent(side);
  else {
    sim.cannotStart[side] = true;
    sim.killAgent(side);
  }
  sim.runUntil(sim.timeline.nowMs + AGENT_AWAY_MS, () => !active.has("ip"));
  sim.cannotStart[side] = false;
  sim.unhangAgent(side);
  sim.startNode(side);
}

/** Begins a fault that the active host must not notice, and returns the function that ends it. */
type Disturbance = (sim: Simulation, standby: Side, dice: Dice) => () => void;

const DISTURBANCES = {
  "switch port": (sim, standby) => {
    sim.cutPort(standby, 1);
    return () => sim.cutPort(standby, -1);
  },
  "uplink, beside a backend": (sim, standby) => {
    sim.network.neighbours = "local";
    sim.cutPort(standby, 1);
    return () => {
      sim.cutPort(standby, -1);
      sim.network.neighbours = "alive";
    };
  },
  "boot behind spanning tree": (sim, standby) => {
    sim.crash(standby);
    sim.cutPort(standby, 1);
    sim.runMs(3000);
    sim.boot(standby);
    return () => sim.cutPort(standby, -1);
  },
  "receives nothing": (sim, standby) => {
    sim.deafen(standby, 1);
    return () => sim.deafen(standby, -1);
  },
  cable: (sim, standby) => {
    sim.unplug(standby, 1);
    return () => sim.unplug(standby, -1);
  },
  heartbeats: ({ network }, _standby, dice) =>
    network.worsen({ lossPermille: dice.between(300, 950), delayMaxMs: 0, repeatPermille: 0 }),
} satisfies Readonly<Record<string, Disturbance>>;

/** The standby's link or the heartbeats fail for a while. The active host has no fault. */
export function disturbStandby(sim: Simulation, dice: Dice): void {
  const owner = findHolder(sim);
  const standby = otherSide(owner.side);
  const reason = findReasonToSkip(sim, standby);
  if (reason !== null) {
    sim.tally.skip(SPARED_OWNER, reason);
    return;
  }
  const [first, ...others] = Object.entries(DISTURBANCES).filter(
    ([name]) => name !== "receives nothing" || mustIgnoreDeafPeer(sim, owner),
  );
  if (first === undefined) return;
  const [name, disturb] = dice.pick([first, ...others]);
  sim.write("world", `the standby is disturbed: ${name}`);
  sim.sparedOwner.begin(owner);
  const end = disturb(sim, standby, dice);
  sim.runMs(dice.below(dice.pick([2 * sim.tokenTimeoutMs, 20_000, 30_000])));
  end();
  sim.runMs(TWO_OWNERS_MAX_MS + sim.tokenTimeoutMs);
  sim.sparedOwner.end();
}

/**
 * The limits of docs/develop/ownership.md#a-link-that-works-in-one-direction: only addresses would
 * move, and no gateway is the witness.
 */
function mustIgnoreDeafPeer({ witness }: Simulation, { active }: Host): boolean {
  if (witness !== null) return witness.isStore;
  return [...active.values()].every(({ resource, ip }) => ip !== null || isCloned(resource));
}

function findReasonToSkip(sim: Simulation, standby: Side): string | null {
  const { network, fenceDevice, config, hosts } = sim;
  if (!network.path.hasArp) return "the hosts share no segment";
  if (fenceDevice.isInForce || config.watchdog !== undefined) return "fencing is on";
  if (config.profile === "instant") return "the profile is instant";
  const isServing = [...hosts[standby].active.keys()].some((id) => !isCloned(id));
  return isServing ? "both hosts serve" : null;
}

/** Begins a fault of a host, and returns the function that ends it. */
type Strike = (sim: Simulation, host: Host) => () => void;

/** The faults of the active host with which a run ends, in this order. */
export const LAST_FAULTS: Readonly<Record<string, Strike>> = {
  crash: (sim, { side }) => {
    sim.crash(side);
    return () => sim.boot(side);
  },
  pause: (sim, { side }) => {
    sim.pause(side);
    return () => sim.resume(side);
  },
  "pulled cable": pullCable,
};

function pullCable(sim: Simulation, { side }: Host): () => void {
  sim.unplug(side, 1);
  return () => sim.unplug(side, -1);
}

/** Takes a host away for a moment, and returns the function that brings it back. */
export type Interruption = Strike;

function pauseHost(how: { readonly stopsClock: boolean; readonly dropsFrames: boolean }): Strike {
  return (sim, { side }) => {
    sim.pause(side, how.stopsClock);
    if (how.dropsFrames) sim.cutPort(side, 1);
    return () => {
      if (how.dropsFrames) sim.cutPort(side, -1);
      sim.resume(side);
    };
  };
}

/** The ways in which a hypervisor pauses a host. */
export const PAUSES = [
  pauseHost({ stopsClock: false, dropsFrames: true }),
  pauseHost({ stopsClock: false, dropsFrames: false }),
  pauseHost({ stopsClock: true, dropsFrames: true }),
] as const;

/** The ways in which a hypervisor or a switch interrupts a host. */
export const INTERRUPTIONS = {
  pause: PAUSES[0],
  "pause with frames that wait": PAUSES[1],
  "pause with a stopped clock": PAUSES[2],
  "switch port": (sim, { side }) => {
    sim.cutPort(side, 1);
    return () => sim.cutPort(side, -1);
  },
  "pulled cable": pullCable,
} satisfies Readonly<Record<string, Interruption>>;

/** Interrupts the active host, and follows its connections until their clients have caught up. */
export function interruptActiveHost(
  sim: Simulation,
  interrupt: Interruption,
  { forMs, mustSurvive }: { readonly forMs: number; readonly mustSurvive: boolean },
): void {
  interruptHost(sim, findHolder(sim), { interrupt, forMs, thenMs: CATCH_UP_MS, mustSurvive });
}

interface Blip {
  readonly interrupt: Interruption;
  readonly forMs: number;
  /** The time after it for which the open connections of both hosts are followed. */
  readonly thenMs: number;
  readonly mustSurvive: boolean;
}

export function interruptHost(sim: Simulation, host: Host, blip: Blip): void {
  sim.write("world", `${host.name} is interrupted for ${blip.forMs} ms`);
  sim.openConnections.begin(blip);
  const end = blip.interrupt(sim, host);
  sim.runMs(blip.forMs);
  end();
  sim.runMs(blip.thenMs);
  sim.openConnections.end();
}

/** The clients of a drain finish, and the active host goes on having some. */
export function finishDrains(sim: Simulation): void {
  for (const { drains } of sim.hosts) drains.connections = 0;
  sim.runMs(1200);
  for (const { drains } of sim.hosts) drains.connections = 1;
}

/** The kinds of interruptions in a series, the longest one, and what is to follow each. */
interface Series {
  readonly kinds: readonly [Interruption, ...Interruption[]];
  readonly mostMs: number;
  readonly afterEach?: (isLast: boolean) => void;
}

/** Six interruptions of either host, as in a night with backups. None may lose a connection. */
export function interruptInSeries(sim: Simulation, dice: Dice, series: Series): void {
  const { kinds, mostMs, afterEach } = series;
  for (let left = 6; left > 0; left--) {
    // The longest ones come closest to the timeouts.
    const forMs = dice.happens(300) ? mostMs : dice.between(500, mostMs);
    const thenMs = PAUSES_APART_MS - forMs + dice.below(dice.pick([500, 5000, 20_000]));
    const blip = { interrupt: dice.pick(kinds), forMs, thenMs, mustSurvive: true };
    interruptHost(sim, dice.pick(sim.hosts), blip);
    afterEach?.(left === 1);
    if (dice.happens(250)) finishDrains(sim);
  }
}

/** Waits until no past fault of a provider or a fence device can excuse an outage. */
export function outwaitRetries(sim: Simulation): void {
  const endsMs = sim.availability.records.flatMap(({ providerFaultAtMs, fenceFaultAtMs }) => [
    providerFaultAtMs + PROVIDER_WAIT_MS,
    fenceFaultAtMs + FENCING_RETRY_MS,
  ]);
  sim.runMs(Math.max(0, Math.max(...endsMs) - sim.timeline.nowMs));
}

/** The fault lasts until clients are served again, or the bound has passed. */
export function strikeActiveHost(sim: Simulation, strike: Strike): void {
  const end = strike(sim, findHolder(sim));
  sim.runMs(1000);
  sim.runUntil(sim.timeline.nowMs + outageMaxMs(sim), () => sim.availability.isServed);
  end();
}

/** The active host serves badly, in each way in turn. An operator resets the watch after each. */
export function breakActiveHost(sim: Simulation, dice: Dice): void {
  for (const fault of HOST_FAULTS) {
    const holder = findHolder(sim);
    // A standby without a server has no page to compare: service-watch.md, Limits.
    if (!holder.active.has("copy") && (fault === "errors" || fault === "workers")) continue;
    sim.runMs(CALM_MS - CHECK_MS + dice.below(2000));
    sim.service.setFault(holder, fault, true);
    sim.runUntil(sim.timeline.nowMs + MOVE_MS, () => !holder.active.has("ip"));
    sim.service.setFault(holder, fault, false);
    sim.runMs(CHECK_MS);
    for (const mode of ["off", "move"]) {
      const changes = [{ kind: "setProperties", values: { "service-watch": mode } } as const];
      ask(sim, holder.side, { kind: "apply", changes, isDryRun: false, by: "admin", atWallMs: 0 });
      sim.runMs(2000);
    }
    sim.service.forgetMoves();
  }
}

function findHolder({ hosts }: Simulation) {
  return hosts[hosts[0].active.has("ip") ? 0 : 1];
}
