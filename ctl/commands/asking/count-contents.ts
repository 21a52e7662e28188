/** Counts what a file would bring into a cluster, before anything costly is done with it. */
import {
  CONSTRAINTS_MAX,
  checkCount,
  PRIMITIVES_MAX,
} from "../../../agent/core/configuration/index.ts";
import type { Problem } from "../../../agent/core/model/index.ts";

/** Most things that a file may have; without `elements`, the usual limit of documents holds. */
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

/** For a file that is only asked about, and may come from a larger cluster of Pacemaker. */
export const QUESTION_LIMITS: FileLimits = {
  resources: 10_000,
  constraints: 25_000,
  elements: 200_000,
};

// The contents of a comment, which may have no end, do not count.
const IN_XML =
  /<!--(?:[\s\S]*?-->|[\s\S]*)|<(primitive|rsc_location|rsc_colocation|rsc_order)[\s/>]/g;

// A quote inside of a text has a backslash before it, so that only members of objects match.
const IN_JSON =
  /"kind"\s*:\s*"(primitive|location|locationRules|colocation|colocationSets|order|orderSets)"/g;

/**
 * A problem for each kind of thing of which a CIB file, or an export in JSON, has more than the
 * limits allow. Looks at the text alone, so that even very many are counted in milliseconds.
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
