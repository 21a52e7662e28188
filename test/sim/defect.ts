import type { Protection } from "./faults/protection.ts";

/** A defect, planted by putting `wrong` where `right` stands once in a file of the core. */
export interface Defect {
  /** What the defective product does. */
  readonly name: string;
  /** Below `agent/core/`. */
  readonly file: string;
  readonly right: string;
  readonly wrong: string;
  /** The clusters that it concerns; left out: all. */
  readonly in?: Protection;
  /** The kind of fault that shows it, which is made to happen often; left out: all of them do. */
  readonly by?: string;
  /** It is a lasting outage, which needs the seeds with calm stretches. */
  readonly needsCalm?: true;
  /** Where seeds seldom reach its moment: the file in `test/sim/scenarios/` that does. */
  readonly scenario?: string;
}
