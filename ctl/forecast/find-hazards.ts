/** Finds starts on a node that has found out already that it could not start the resource. */
import { type ClusterStatus, isForbidden, withoutNumber } from "../../agent/core/model/index.ts";
import type { Disruption, Impact } from "./judge-impact.ts";

const HAZARDS_MAX = 3;

/** Lists what goes to another node. */
export function listMoves({ disruptions }: Impact): readonly Disruption[] {
  return disruptions.filter(
    ({ what, to }) => to !== null && (what === "move" || what === "migrate"),
  );
}

/** Lists what starts after it was stopped, on whichever node. */
export function listStarts(impact: Impact): readonly Disruption[] {
  return [...listMoves(impact), ...impact.disruptions.filter(({ what }) => what === "restart")];
}

/** One sentence for each thing in the way of these starts, at most three. */
export function findHazards(
  starts: readonly Disruption[],
  { readiness }: Pick<ClusterStatus, "readiness">,
): readonly string[] {
  const hazards = starts.flatMap(({ what, resource, to }) => {
    const id = withoutNumber(resource ?? "");
    const findings = readiness.find(({ node }) => node === to)?.findings ?? [];
    const isAgain = what === "restart";
    const says = isAgain ? `${to} could not start ${id} again` : `${to} is not ready for ${id}`;
    // Anything that forbids the node now is lifted by the change, or nothing would go there.
    return findings
      .filter((one) => one.severity === "blocks" && one.resource === id && !isForbidden(one))
      .map(({ problem }) => `${says}: ${problem}`);
  });
  return [...new Set(hazards)].slice(0, HAZARDS_MAX);
}
