/** Members as texts: the options of commands on constraints, the attributes of CIB files. */
import { assert } from "../../../base/index.ts";
import {
  CONSTRAINT,
  CONSTRAINT_OPTIONS,
  type Constraint,
  hasShape,
  type Members,
  type NameValues,
  type ObjectOf,
  object,
  RESOURCE,
  RESOURCE_AGENT_NAME,
  RESOURCE_SET,
  type Resource,
  renderScore,
  type Shape,
  TEMPLATE,
} from "../model/index.ts";
import { normalValue, parseScore, renderValueType, type ValueType } from "./value-types.ts";

type Kind = Constraint["kind"];
type Bearer = Kind | Resource["kind"] | "set" | "agent" | "template";

/** A text that is not a valid value of its option. */
export interface WrongOption {
  readonly name: string;
  readonly text: string;
  readonly expected: string;
}

/** The names of the options that a constraint of this kind may have. */
export function optionNames(kind: Kind): readonly string[] {
  return namesOf(CONSTRAINT_OPTIONS[kind]);
}

/** The names of the XML attributes of this kind in CIB files, except the id. */
export function attributeNames(kind: Bearer): readonly string[] {
  return namesOf(MEMBERS[kind] ?? {});
}

/** The options as a usage line shows them: `[influence=true|false]`. */
export function renderOptionUsage(kind: Kind): string {
  const words = Object.values(CONSTRAINT_OPTIONS[kind]).map((shape: Shape) => {
    const type = typeOf(shape);
    const values = type.kind === "choice" ? type.choices.join("|") : VALUE_WORDS[type.kind];
    return `[${shape.attribute}=${values}]`;
  });
  return words.join(" ");
}

const VALUE_WORDS: Readonly<Record<string, string>> = {
  boolean: "true|false",
  score: "SCORE",
  text: "NAME",
};

/**
 * Parses the options that were given; `textOf` returns the text of an option by its public name.
 * Options with an invalid text are left out and passed to `refuse`.
 */
export function parseOptions<All extends Members>(
  options: All,
  textOf: (name: string) => string | null | undefined,
  refuse: (wrong: WrongOption) => void,
): ObjectOf<All> {
  const entries = Object.entries(options).flatMap(([member, shape]) => {
    const { attribute: name = member } = shape;
    const text = textOf(name) ?? null;
    if (text === null) return [];
    const type = typeOf(shape);
    const value = normalValue(type, text);
    if (value === null) refuse({ name, text, expected: renderValueType(type) });
    return value === null ? [] : [[member, readNormal(type, value)]];
  });
  const found: unknown = Object.fromEntries(entries);
  assert(hasShape(object(options), found), "options of a constraint: read in another form");
  return found;
}

/** The options that a constraint has, as words: `influence=false`. */
export function optionWords(constraint: { readonly kind: Kind }): readonly string[] {
  const texts = textsOf(CONSTRAINT_OPTIONS[constraint.kind], constraint);
  return Object.entries(texts).map(([name, text]) => `${name}=${text}`);
}

/** The XML attributes of `bearer` in CIB files, except the id. */
export function attributesOf(kind: Bearer, bearer: object): NameValues {
  return textsOf(MEMBERS[kind] ?? {}, bearer);
}

/** The values of these members in `bearer` as texts, by attribute name. */
export function textsOf(members: Members, bearer: object): NameValues {
  const values = new Map<string, unknown>(Object.entries(bearer));
  const entries = Object.entries(members).flatMap(([member, { attribute }]) => {
    const value = values.get(member) ?? null;
    if (attribute === undefined || value === null) return [];
    return [[attribute, typeof value === "number" ? renderScore(value) : String(value)]];
  });
  return Object.fromEntries(entries);
}

const MEMBERS: Readonly<Record<string, Members>> = {
  ...membersByKind(CONSTRAINT),
  ...membersByKind(RESOURCE),
  set: RESOURCE_SET.members,
  agent: RESOURCE_AGENT_NAME.members,
  template: TEMPLATE.members,
};

function membersByKind(shape: Shape): Readonly<Record<string, Members>> {
  const kinds = shape.form === "union" ? Object.entries(shape.kinds) : [];
  return Object.fromEntries(kinds.map(([kind, { members }]) => [kind, members]));
}

function namesOf(members: Members): readonly string[] {
  return Object.values(members).flatMap(({ attribute }) => attribute ?? []);
}

function typeOf(shape: Shape): ValueType {
  switch (shape.form) {
    case "flag":
      return { kind: "boolean" };
    case "integer":
      return { kind: "score" };
    case "choice":
      return { kind: "choice", choices: shape.choices };
    default:
      return { kind: "text" };
  }
}

function readNormal({ kind }: ValueType, text: string): unknown {
  if (kind === "boolean") return text === "true";
  return kind === "score" ? parseScore(text) : text;
}
