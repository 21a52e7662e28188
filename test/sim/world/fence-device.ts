// A power switch that reaches both hosts, whatever is cut between them.

import type { FenceOrder, FenceOutcome } from "../../../agent/core/model/index.ts";
import type { Dice } from "../dice.ts";
import type { Simulation } from "../simulation.ts";
import type { Host } from "./host.ts";

/** The program that speaks to the device has to start and to log in: it may die before that. */
const REACH_LEAST_MS = 100;
const REACH_MOST_MS = 300;
/** Then it asks until the device says that the host is off. */
const VERIFY_MOST_MS = 1000;
/** A host that was switched off and on again is up after that. */
const BOOT_MS = 5000;

/** A fencing that has failed is tried again within this time. */
const REPEATED_MS = 60_000;

/** A second device with this id has power of its own, and always works. */
export const SPARE_DEVICE = "strip";

/** What the device does when it is told to fence. `lies`: it says that it has, and has not. */
export type FenceMood = "works" | "fails" | "hangs" | "lies";

/** The device. One command at a time is enough: it is told of one node by the other one. */
export class FenceDevice {
  mood: FenceMood = "works";
  /** Whether the cluster has it configured: then no cut is an excuse for two owners. */
  isInForce = false;
  /** It has said that a host is off which runs, and the hosts have not met since. */
  hasLied = false;
  /** By how much the program is slower than usual, as on busy hosts. */
  slowness = 1;
  /** When the last command that it has left without an answer runs into its timeout. */
  hangsUntilMs = 0;
  /** Until then the last command may be under way, or be repeated. */
  askedUntilMs = 0;
  /** How often it has switched a host off. */
  fenced = 0;
  /** The last command of each agent process, unless that has succeeded. */
  readonly #open = new WeakMap<object, "under way" | "failed">();
  /** When each agent process last got a false answer, by the clock of its host. */
  readonly #liedAtMs = new WeakMap<object, number>();
  readonly #sim: Simulation;
  readonly #dice: Dice;

  constructor(sim: Simulation, dice: Dice) {
    this.#sim = sim;
    this.#dice = dice;
  }

  lastCommandOf({ agent }: Host): "under way" | "failed" | null {
    return (agent && this.#open.get(agent)) ?? null;
  }

  /** The age of the last false answer to this host's agent. Its clock may have stood since. */
  lieAgeMs(host: Host): number {
    return host.clockMs() - (this.#liedAtMs.get(host.agent ?? host) ?? Number.NEGATIVE_INFINITY);
  }

  /** Ends in one call of `tell`, also where nothing has been done, unless the asker is dead. */
  carryOut(asker: Host, order: FenceOrder, tell: (outcome: FenceOutcome) => void): void {
    const caller = asker.agent ?? asker;
    this.#open.set(caller, "under way");
    const done = (outcome: FenceOutcome): void => {
      if (outcome.kind === "done") this.#open.delete(caller);
      else this.#open.set(caller, "failed");
      tell(outcome);
    };
    const { timeline } = this.#sim;
    const mood = order.device === SPARE_DEVICE ? "works" : this.mood;
    const { kernel } = asker;
    this.askedUntilMs = timeline.nowMs + order.timeoutMs + REPEATED_MS;
    if (mood === "hangs") {
      const late = { kind: "failed", reason: "no answer" } as const;
      this.hangsUntilMs = timeline.nowMs + order.timeoutMs;
      timeline.after(order.timeoutMs, () => done(late));
      return;
    }
    const askedMs = order.letsTargetWin ? this.#reachMs() : 0;
    kernel.after(askedMs + this.#reachMs(), () => {
      if (mood === "works") this.#switch(order);
      if (mood === "lies") this.hasLied = true;
      kernel.after(this.#dice.below(VERIFY_MOST_MS), () => {
        if (mood === "lies") this.#liedAtMs.set(caller, asker.clockMs());
        done(mood === "fails" ? { kind: "failed", reason: "refused" } : { kind: "done" });
      });
    });
  }

  #reachMs(): number {
    return this.slowness * this.#dice.between(REACH_LEAST_MS, REACH_MOST_MS);
  }

  #switch({ target, method }: FenceOrder): void {
    const host = this.#sim.hosts.find(({ name }) => name === target);
    if (host === undefined || method === "on") return;
    this.fenced += 1;
    if (host.isUp) this.#sim.crash(host.side);
    this.#sim.timeline.after(BOOT_MS, () => this.#sim.boot(host.side));
  }
}
