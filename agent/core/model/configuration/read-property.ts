/** The only readers of cluster properties. Types and defaults come from the table. */
import { assert, assertNever, parseBoolean, parseMs, rememberFor } from "../../../../base/index.ts";
import { PROPERTY_ROWS, type PropertyName, type PropertyRow } from "./cluster-properties.ts";
import type { NameValues } from "./shape.ts";
import { readLeadingScore, type ValueType } from "./value-definition.ts";

interface ValueOfKind {
  readonly boolean: boolean;
  readonly integer: number;
  readonly count: number;
  readonly score: number;
  /** Milliseconds. */
  readonly duration: number;
  readonly durationOrAuto: number | "auto";
  readonly percentage: string;
  readonly choice: string;
  readonly paths: readonly string[];
  readonly portsAndPaths: readonly string[];
  readonly text: string;
}

type Value = ValueOfKind[ValueType["kind"]];

type ValueOf<Type extends ValueType> = Type extends { readonly choices: readonly (infer Choice)[] }
  ? Choice
  : ValueOfKind[Type["kind"]];

/**
 * The value of a property, in the type of its row; a duration is in milliseconds. A value that is
 * unset or invalid counts as the default. Only a CIB file can hold an invalid one.
 */
export function readProperty<Name extends PropertyName>(
  properties: NameValues,
  name: Name,
): ValueOf<(typeof PROPERTY_ROWS)[Name]["type"]>;
export function readProperty(properties: NameValues, name: PropertyName): Value {
  const row: PropertyRow = PROPERTY_ROWS[name];
  const text = readPropertyText(properties, name);
  return (text === null ? null : parse(row.type, text)) ?? readDefault(row).value;
}

/** Most properties are unset, and each step of the core reads many of them. */
const readDefault = rememberFor((row: PropertyRow) => {
  const value = parse(row.type, row.default);
  assert(value !== null, "the default of a property is not of its type");
  return { value };
});

/** A property as it was written; null: it is not set. As in Pacemaker, its newer names win. */
export function readPropertyText(properties: NameValues, name: PropertyName): string | null {
  const row: PropertyRow = PROPERTY_ROWS[name];
  const written = row.otherNames?.find((other) => properties[other] !== undefined) ?? name;
  return properties[written] ?? null;
}

/** As lenient as Pacemaker, whose CIB files are read too. Null: not of the type. */
function parse(type: ValueType, text: string): Value | null {
  switch (type.kind) {
    case "boolean":
      return parseBoolean(text);
    case "integer":
      return /^[+-]?\d{1,15}$/.test(text) ? Number(text) : null;
    case "count":
    case "score":
      return readLeadingScore(text, null);
    case "duration":
      return parseMs(text.replaceAll(/\s/g, ""));
    case "durationOrAuto":
      return text === "-1" ? "auto" : parse({ kind: "duration" }, text);
    case "choice":
      return type.choices.find((choice) => choice.toLowerCase() === text.toLowerCase()) ?? null;
    case "paths":
      return wordsOf(text).filter((word) => word.startsWith("/"));
    case "portsAndPaths":
      return wordsOf(text);
    case "percentage":
    case "text":
      return text;
    default:
      return assertNever(type);
  }
}

function wordsOf(text: string): readonly string[] {
  return text.match(/\S+/g) ?? [];
}
