/** Plans, carries out the plan, and plans again from the resulting state. */
import type { SchedulerInput, Transition } from "../../agent/core/model/index.ts";
import { scheduleTransition } from "../../agent/core/scheduler/index.ts";
import { type Course, carryOutTransition, type Happening } from "./carry-out-transition.ts";
import type { Fault } from "./fault.ts";
import { injectFaults } from "./inject-fault.ts";

/** More steps than a cluster of two nodes needs to become stable, whatever happens to it. */
export const STEPS_MAX = 20;

/** One plan and the outcomes of its actions. */
export interface SimulatedStep {
  readonly input: SchedulerInput;
  readonly transition: Transition;
  readonly happenings: readonly Happening[];
}

/** A whole simulation. */
export interface Simulation {
  readonly steps: readonly SimulatedStep[];
  /** The input at the end; `next` is the plan that would follow from it. */
  readonly end: SchedulerInput;
  readonly next: Transition;
  /** Failures that occurred before the first plan, in resources that were already running. */
  readonly injected: readonly Fault[];
  /** Failures of operations that were never run. */
  readonly unused: readonly Fault[];
}

/** Faults of a simulation, results of its probes, and its limit. */
export interface SimulationOptions extends Course {
  /** Most plans to make; there is always at least one. */
  readonly stepsMax: number;
}

/**
 * Simulates until nothing is left to do, or for `stepsMax` steps. A fault of a recurring operation
 * happens once, because recovery may fix the resource. Any other faulty operation fails every time.
 */
export function runSteps(given: SchedulerInput, options: SimulationOptions): Simulation {
  const { faults = [], stepsMax } = options;
  const first = injectFaults(given, faults);
  const used = new Set(first.faults);
  const steps: SimulatedStep[] = [];
  let { input } = first;
  let transition = scheduleTransition(input);
  do {
    const due = faults.filter((fault) => fault.intervalMs === 0 || !used.has(fault));
    const carried = carryOutTransition(input, transition, { ...options, faults: due });
    for (const fault of carried.faults) used.add(fault);
    steps.push({ input, transition, happenings: carried.happenings });
    input = carried.input;
    transition = scheduleTransition(input);
  } while (steps.length < stepsMax && hasWork(transition));
  return {
    steps,
    end: input,
    next: transition,
    injected: [...first.faults],
    unused: faults.filter((fault) => !used.has(fault)),
  };
}

/** True when a transition does anything. */
export function hasWork({ actions }: Transition): boolean {
  return actions.some(({ task }) => task.kind !== "point");
}
