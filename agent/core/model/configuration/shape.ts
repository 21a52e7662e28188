/** The shapes of a configuration's members, and the check of a value against them. */
import { asObject, quote } from "../../../../base/index.ts";
import type { Problem } from "../names.ts";

// Descriptions of values. Each part of the configuration is described once, by a shape: its type,
// the check of what comes from outside (`parseCib`) and its message (`agent/wire`) follow from it.

/** Names and values as people set them; programs read them through typed accessors. */
export type NameValues = Readonly<Record<string, string>>;

/** The form of a value, as data. */
export type Form =
  | { readonly form: "text" | "flag" | "integer" | "count" | "number" | "values" }
  /** A number, or an object with the name of a node attribute. */
  | { readonly form: "attributeScore" }
  /** Anything that JSON can hold; messages carry it as a text. */
  | { readonly form: "json" }
  | { readonly form: "choice"; readonly choices: readonly string[] }
  | { readonly form: "nullable"; readonly of: Shape }
  | { readonly form: "list"; readonly of: Shape; readonly lengthMax?: number }
  | { readonly form: "map"; readonly of: Shape }
  | { readonly form: "pair"; readonly of: readonly [Shape, Shape] }
  | ObjectForm
  | { readonly form: "union"; readonly kinds: Readonly<Record<string, ObjectForm>> };

export interface ObjectForm {
  readonly form: "object";
  readonly members: Members;
  /** The value of its member `kind`; null: it has none. */
  readonly kind: string | null;
  /** Greatest depth to which objects of this shape may be nested in each other. */
  readonly depthMax?: number;
}

/** The members of an object by name. */
export type Members = Readonly<Record<string, Shape>>;

declare const VALUE: unique symbol;

/** The form of values of this type. */
export type Shape<Value = unknown> = Form & {
  /** True: a member that may be left out. */
  readonly isOptional?: true;
  /** Name of its XML attribute in CIB files. */
  readonly attribute?: string;
  /** Absent at run time: it only carries the type. */
  readonly [VALUE]?: Value;
};

/** The type that a shape describes. */
export type ValueOf<Described> = Described extends { readonly [VALUE]?: infer Value }
  ? Value
  : never;

type Optional<Value> = Shape<Value> & { readonly isOptional: true };
type OptionalName<All, Name extends keyof All> = All[Name] extends { readonly isOptional: true }
  ? Name
  : never;
type RequiredName<All, Name extends keyof All> = All[Name] extends { readonly isOptional: true }
  ? never
  : Name;
type Joined<Parts> = { readonly [Name in keyof Parts]: Parts[Name] };

/** The type of an object with these members. */
export type ObjectOf<All> = Joined<
  { readonly [Name in keyof All as RequiredName<All, Name>]: ValueOf<All[Name]> } & {
    readonly [Name in keyof All as OptionalName<All, Name>]?: ValueOf<All[Name]>;
  }
>;

type OfKind = ObjectForm & { readonly kind: string };

/** The shape of an object with a member `kind`. */
export type Kind<Value> = Shape<Value> & OfKind;

/** A text. */
export const TEXT: Shape<string> = { form: "text" };
/** True or false. */
export const FLAG: Shape<boolean> = { form: "flag" };
/** A whole number. */
export const INTEGER: Shape<number> = { form: "integer" };
/** A whole number from 0. */
export const COUNT: Shape<number> = { form: "count" };
/** A number that may have a fraction. */
export const NUMBER: Shape<number> = { form: "number" };
/** A measured or computed figure. JSON writes one that is not finite as null, which counts as 0. */
export const FIGURE: Shape<number> = { form: "nullable", of: NUMBER };
/** Names and texts. */
export const VALUES: Shape<NameValues> = { form: "values" };
/** A score, or the name of the node attribute that holds it. */
export const ATTRIBUTE_SCORE: Shape<number | { readonly attribute: string }> = {
  form: "attributeScore",
};

/** A member that is an XML attribute in CIB files. */
export function attribute<Of extends Shape>(name: string, of: Of): Of {
  return { ...of, attribute: name };
}

/** One of a few words. */
export function choice<const Word extends string>(choices: readonly Word[]): Shape<Word> {
  return { form: "choice", choices };
}

/** A value, or null. */
export function nullable<Value>(of: Shape<Value>): Shape<Value | null> {
  return { form: "nullable", of };
}

/** A member that may be left out. */
export function optional<Value>(of: Shape<Value>): Optional<Value> {
  return { ...of, isOptional: true };
}

/** A list of at most `lengthMax` entries. */
export function list<Value>(of: Shape<Value>, lengthMax = Number.MAX_SAFE_INTEGER) {
  const shape: Shape<readonly Value[]> = { form: "list", of, lengthMax };
  return shape;
}

/** An object whose members have any names, and all the same shape. */
export function mapOf<Value>(of: Shape<Value>): Shape<Readonly<Record<string, Value>>> {
  return { form: "map", of };
}

/** A list of exactly two entries. */
export function pair<A, B>(first: Shape<A>, second: Shape<B>): Shape<readonly [A, B]> {
  return { form: "pair", of: [first, second] };
}

/** An object without a kind. */
export function object<All extends Members>(members: All): Shape<ObjectOf<All>> & ObjectForm {
  return { form: "object", kind: null, members };
}

/** An object whose member `kind` distinguishes it from others. */
export function kind<Name extends string, All extends Members>(
  name: Name,
  members: All,
): Kind<Joined<{ readonly kind: Name } & ObjectOf<All>>> {
  return { form: "object", kind: name, members };
}

/** An object of one of these kinds. */
export function oneOf<Kinds extends readonly OfKind[]>(
  ...kinds: Kinds
): Shape<ValueOf<Kinds[number]>> {
  return { form: "union", kinds: Object.fromEntries(kinds.map((each) => [each.kind, each])) };
}

/** One of two objects without a kind. Only `fitsShape` can tell them apart. */
export function either<A, B>(
  first: Shape<A> & ObjectForm,
  second: Shape<B> & ObjectForm,
): Shape<A | B> {
  return { form: "union", kinds: { first, second } };
}

// Checks of values that come from outside, by their shapes.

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

/**
 * Like `hasShape`, but objects may have further members, which a newer release may have added. It
 * builds no paths, so it is fast enough for lists of all files of a site.
 */
export function fitsShape<Value>(shape: Shape<Value>, value: unknown): value is Value {
  switch (shape.form) {
    case "text":
      return typeof value === "string";
    case "nullable":
      return value === null || fitsShape(shape.of, value);
    case "list":
      return Array.isArray(value) && value.every((each) => fitsShape(shape.of, each));
    case "map":
      return isObject(value) && Object.values(value).every((each) => fitsShape(shape.of, each));
    case "pair":
      return isPair(value) && shape.of.every((each, index) => fitsShape(each, value[index]));
    case "union":
      return Object.values(shape.kinds).some((each) => fitsShape(each, value));
    case "object":
      return isObject(value) && fitsMembers(shape, value);
    default:
      return hasShape(shape, value);
  }
}

function fitsMembers({ kind, members }: ObjectForm, value: Readonly<Record<string, unknown>>) {
  if (kind !== null && value["kind"] !== kind) return false;
  for (const name in members) {
    const [member, found] = [members[name], value[name]];
    if (member === undefined || (member.isOptional === true && found === undefined)) continue;
    if (!fitsShape(member, found)) return false;
  }
  return true;
}

/** Says why `what` does not fit its shape, and quotes no value; null: it fits. */
export function explainMisfit(what: string, shape: Shape, value: unknown): string | null {
  if (fitsShape<unknown>(shape, value)) return null;
  const found = asObject(value);
  const wrong = Object.entries(shape.form === "object" ? shape.members : {}).find(
    ([name, member]) => !fitsShape(object({ [name]: member }), found),
  );
  return wrong ? `${what} without a valid member "${wrong[0]}"` : `${what} in a wrong form`;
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
    case "number":
      return expect(typeof value === "number", place, "a number");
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
      return check(mapOf(TEXT), place);
    case "map":
      if (!isObject(value)) return expect(false, place, "an object");
      return Object.keys(value).flatMap((name) => check(shape.of, memberOf(place, value, name)));
    case "pair":
      if (!isPair(value)) return expect(false, place, "a list of two entries");
      return shape.of.flatMap((each, index) =>
        check(each, { ...place, value: value[index], path: `${place.path}[${index}]` }),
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
  const inside = depth === place.depth ? place : { ...place, depth };
  const isKnown = (name: string): boolean =>
    Object.hasOwn(members, name) || (name === "kind" && kind !== null);
  const unknown = Object.keys(value).filter((name) => !isKnown(name));
  return [
    ...unknown.map((name) => report(memberOf(place, value, name), "is not known")),
    ...Object.entries(members).flatMap(([name, member]) => {
      const isLeftOut = member.isOptional === true && value[name] === undefined;
      return isLeftOut ? [] : check(member, memberOf(inside, value, name));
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

function isPair(value: unknown): value is readonly [unknown, unknown] {
  return Array.isArray(value) && value.length === 2;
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
