/** Checks the calls of the peer, and its answers, against a table of shapes. */
import { explainMisfit, type Shape, type ValueOf } from "../agent/core/model/index.ts";
import { asObject } from "../base/index.ts";

/** A type as JSON carries it. `never` is the type of `WORD`, which takes any text. */
type Sent<Value> = [Value] extends [never]
  ? string
  : Value extends object
    ? { readonly [Name in keyof Value]: Sent<Value[Name]> }
    : Exclude<Value, undefined>;

/** A shape that demands all that the type requires, and refuses nothing that it allows. */
type Matching<Value, Given> =
  Sent<Value> extends Sent<ValueOf<Given>> ? Shape<Sent<Value>> : "stricter than its type";

/** Something about a call, and the same about its answer. */
type Both<Part = unknown> = readonly [call: Part, answer: Part];

/** The type of a table of shapes, `Given`, if each entry matches its types in `Calls`. */
export type CallShapes<
  Calls extends Record<keyof Calls, Both>,
  Given extends Record<keyof Calls, Both>,
> = {
  readonly [Name in keyof Calls]: readonly [
    Matching<Calls[Name][0], Given[Name][0]>,
    Matching<Calls[Name][1], Given[Name][1]>,
  ];
};

/** The answer to a call without a result. Nobody reads it, so a newer peer may give one. */
export const NOTHING: Shape<null> = { form: "json" };

/** Further members stay as they are. A problem quotes no value, because that may be a secret. */
export interface CallChecks {
  /** Null: the call can be served. One that only a newer release knows is not malformed. */
  readonly refuseCall: (
    call: unknown,
  ) => { readonly problem: string; readonly isMalformed: boolean } | null;
  /** The problem of the answer to one of our calls; null: it has none. */
  readonly explainAnswer: (call: unknown, answer: unknown) => string | null;
}

/** `nameOf` gives the name under which the table has a call. */
export function openCallChecks(
  table: Readonly<Record<string, Both<Shape>>>,
  nameOf = (call: Readonly<Record<string, unknown>>): unknown => call["kind"],
): CallChecks {
  const byName = new Map<unknown, Both<Shape>>(Object.entries(table));
  return {
    refuseCall: (call) => {
      const name = nameOf(asObject(call));
      if (typeof name !== "string") return { problem: "a call without a kind", isMalformed: true };
      const shape = byName.get(name)?.[0];
      if (shape === undefined)
        return { problem: "a call that this release does not know", isMalformed: false };
      const problem = explainMisfit(`call "${name}"`, shape, call);
      return problem === null ? null : { problem, isMalformed: true };
    },
    explainAnswer: (call, answer) => {
      const name = nameOf(asObject(call));
      const shape = byName.get(name)?.[1];
      return shape === undefined ? null : explainMisfit(`answer to "${name}"`, shape, answer);
    },
  };
}

/** Gives a value that has passed these checks the type that its table ties to it. */
export function asChecked<Value>(value: unknown): Value {
  const holder: { readonly value: Value } = Object({ value });
  return holder.value;
}
