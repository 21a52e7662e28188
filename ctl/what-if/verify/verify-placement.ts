/** Checks that the configuration can work at all, by scheduling it under ideal conditions. */

import { listPings, mapValues, readBoolean } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type CibNode,
  emptyHistory,
  INFINITY_SCORE,
  listPrimitives,
  primitivesOf,
  type ResourceId,
  type ResourceSet,
  type SchedulerInput,
  type Transition,
  withContents,
} from "../../../agent/core/model/index.ts";
import { hasWork, runSteps, STEPS_MAX } from "../run-steps.ts";
import { errorOf, type PlacedFinding, warningOf } from "./finding.ts";

/**
 * Resources that could run nowhere even if both nodes were there and nothing had ever failed,
 * orders that wait for each other, and plans without an end.
 */
export function verifyPlacement(input: SchedulerInput): readonly PlacedFinding[] {
  const ideal = idealInput(input);
  const { steps, next } = runSteps(ideal, { stepsMax: STEPS_MAX });
  const [first] = steps;
  return [
    ...(first === undefined ? [] : findLoops(first.transition)),
    ...findHomeless(next),
    ...(hasWork(next) ? [restless(next)] : []),
  ];
}

/**
 * The input under ideal conditions: all nodes are online, healthy and in service, all pinged hosts
 * answer, and every resource is enabled, managed and without history. Other attributes stay.
 */
function idealInput(input: SchedulerInput): SchedulerInput {
  const served = ({ attributes, ...node }: CibNode): CibNode => {
    const { standby: _, maintenance: __, ...rest } = attributes;
    return { ...node, attributes: rest };
  };
  const { "maintenance-mode": _, "stop-all-resources": __, ...properties } = input.cib.properties;
  // Without a score nothing is promoted, and agents set theirs only once they run.
  const scores = Object.fromEntries(listPromotable(input).map((id) => [`master-${id}`, "1"]));
  const reached = Object.fromEntries(
    listPings(input.cib).map(({ attribute, valueMax }) => [attribute, String(valueMax)]),
  );
  const hasMembership = input.nodes.some(({ isMember }) => isMember !== undefined);
  return {
    ...input,
    cib: {
      ...startable(input.cib),
      // Fencing without a device is a finding of its own, and would stop everything here.
      properties: hasDevice(input) ? properties : { ...properties, "stonith-enabled": "false" },
      nodes: input.cib.nodes.map(served),
    },
    nodes: input.nodes.map(({ name }) => ({
      name,
      presence: "online",
      ...(hasMembership ? { isMember: true } : {}),
    })),
    histories: input.nodes.map(({ name }) => {
      const known = input.histories.find(({ node }) => node === name)?.attributes ?? {};
      const { standby: ___, maintenance: ____, shutdown: _____, ...rest } = known;
      const lasting = Object.entries(rest).filter(([each]) => !each.startsWith("#health"));
      const attributes = { ...scores, ...Object.fromEntries(lasting), ...reached };
      return { ...emptyHistory(name), attributes };
    }),
    isQuorate: true,
  };
}

/** Enables and manages every resource, so that one stopped on purpose does not block others. */
function startable(cib: Cib): Cib {
  return mapValues(cib, (values, { noun }) => {
    if (noun !== "meta attribute") return values;
    const { "is-managed": _, maintenance: __, "target-role": role, ...rest } = values;
    if (role === undefined || role.toLowerCase() === "stopped") return rest;
    return { ...rest, "target-role": role };
  });
}

function listPromotable({ cib }: SchedulerInput): readonly ResourceId[] {
  return cib.resources
    .filter(({ kind, meta }) => kind === "clone" && readBoolean(meta, "promotable", false))
    .flatMap((clone) => primitivesOf(clone).map(({ id }) => id));
}

function hasDevice({ cib }: SchedulerInput): boolean {
  return listPrimitives(cib).some(({ agent }) => agent.standard === "stonith");
}

function findLoops({ decisions }: Transition): readonly PlacedFinding[] {
  return decisions
    .filter(({ what, resource, from }) => what === "leave" && resource === null && from === null)
    .map(({ reason }) => errorOf("order-cycle", { path: "orders", expected: reason }));
}

/** Warns of enabled, managed resources that run nowhere. Surplus clone instances do not count. */
function findHomeless({ decisions, states }: Transition): readonly PlacedFinding[] {
  const stopped = new Set(
    states
      .filter(
        ({ activeOn, isDisabled, isManaged }) => activeOn.length === 0 && !isDisabled && isManaged,
      )
      .map(({ resource }) => resource),
  );
  const seen = new Set<string>();
  return decisions.flatMap(({ resource, from, why = [] }) => {
    if (resource === null || from !== null || !stopped.has(resource) || seen.has(resource))
      return [];
    seen.add(resource);
    const expected = `cannot run on any node, even if all is well: ${why.join("; ")}`;
    return [warningOf("runs-nowhere", { path: `resource "${resource}"`, expected })];
  });
}

function restless({ decisions }: Transition): PlacedFinding {
  const moved = decisions.filter(({ what }) => what !== "leave").map(({ resource }) => resource);
  const names = [...new Set(moved)].filter((name) => name !== null).join(", ");
  const expected = `never become stable: after ${STEPS_MAX} plans there is still something to do`;
  return errorOf("no-rest", { path: `resources ${names}`, expected });
}

/** Two resources that must run together, or apart. `by` names the constraint or group. */
interface Bond {
  readonly one: ResourceId;
  readonly other: ResourceId;
  readonly by: string;
}

/** One finding for each pair that must run apart but is bound together, directly or indirectly. */
export function verifyColocations(cib: Cib): readonly PlacedFinding[] {
  const bonds = listBonds(cib);
  return bonds.apart.flatMap(({ one, other, by }) => {
    const chain = findChain(bonds.together, one, other);
    if (chain === null) return [];
    const demands = [...new Set(chain.map((bond) => bond.by))].join(", ");
    const expected = `impossible: ${one} and ${other} have to run together (${demands})`;
    const found = `keeps ${one} apart from ${other}`;
    return [errorOf("colocation-contradiction", { path: by, found, expected })];
  });
}

function listBonds(cib: Cib): Record<"together" | "apart", readonly Bond[]> {
  const together: Bond[] = [];
  const apart: Bond[] = [];
  const add = (one: ResourceId, other: ResourceId, score: number, by: string) => {
    // A cloned resource runs on several nodes, so it can be beside both resources.
    if (isCloned(cib, one) || isCloned(cib, other)) return;
    if (score >= INFINITY_SCORE) together.push({ one, other, by });
    if (score <= -INFINITY_SCORE) apart.push({ one, other, by });
  };
  for (const constraint of cib.constraints) {
    const by = `constraint ${constraint.id}`;
    if (constraint.kind === "colocation") {
      const { resource, withResource, score, role, withRole, nodeAttribute } = constraint;
      const isPlain = role === undefined && withRole === undefined && nodeAttribute === undefined;
      if (isPlain) add(resource, withResource, score, by);
    }
    if (constraint.kind !== "colocationSets" || constraint.nodeAttribute !== undefined) continue;
    for (const set of constraint.sets) {
      if (set.role !== null || !set.isSequential) continue;
      for (const [one, other] of neighbours(set)) {
        add(one, other, set.score ?? constraint.score, by);
      }
    }
  }
  for (const resource of cib.resources) {
    if (resource.kind !== "group") continue;
    for (const { id } of primitivesOf(resource)) {
      together.push({ one: id, other: resource.id, by: `group ${resource.id}` });
    }
  }
  return { together, apart };
}

function neighbours({ resources }: ResourceSet): readonly (readonly [ResourceId, ResourceId])[] {
  return resources.slice(1).flatMap((resource, index) => {
    const before = resources[index];
    return before === undefined ? [] : [[before, resource] as const];
  });
}

function isCloned(cib: Cib, id: ResourceId): boolean {
  const top = cib.resources.find((each) => withContents(each).some((inner) => inner.id === id));
  return top?.kind === "clone";
}

/** The bonds that lead from one resource to another; null: they are not bound. */
function findChain(
  bonds: readonly Bond[],
  from: ResourceId,
  to: ResourceId,
): readonly Bond[] | null {
  const reached = new Map<ResourceId, readonly Bond[]>([[from, []]]);
  // Breadth first: the loop also visits the entries that it adds.
  for (const [id, chain] of reached) {
    if (id === to) return chain;
    for (const bond of bonds) {
      const next = bond.one === id ? bond.other : bond.other === id ? bond.one : null;
      if (next === null || reached.has(next)) continue;
      reached.set(next, [...chain, bond]);
    }
  }
  return null;
}
