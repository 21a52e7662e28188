/** Counts what a file would bring into a cluster, before anything costly is done with it. */
import {
  CONSTRAINTS_MAX,
  checkCount,
  PRIMITIVES_MAX,
} from "../../../agent/core/configuration/index.ts";
import type { Problem } from "../../../agent/core/model/index.ts";

/** Limits for the contents of a file; without `elements`, the XML reader's default applies. */
export interface FileLimits {
  readonly resources: number;
  readonly constraints: number;
  readonly elements?: number;
}

/** For a file that is to be the configuration of a cluster. */
export const CLUSTER_LIMITS: FileLimits = {
  resources: PRIMITIVES_MAX,
  constraints: CONSTRAINTS_MAX,
};

/** For a file that is only analysed, and may come from a larger Pacemaker cluster. */
export const QUESTION_LIMITS: FileLimits = {
  resources: 10_000,
  constraints: 25_000,
  elements: 200_000,
};

// Comments, even unterminated ones, are matched first so that their contents do not count.
const IN_XML =
  /<!--(?:[\s\S]*?-->|[\s\S]*)|<(primitive|rsc_location|rsc_colocation|rsc_order)[\s/>]/g;

// Quotes inside a string are escaped, so only members of objects match.
const IN_JSON =
  /"kind"\s*:\s*"(primitive|location|locationRules|colocation|colocationSets|order|orderSets)"/g;

/**
 * A problem for each limit that a CIB file or a JSON export exceeds. It only scans the text, so
 * even a huge file is counted in milliseconds.
 */
export function checkCounts(text: string, limits = CLUSTER_LIMITS): readonly Problem[] {
  const counts = { resources: 0, constraints: 0 };
  const pattern = /^\s*[{[]/.test(text) ? IN_JSON : IN_XML;
  for (const [, kind] of text.matchAll(pattern)) {
    if (kind === "primitive") counts.resources++;
    else if (kind !== undefined) counts.constraints++;
  }
  return [
    ...checkCount("resources", counts.resources, limits.resources),
    ...checkCount("constraints", counts.constraints, limits.constraints),
  ];
}
