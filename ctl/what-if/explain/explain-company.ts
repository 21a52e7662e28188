/** Preferences of a resource's companions, the resources that follow it: they count for it too. */

import { findResource, listResources } from "../../../agent/core/configuration/index.ts";
import {
  type NodeName,
  type OrderConstraint,
  type PlaceCause,
  primitivesOf,
  type ResourceExplanation,
  type ResourceId,
  type SchedulerInput,
  type Transition,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { primitiveIdsOf } from "../primitive-ids.ts";
import { explainCause, remediesOf } from "./explain-cause.ts";
import type { CausePlace, Weighed } from "./explanation.ts";

/** Another resource that runs beside this one, and the constraint or group that demands it. */
interface Companion {
  readonly id: ResourceId;
  readonly by: string;
}

/** Causes of companions for and against a node, and remedies that would change them. */
type Company = Pick<Weighed, "speaksFor" | "speaksAgainst" | "remedies">;

/** The companions' causes for and against a node. */
export function explainCompanions(
  facts: Pick<CausePlace, "input" | "readiness"> & { readonly transition: Transition },
  resource: ResourceId,
  node: NodeName,
): Company {
  const { input, transition, readiness } = facts;
  const found = listCompanions(input, withoutNumber(resource)).flatMap((companion) => {
    const other = transition.explanations?.find((each) => each.baseId === companion.id);
    return other === undefined ? [] : [{ companion, other }];
  });
  const say = (list: "speaksFor" | "speaksAgainst"): readonly PlaceCause[] =>
    found.flatMap(({ companion, other }) =>
      ownCauses(other, node, list).map((cause) => {
        const { text } = explainCause(cause, { input, resource: companion.id, node });
        const words = `for ${companion.id}, which runs beside it, ${text}`;
        return { kind: "company" as const, id: companion.by, text: words };
      }),
    );
  const remedies = found.flatMap(({ companion, other }) =>
    ownCauses(other, node, "speaksAgainst").flatMap((cause) =>
      remediesOf(cause, { input, readiness, resource: companion.id, node }),
    ),
  );
  return { speaksFor: say("speaksFor"), speaksAgainst: say("speaksAgainst"), remedies };
}

/**
 * A companion's constraints and failures on a node. The state of the node is reported elsewhere.
 */
function ownCauses(
  { places }: ResourceExplanation,
  node: NodeName,
  list: "speaksFor" | "speaksAgainst",
): readonly PlaceCause[] {
  const place = places.find((each) => each.node === node);
  return (place?.[list] ?? []).filter(({ kind }) => kind === "constraint" || kind === "failure");
}

/**
 * Resources that are colocated with this one by a positive score, and later members of its group.
 */
function listCompanions({ cib }: SchedulerInput, own: ResourceId): readonly Companion[] {
  const inside = listResources(cib).filter((each) =>
    primitivesOf(each).some(({ id }) => id === own),
  );
  const ids = [own, ...inside.map(({ id }) => id)];
  const colocated = cib.constraints.flatMap((constraint): readonly Companion[] => {
    if (constraint.kind !== "colocation" || constraint.score <= 0) return [];
    if (constraint.influence === false || !ids.includes(constraint.withResource)) return [];
    const dependent = findResource(cib, constraint.resource);
    const members = dependent === null ? [] : primitivesOf(dependent);
    return members.map(({ id }) => ({ id, by: constraint.id }));
  });
  const mates = inside
    .filter((each) => each.kind === "group")
    .flatMap((group) => primitivesOf(group).map(({ id }) => ({ id, by: group.id })));
  const later = mates.slice(mates.findIndex(({ id }) => id === own) + 1);
  return [...colocated, ...later].filter(({ id }) => id !== own);
}

/**
 * One clause for each mandatory order whose first resource is stopped; none once `resource` runs.
 */
export function explainOrders(
  { input, transition }: { readonly input: SchedulerInput; readonly transition: Transition },
  resource: ResourceId,
): readonly string[] {
  const own = withoutNumber(resource);
  const isActive = (id: ResourceId): boolean =>
    transition.states.some(
      (state) => withoutNumber(state.resource) === id && state.activeOn.length > 0,
    );
  if (isActive(own)) return [];
  const { cib } = input;
  const isOfOwn = (id: ResourceId): boolean => primitiveIdsOf(cib, id).includes(own);
  return cib.constraints
    .filter((each): each is OrderConstraint => each.kind === "order")
    .filter(({ strength, thenAction }) => strength === "Mandatory" && thenAction === "start")
    .filter((order) => order.firstAction === "start" && isOfOwn(order.then))
    .flatMap(({ id, first }) => {
      const missing = primitiveIdsOf(cib, first).filter((member) => !isActive(member));
      if (missing.length === 0) return [];
      return [
        `it starts after ${first} (constraint ${id}), of which ${missing.join(", ")} is stopped`,
      ];
    });
}
