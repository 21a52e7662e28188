/** Builds the findings of a check of this host. */

import type { Obstacle } from "../base/index.ts";

/** Marks a remedy that shows more about a problem, and fixes nothing. */
export const ONLY_SHOWS = { onlyShows: true } as const;

/** An obstacle that would make a start on this node fail. */
export function blocks(problem: string, remedy = "", more: Partial<Obstacle> = {}): Obstacle {
  return { severity: "blocks", problem, remedy, ...more };
}

/** An obstacle that would let the resource start, but needs attention. */
export function warns(problem: string, remedy = "", more: Partial<Obstacle> = {}): Obstacle {
  return { severity: "warns", problem, remedy, ...more };
}
