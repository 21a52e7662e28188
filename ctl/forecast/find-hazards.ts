/** Finds planned starts on a node whose own checks say that the resource would not start. */
import { type ClusterStatus, withoutNumber } from "../../agent/core/model/index.ts";
import type { Disruption, Impact } from "./judge-impact.ts";

const HAZARDS_MAX = 3;

export function listMoves({ disruptions }: Impact): readonly Disruption[] {
  return disruptions.filter(
    ({ what, to }) => to !== null && (what === "move" || what === "migrate"),
  );
}

/** The disruptions that start a resource again, on any node. */
export function listStarts(impact: Impact): readonly Disruption[] {
  return [...listMoves(impact), ...impact.disruptions.filter(({ what }) => what === "restart")];
}

/** One sentence for each obstacle to these starts, at most three. */
export function findHazards(
  starts: readonly Disruption[],
  { readiness }: Pick<ClusterStatus, "readiness">,
): readonly string[] {
  const hazards = starts.flatMap(({ what, resource, to }) => {
    const id = withoutNumber(resource ?? "");
    const findings = readiness.find(({ node }) => node === to)?.findings ?? [];
    const isAgain = what === "restart";
    const says = isAgain ? `${to} could not start ${id} again` : `${to} is not ready for ${id}`;
    // Bans are ignored: the change must be lifting them, or nothing would move there.
    return findings
      .filter((one) => one.severity === "blocks" && one.resource === id && one.code !== "forbidden")
      .map(({ text }) => `${says}: ${text}`);
  });
  return [...new Set(hazards)].slice(0, HAZARDS_MAX);
}
