/**
 * Descriptions of values. Each part of the configuration is described once, by a shape: its type,
 * the check of what comes from outside (`parseCib`) and its message (`agent/wire`) follow from it.
 */

/** Names and values as people set them; programs read them through typed accessors. */
export type NameValues = Readonly<Record<string, string>>;

/** The form of a value, as data. */
export type Form =
  | { readonly form: "text" | "flag" | "integer" | "count" | "values" }
  /** A number, or an object with the name of a node attribute. */
  | { readonly form: "attributeScore" }
  /** Anything that JSON can hold; messages carry it as a text. */
  | { readonly form: "json" }
  | { readonly form: "choice"; readonly choices: readonly string[] }
  | { readonly form: "nullable"; readonly of: Shape }
  | { readonly form: "list"; readonly of: Shape; readonly lengthMax?: number }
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

export type Kind<Value> = Shape<Value> & OfKind;

/** A text. */
export const TEXT: Shape<string> = { form: "text" };
/** True or false. */
export const FLAG: Shape<boolean> = { form: "flag" };
/** A whole number. */
export const INTEGER: Shape<number> = { form: "integer" };
/** A whole number from 0. */
export const COUNT: Shape<number> = { form: "count" };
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

export function optional<Value>(of: Shape<Value>): Optional<Value> {
  return { ...of, isOptional: true };
}

/** A list of at most `lengthMax` entries. */
export function list<Value>(of: Shape<Value>, lengthMax = Number.MAX_SAFE_INTEGER) {
  const shape: Shape<readonly Value[]> = { form: "list", of, lengthMax };
  return shape;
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

export function oneOf<Kinds extends readonly OfKind[]>(
  ...kinds: Kinds
): Shape<ValueOf<Kinds[number]>> {
  return { form: "union", kinds: Object.fromEntries(kinds.map((each) => [each.kind, each])) };
}
