import { findProgram } from "../../../linux/find-program.ts";
import { DrillError } from "../drill-error.ts";

/**
 * Throws before anything is measured if a part lacks a program. `scripts/setup.sh` has installed
 * what it could, but a distribution may have no package of it.
 */
export function expectPrograms(needs: Readonly<Record<string, readonly string[]>>): void {
  const lacks = Object.entries(needs).flatMap(([part, programs]) => {
    const missing = programs.filter((name) => findProgram(name) === null);
    return missing.length === 0 ? [] : [`${part} needs ${missing.join(", ")}`];
  });
  if (lacks.length > 0) throw new DrillError(`${lacks.join("; ")}: not found in PATH`);
}
