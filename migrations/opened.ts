/** The result of opening a store, and the two checks that all stores share. */
import { fitsShape, type Shape } from "../agent/core/model/index.ts";
import { asObject, refuseNewerFormat } from "../base/index.ts";

/**
 * A store in today's form, or the reason why it cannot be used. `problem` is one line that names
 * the file. A `newer` store must not be written to; a `damaged` one may be replaced.
 */
export type Opened<Value> =
  | { readonly kind: "opened"; readonly value: Value }
  | { readonly kind: "newer" | "damaged"; readonly problem: string };

/** The refusal of a format above `known`; null for any other. */
export function refuseNewer(file: string, found: unknown, known: number): Opened<never> | null {
  const problem = refuseNewerFormat(file, found, known);
  return problem === null ? null : { kind: "newer", problem };
}

/** Checks a record with the member `format`, which counts as 1 where it is absent. */
export function openChecked<Value>(
  file: string,
  stored: unknown,
  shape: Shape<Value>,
  known = 1,
): Opened<Value> {
  const newer = refuseNewer(file, asObject(stored)["format"], known);
  if (newer !== null) return newer;
  if (fitsShape(shape, stored)) return { kind: "opened", value: stored };
  return { kind: "damaged", problem: `${file} is damaged` };
}
