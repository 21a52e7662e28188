import type { DeepFinding } from "../model/index.ts";

/**
 * Meaning of the other node's finding for a deep check that failed here. `alike`: it fails there
 * too, so a move would not help; `onlyHere`: the other node fares better; `unknown`: they cannot be
 * compared.
 */
export type DeepComparison = "alike" | "onlyHere" | "unknown";

/**
 * Compares what fails on this node with what fails on the other. The other node is better only if
 * its failures are a strict subset of those here; with different failures neither is better. Checks
 * are compared where both nodes could make them, else members.
 */
export function compareFindings(here: DeepFinding, there: DeepFinding | null): DeepComparison {
  if (there === null) return "unknown";
  if (here.checks !== null && there.checks !== null) return compareNames(here.checks, there.checks);
  if (here.groups !== null && there.groups !== null) return compareNames(here.groups, there.groups);
  return "unknown";
}

/**
 * Compares failures of one kind; where none fails here, the deep check failed for another reason.
 */
function compareNames(here: readonly string[], there: readonly string[]): DeepComparison {
  if (here.length === 0) return "unknown";
  const failsHere = new Set(here);
  const failsThere = new Set(there);
  const isWithin = [...failsThere].every((name) => failsHere.has(name));
  return isWithin && failsThere.size < failsHere.size ? "onlyHere" : "alike";
}
