/** Orders that a stopped resource waits for. */

import {
  type OrderConstraint,
  type ResourceId,
  type SchedulerInput,
  type Transition,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { primitiveIdsOf } from "../primitive-ids.ts";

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
