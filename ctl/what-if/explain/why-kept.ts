/** Reasons that keep resources as they are, in clauses: shown when a wait ends without a change. */

import {
  type Decision,
  type ResourceId,
  type SchedulerInput,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { scheduleTransition } from "../../../agent/core/scheduler/index.ts";
import { tellDecisions } from "../tell-decisions.ts";

/** The answer to both questions: what keeps one resource, and what keeps all of them. */
export interface Keepers {
  /** Reasons that keep it where it is, or stopped; empty when there are none. */
  readonly of: (id: ResourceId) => string;
  /** Reasons that keep every resource, such as a property of the cluster; empty: none. */
  readonly ofAll: string;
}

/** Schedules, and reads out of the decisions what is kept as it is. */
export function findKeepers(input: SchedulerInput): Keepers {
  const decisions = tellDecisions(input, scheduleTransition(input)).flatMap((decision) =>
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

/** The clauses after the colon of `stays stopped: maintenance-mode is on`: people see the rest. */
function clausesOf({ reason, isHeld, isBlocked }: Decision): readonly string[] {
  const at = reason.indexOf(": ");
  const isKept = isHeld === true || isBlocked;
  return isKept && at >= 0 ? reason.slice(at + 2).split("; ") : [];
}
