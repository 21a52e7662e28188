/** Reasons that keep resources as they are, in clauses: shown when a wait ends without a change. */

import {
  type Decision,
  type ResourceId,
  type SchedulerInput,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { scheduleTransition } from "../../../agent/core/scheduler/index.ts";
import { describeDecisions } from "../describe-decisions.ts";

/** The reasons that keep one resource as it is, and those that keep all of them. */
export interface Keepers {
  /** Reasons that keep a resource where it is, or stopped; "" when there are none. */
  readonly of: (id: ResourceId) => string;
  /** Reasons that keep every resource, such as a property of the cluster; empty: none. */
  readonly ofAll: string;
}

/** Runs the scheduler and collects the reasons of held and blocked decisions. */
export function findKeepers(input: SchedulerInput): Keepers {
  const decisions = describeDecisions(input, scheduleTransition(input)).flatMap((decision) =>
    decision.resource === null ? [] : [{ id: decision.resource, clauses: clausesOf(decision) }],
  );
  const [first, ...rest] = decisions;
  const isShared = (clause: string): boolean =>
    rest.every(({ clauses }) => clauses.includes(clause));
  return {
    of: (id) => {
      const own = decisions.filter((one) => one.id === id || withoutNumber(one.id) === id);
      return [...new Set(own.flatMap(({ clauses }) => clauses))].join("; ");
    },
    ofAll: (first?.clauses ?? []).filter(isShared).join("; "),
  };
}

function clausesOf({ why = [], isHeld, isBlocked }: Decision): readonly string[] {
  return isHeld === true || isBlocked ? why : [];
}
