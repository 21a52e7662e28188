/** A simulation as JSON: docs/reference/json.md lists the members. */
import {
  type Action,
  type Decision,
  primitivesOf,
  type ResourceId,
  type SchedulerInput,
  type Transition,
  withoutNumber,
} from "../../agent/core/model/index.ts";
import type { Happening } from "./carry-out-transition.ts";
import { type NodeSupposition, renderFault } from "./change-input.ts";
import {
  hasWork,
  type Picture,
  pictureBefore,
  type SimulatedStep,
  type Simulation,
} from "./run-steps.ts";

/** The parameters of the simulation, which the answer repeats. */
export interface SimulationQuery {
  readonly file: string | null;
  readonly suppositions: readonly NodeSupposition[];
  readonly notes: readonly object[];
  readonly withScores: boolean;
}

/** One step of a described simulation. */
export interface DescribedStep {
  readonly before: Picture;
  readonly decisions: readonly Decision[];
  readonly actions: readonly Action[];
  /** Outcomes of the actions, by their ids, in the order in which they began. */
  readonly happenings: readonly {
    readonly action: number;
    readonly outcome: Happening["outcome"];
    readonly status: number | null;
    readonly skippedFor: NonNullable<Happening["skippedFor"]> | null;
  }[];
  readonly placements: Transition["placements"];
  readonly scores?: Transition["scores"];
  readonly promotions?: Transition["promotions"];
}

/** The whole answer. */
export interface DescribedSimulation {
  /** Null: the live cluster. */
  readonly file: string | null;
  readonly suppositions: readonly NodeSupposition[];
  /** Things in the file that were not understood. */
  readonly notes: readonly object[];
  /** ISO 8601; null: the input names no time. */
  readonly at: string | null;
  readonly failuresFirst: readonly string[];
  readonly failuresUnused: readonly string[];
  readonly steps: readonly DescribedStep[];
  readonly after: Picture;
  /** False when more actions would be planned from the end state. */
  readonly isAtRest: boolean;
}

/** The simulation as plain values. */
export function describeSimulation(
  simulation: Simulation,
  { file, suppositions, notes, withScores }: SimulationQuery,
): DescribedSimulation {
  const { steps, next, injected, unused } = simulation;
  const wallMs = steps[0]?.input.wallNowMs;
  return {
    file,
    suppositions,
    notes,
    at: wallMs === undefined ? null : new Date(wallMs).toISOString(),
    failuresFirst: injected.map(renderFault),
    failuresUnused: unused.map(renderFault),
    steps: steps.map((step) => describeStep(step, withScores)),
    after: pictureBefore(next),
    isAtRest: !hasWork(next),
  };
}

function describeStep(
  { transition, happenings }: SimulatedStep,
  withScores: boolean,
): DescribedStep {
  const { decisions, actions, placements, scores, promotions = {} } = transition;
  return {
    before: pictureBefore(transition),
    decisions,
    actions,
    happenings: happenings.map(({ action, outcome, status, skippedFor }) => ({
      action: action.id,
      outcome,
      status: status ?? null,
      skippedFor: skippedFor ?? null,
    })),
    placements,
    ...(withScores ? { scores, promotions } : {}),
  };
}

// The scheduler's decisions, prepared for people.

/**
 * The decisions, except those about surplus clone instances, for which having no node is normal.
 * The reason of an instance that stops is replaced by the causes against its node.
 */
export function describeDecisions(
  { cib }: SchedulerInput,
  transition: Transition,
): readonly Decision[] {
  const cloned = clonedIds(cib);
  return transition.decisions.flatMap((decision): readonly Decision[] => {
    const { resource, what, from } = decision;
    if (resource === null || !cloned.has(withoutNumber(resource))) return [decision];
    const isSurplus = what === "leave" && from === null && runsSomewhere(transition, resource);
    if (isSurplus) return [];
    return what === "stop" && from !== null
      ? [explainStop(transition, decision, from)]
      : [decision];
  });
}

export function clonedIds(cib: SchedulerInput["cib"]): ReadonlySet<ResourceId> {
  const clones = cib.resources.filter(({ kind }) => kind === "clone");
  return new Set(clones.flatMap((clone) => primitivesOf(clone).map(({ id }) => id)));
}

function runsSomewhere({ decisions }: Transition, resource: ResourceId): boolean {
  return decisions.some(
    (other) => other.to !== null && other.resource !== null && isSame(other.resource, resource),
  );
}

function isSame(one: ResourceId, other: ResourceId): boolean {
  return withoutNumber(one) === withoutNumber(other);
}

function explainStop(
  { explanations = [] }: Transition,
  decision: Decision,
  from: string,
): Decision {
  const { resource } = decision;
  const against = explanations
    .filter((each) => resource !== null && isSame(each.resource, resource))
    .filter(({ activeOn, goesTo }) => activeOn.includes(from) && goesTo === null)
    .flatMap(({ places }) => places.filter(({ node }) => node === from))
    .flatMap(({ speaksAgainst }) => speaksAgainst.map(({ text }) => text));
  if (against.length === 0) return decision;
  const why = [...new Set(against)].join(", ");
  return { ...decision, reason: `stops on ${from}: ${why}`, why: [why] };
}
