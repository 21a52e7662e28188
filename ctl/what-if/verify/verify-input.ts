/** Everything that is wrong or dangerous in a configuration. */
import { checkCib } from "../../../agent/core/configuration/index.ts";
import {
  type Problem,
  type SchedulerInput,
  sortFindings,
} from "../../../agent/core/model/index.ts";
import { errorOf, type PlacedFinding } from "./finding.ts";
import { verifyColocations } from "./verify-colocations.ts";
import { verifyPlacement } from "./verify-placement.ts";
import { verifyResources } from "./verify-resources.ts";

/**
 * All findings without duplicates: errors first, then warnings, each in the order of the
 * configuration. `known`: problems that were found earlier, such as by an import.
 */
export function verifyInput(
  input: SchedulerInput,
  known: readonly Problem[] = [],
): readonly PlacedFinding[] {
  const { cib } = input;
  const nodes = input.nodes.map(({ name }) => name);
  const refused = [...known, ...checkCib(cib, nodes)].map((problem) =>
    errorOf(problem.code, problem),
  );
  const findings = [
    ...refused,
    ...verifyColocations(cib),
    ...verifyResources(cib),
    // The scheduler needs a valid configuration.
    ...(refused.length === 0 ? verifyPlacement(input) : []),
  ];
  const keyOf = ({ code, path, found, expected }: Problem) =>
    JSON.stringify([code, path, found, expected]);
  return sortFindings([...new Map(findings.map((one) => [keyOf(one), one])).values()]);
}
