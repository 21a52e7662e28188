import type { SchedulerInput, Transition } from "../model/index.ts";
import {
  clearOrphanFailcounts,
  createActions,
  handleConfigurationChanges,
  scheduleFencingAndShutdowns,
  scheduleProbes,
} from "./act/index.ts";
import { assignResources } from "./assign/assign.ts";
import { unpackColocation, unpackColocationSets } from "./assign/unpack-colocations.ts";
import { indexTargets } from "./constraints/constraint-targets.ts";
import { addInternalConstraints } from "./constraints/internal-constraints.ts";
import { unpackOrder, unpackOrderSets } from "./constraints/unpack-orders.ts";
import { findFutile } from "./futile-steps.ts";
import { applyOrderings } from "./order/apply-orderings.ts";
import { createGraph } from "./order/graph.ts";
import { withoutUnderWay } from "./order/under-way.ts";
import { applyNodeCriteria, leaveWithoutDevice, readWorking } from "./read/index.ts";
import { describeTransition } from "./words/describe-transition.ts";
import type { Working } from "./working.ts";

/**
 * Decides what the cluster does next: where every resource should be and in which role, and the
 * operations, fencing and clean-up that lead there, ordered so that nothing is ever active where
 * it must not be. A pure function of its input. Everything means what it means in Pacemaker, except
 * where docs/decisions/0009-scheduler-follows-pacemaker.md says otherwise.
 */
export function scheduleTransition(input: SchedulerInput): Transition {
  const { transition, futile } = plan(input, new Set());
  return futile.size === 0 ? transition() : plan(input, futile).transition();
}

/** The `states` of the transition: what holds now, whatever is planned. */
export function describePresent(input: SchedulerInput): Transition["states"] {
  return describeTransition.before(readWorking(input)).states;
}

/** The `placements` of the transition, where nothing else of it is needed. */
export function schedulePlacements(input: SchedulerInput): Transition["placements"] {
  const hasClones = input.cib.resources.some(({ kind }) => kind === "clone");
  return hasClones ? scheduleTransition(input).placements : assignPlacements(input);
}

/**
 * The placements before any action is made, in a fraction of the time. An instance of a clone may
 * still lose its place when the actions are ordered; nothing else does.
 */
export function assignPlacements(input: SchedulerInput): Transition["placements"] {
  const working = readWorking(input);
  place(working);
  return describeTransition.placements(working);
}

interface Plan {
  readonly transition: () => Transition;
  readonly futile: ReadonlySet<string>;
}

function plan(input: SchedulerInput, futile: ReadonlySet<string>): Plan {
  const working = readWorking(input);
  for (const step of futile) working.futile.add(step);
  const before = describeTransition.before(working);
  place(working);
  scheduleProbes(working);
  clearOrphanFailcounts(working);
  for (const resource of working.resources) createActions(working, resource);
  scheduleFencingAndShutdowns(working);
  applyOrderings(working);
  const graph = withoutUnderWay(working, createGraph(working));
  return {
    transition: () => describeTransition.whole(working, before, graph),
    futile: findFutile(working),
  };
}

function place(working: Working): void {
  unpackConstraints(working);
  applyNodeCriteria(working);
  addInternalConstraints(working);
  handleConfigurationChanges(working);
  leaveWithoutDevice(working);
  assignResources(working);
}

function unpackConstraints(working: Working): void {
  const targets = indexTargets(working);
  for (const constraint of working.cib.constraints) {
    switch (constraint.kind) {
      case "colocation":
        unpackColocation(working, targets, constraint);
        break;
      case "colocationSets":
        unpackColocationSets(working, targets, constraint);
        break;
      case "order":
        unpackOrder(working, targets, constraint);
        break;
      case "orderSets":
        unpackOrderSets(working, targets, constraint);
        break;
      case "location":
      case "locationRules":
        break;
    }
  }
}
