/** The result of opening a store, and the checks that all stores share. */
import { fitsShape, list, type Shape, TEXT } from "../agent/core/model/index.ts";
import { asObject, refuseNewerFormat } from "../base/index.ts";

/**
 * A store in today's form, or the reason why it cannot be used. `problem` is one line that names
 * the file. A `newer` store must not be written to; a `damaged` one may be replaced.
 */
export type Opened<Value> =
  | { readonly kind: "opened"; readonly value: Value }
  | { readonly kind: "newer" | "damaged"; readonly problem: string };

/** The function of a store. `stored` is the parsed content of the file. */
export type Opener<Value> = (file: string, stored: unknown) => Opened<Value>;

/** `true`, in a member that is left out otherwise. */
export const TRUE: Shape<true> = { form: "flag" };
/** A word of a list to which a release may add. It fits whichever type the reader has for it. */
export const WORD: Shape<never> = { form: "text" };
/** A list of texts. */
export const TEXTS = list(TEXT);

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

/** Applies an upgrade to a store that has opened. */
export function upgraded<Old, Value>(
  opened: Opened<Old>,
  upgrade: (old: Old) => Value,
): Opened<Value> {
  return opened.kind === "opened" ? { kind: "opened", value: upgrade(opened.value) } : opened;
}

/** The content of a store that cannot be done without. Throws its problem. */
export function requireOpened<Value>(opened: Opened<Value>): Value {
  if (opened.kind !== "opened") throw new Error(opened.problem);
  return opened.value;
}

/** Throws the problem of a newer store. Call it before the store is replaced or removed. */
export function requireWritable(opened: Opened<unknown> | null): void {
  if (opened?.kind === "newer") throw new Error(opened.problem);
}

/** Null for a store that is absent or damaged, and so may be replaced. Throws for a newer one. */
export function unlessDamaged<Value>(opened: Opened<Value> | null): Value | null {
  return opened === null || opened.kind === "damaged" ? null : requireOpened(opened);
}
