import {
  type Finding,
  makeFinding,
  type Problem,
  renderProblem,
} from "../../../agent/core/model/index.ts";

/** A finding with its place in the configuration, in the terms of a refused change. */
export type PlacedFinding = Finding & Problem;

type Place = Pick<Problem, "path" | "expected"> & Partial<Problem>;

/** Something that cannot work as it is written. */
export function errorOf(code: string, place: Place): PlacedFinding {
  return { ...warningOf(code, place), severity: "blocks", affects: "service" };
}

/** Something that works, and is dangerous or left over. */
export function warningOf(code: string, { path, found = "", expected }: Place): PlacedFinding {
  const problem = { code, path, found, expected };
  return { ...makeFinding(code, "failover", { text: renderProblem(problem) }), ...problem };
}
