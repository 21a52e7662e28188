/** Checks of values that come from outside, by their shapes. */
import { quote } from "../../../../base/index.ts";
import type { Problem } from "../names.ts";
import type { Form, Shape } from "./shape.ts";

/** Maximum number of problems reported for one document; one mistake often causes many. */
export const SHAPE_PROBLEMS_MAX = 20;

interface Place {
  readonly value: unknown;
  readonly path: string;
  /** Number of objects around it whose depth is limited. */
  readonly depth: number;
}

/** True when a value has the shape: all members that it must have, and no others. */
export function hasShape<Value>(shape: Shape<Value>, value: unknown): value is Value {
  return listShapeProblems(shape, value, "").length === 0;
}

/** The first mistakes in a value, with their paths below `path`. */
export function listShapeProblems(shape: Shape, value: unknown, path: string): readonly Problem[] {
  return check(shape, { value, path, depth: 0 }).slice(0, SHAPE_PROBLEMS_MAX);
}

function check(shape: Shape, place: Place): readonly Problem[] {
  const { value } = place;
  const isWhole = typeof value === "number" && Number.isSafeInteger(value);
  switch (shape.form) {
    case "text":
      return expect(typeof value === "string", place, "a string");
    case "flag":
      return expect(typeof value === "boolean", place, "true or false");
    case "integer":
      return expect(isWhole, place, "a whole number");
    case "count":
      return expect(isWhole && value >= 0, place, "a whole number from 0");
    case "choice":
      return expect(
        shape.choices.some((each) => each === value),
        place,
        shape.choices.join(" or "),
      );
    case "attributeScore":
      return check(isObject(value) ? ATTRIBUTE : { form: "integer" }, place);
    case "json":
      return expect(value !== undefined, place, "a value");
    case "nullable":
      return value === null ? [] : check(shape.of, place);
    case "values":
      if (!isObject(value)) return expect(false, place, "an object");
      return Object.keys(value).flatMap((name) =>
        check({ form: "text" }, memberOf(place, value, name)),
      );
    case "list":
      return checkList(shape, place);
    case "object":
      return checkObject(shape, place);
    case "union":
      return checkUnion(shape, place);
  }
}

const ATTRIBUTE: Shape = { form: "object", kind: null, members: { attribute: { form: "text" } } };

function checkList(shape: Form & { readonly form: "list" }, place: Place): readonly Problem[] {
  if (!Array.isArray(place.value)) return expect(false, place, "a list");
  const entries: readonly unknown[] = place.value;
  const { lengthMax = entries.length } = shape;
  return [
    ...entries.flatMap((value, index) =>
      check(shape.of, { ...place, value, path: `${place.path}[${index}]` }),
    ),
    ...(entries.length > lengthMax
      ? [report(place, `must have at most ${lengthMax} entries`)]
      : []),
  ];
}

function checkUnion(
  { kinds }: Form & { readonly form: "union" },
  place: Place,
): readonly Problem[] {
  const { value } = place;
  if (!isObject(value)) return expect(false, place, "an object");
  const kind = memberOf(place, value, "kind");
  const shape = Object.entries(kinds).find(([name]) => name === kind.value)?.[1];
  if (shape === undefined) return expect(false, kind, Object.keys(kinds).join(" or "));
  return checkObject(shape, place);
}

function checkObject(
  { kind, members, depthMax }: Form & { readonly form: "object" },
  place: Place,
): readonly Problem[] {
  const { value } = place;
  if (!isObject(value)) return expect(false, place, "an object");
  const depth = place.depth + (depthMax === undefined ? 0 : 1);
  if (depthMax !== undefined && depth > depthMax) {
    return [report(place, `must not be nested more than ${depthMax} ${kind}s deep`)];
  }
  const ownKind = memberOf(place, value, "kind");
  if (kind !== null && ownKind.value !== kind) return expect(false, ownKind, kind);
  const isKnown = (name: string): boolean =>
    Object.hasOwn(members, name) || (name === "kind" && kind !== null);
  const unknown = Object.keys(value).filter((name) => !isKnown(name));
  return [
    ...unknown.map((name) => report(memberOf(place, value, name), "is not known")),
    ...Object.entries(members).flatMap(([name, member]) => {
      const at = memberOf(place, value, name);
      const isLeftOut = at.value === undefined && member.isOptional === true;
      return isLeftOut ? [] : check(member, { ...at, depth });
    }),
  ];
}

function memberOf(place: Place, value: Readonly<Record<string, unknown>>, name: string): Place {
  const own = Object.hasOwn(value, name) ? value[name] : undefined;
  return { ...place, value: own, path: `${place.path}.${name}` };
}

function isObject(value: unknown): value is Readonly<Record<string, unknown>> {
  return typeof value === "object" && value !== null && !Array.isArray(value);
}

function expect(isRight: boolean, place: Place, what: string): readonly Problem[] {
  return isRight ? [] : [report(place, `must be ${what}`)];
}

function report({ value, path }: Place, expected: string): Problem {
  return { code: "damaged-cib", path, found: describe(value), expected };
}

function describe(value: unknown): string {
  if (value === undefined) return "missing";
  if (typeof value === "string") return quote(value);
  if (value === null || typeof value === "number" || typeof value === "boolean") {
    return String(value);
  }
  return Array.isArray(value) ? "a list" : "an object";
}
