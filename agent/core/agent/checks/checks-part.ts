/** The part of the agent's state about needs of resources, deep checks and slow servers. */
import { type DeepQuestions, NO_DEEP_QUESTIONS } from "./deep-questions.ts";
import { type Inspections, inspectionsAfterRing, NOT_INSPECTED } from "./inspections.ts";
import type { SlowServer } from "./slow-servers.ts";

/** Everything that is checked besides the monitors. */
export interface ChecksPart {
  readonly inspections: Inspections;
  readonly deepQuestions: DeepQuestions;
  /** Servers that leave connections waiting, on both nodes. */
  readonly slowServers: readonly SlowServer[];
}

/** Nothing has been checked yet. */
export const NOTHING_CHECKED: ChecksPart = {
  inspections: NOT_INSPECTED,
  deepQuestions: NO_DEEP_QUESTIONS,
  slowServers: [],
};

/** The ring has ended: the peer's results are dropped, and it sends them again in the next one. */
export function checksAfterRing({
  inspections,
  slowServers,
}: ChecksPart): Pick<ChecksPart, "inspections" | "slowServers"> {
  return {
    inspections: inspectionsAfterRing(inspections),
    // A peer that was restarted never says that connections no longer wait.
    slowServers: slowServers.filter(({ isHere }) => isHere),
  };
}
