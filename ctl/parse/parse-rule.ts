/**
 * Parses rules in the syntax of pcs: `#uname eq ip1 and date-spec hours=9-17`. `and` and `or` are
 * read from left to right, without precedence; parentheses group. Pure; throws `CtlError`.
 */
import { parseDuration, renderDuration } from "../../agent/core/configuration/index.ts";
import {
  type Comparison,
  type Condition,
  type NameValues,
  type Rule,
  VALUE_TYPES,
} from "../../agent/core/model/index.ts";
import { type CtlError, refused } from "../ctl-error.ts";

const TOKEN = /\s*(?:"((?:[^"\\]|\\.)*)"|([()])|([^\s()"]+))/y;

interface Token {
  readonly text: string;
  /** True for a quoted text, which is never a keyword. */
  readonly isLiteral: boolean;
}

interface Reader {
  readonly whole: string;
  readonly tokens: readonly Token[];
  position: number;
}

/** Parses the words of a command line as a rule. Its ids are empty: the cluster assigns them. */
export function parseRule(words: readonly string[]): Rule {
  const whole = words.join(" ");
  const tokens: Token[] = [];
  for (const word of words) {
    const isWhole = /\s/.test(word) && expectsValue(tokens) && !word.startsWith('"');
    // A shell word after a comparison is its value, spaces and all; elsewhere it is split.
    tokens.push(...(isWhole ? [{ text: word, isLiteral: true }] : readTokens(word, whole)));
  }
  const reader: Reader = { whole, tokens, position: 0 };
  const rule = asRule(readExpression(reader));
  const rest = peek(reader);
  if (rest !== null) throw invalid(reader, `unexpected '${rest.text}'`);
  return rule;
}

function readTokens(text: string, whole: string): readonly Token[] {
  const tokens: Token[] = [];
  TOKEN.lastIndex = 0;
  while (TOKEN.lastIndex < text.trimEnd().length) {
    const at = TOKEN.lastIndex;
    const [found, quoted, parenthesis, plain] = TOKEN.exec(text) ?? [];
    if (found === undefined) throw invalid({ whole }, `unexpected '${text.slice(at).trim()}'`);
    const isLiteral = quoted !== undefined;
    const inner = isLiteral ? quoted.replace(/\\(.)/g, "$1") : (parenthesis ?? plain ?? "");
    tokens.push({ text: inner, isLiteral });
  }
  return tokens;
}

function expectsValue(tokens: readonly Token[]): boolean {
  const [before, last] = [tokens.at(-2), tokens.at(-1)];
  if (isOneOf(last, COMPARISONS)) return true;
  return isOneOf(before, COMPARISONS) && isOneOf(last, [...VALUE_TYPES, ...VALUE_SOURCES]);
}

function readExpression(reader: Reader): Condition {
  let left = readTerm(reader);
  let joined: Rule | null = null;
  for (;;) {
    const word = peek(reader);
    if (word === null || word.isLiteral || (word.text !== "and" && word.text !== "or")) return left;
    reader.position += 1;
    const right = readTerm(reader);
    const conditions: readonly Condition[] =
      joined?.combine === word.text ? [...joined.conditions, right] : [left, right];
    joined = { kind: "rule", id: "", combine: word.text, conditions };
    left = joined;
  }
}

function readTerm(reader: Reader): Condition {
  if (!skip(reader, "(")) return readCondition(reader);
  const inner = readExpression(reader);
  if (!skip(reader, ")")) throw invalid(reader, "missing ')'");
  return inner;
}

function readCondition(reader: Reader): Condition {
  const first = take(reader);
  const next = peek(reader);
  const presence = PRESENCES.find((word) => isOneOf(first, [word]));
  if (presence !== undefined) {
    const bare = { operation: presence, value: null, type: null, valueSource: "literal" } as const;
    return { kind: "attribute", attribute: takeText(reader), ...bare };
  }
  if (isOneOf(first, ["date-spec"])) {
    const spec = readFields(reader, "date-spec");
    return { kind: "date", operation: "date_spec", start: null, end: null, duration: null, spec };
  }
  if (isOneOf(first, ["date"]) && isOneOf(next, ["gt", "lt", "in_range"])) return readDate(reader);
  // A node attribute may have one of these words as its name: then a comparison follows.
  if (!isOneOf(next, COMPARISONS)) {
    if (isOneOf(first, ["resource"])) return readResourceCondition(reader);
    if (isOneOf(first, ["op"])) return readOperationCondition(reader);
  }
  return readComparison(reader, first.text);
}

function readComparison(reader: Reader, attribute: string): Condition {
  const word = peek(reader);
  const operation = COMPARISONS.find((known) => isOneOf(word, [known]));
  if (operation === undefined) {
    throw invalid(reader, `missing one of ${COMPARISONS.join(", ")} after '${attribute}'`);
  }
  reader.position += 1;
  const type = takeOne(reader, VALUE_TYPES);
  const valueSource = takeOne(reader, VALUE_SOURCES) ?? "literal";
  const value = takeText(reader);
  return { kind: "attribute", attribute, operation, value, type, valueSource };
}

/** The next word if it is one of these and something that can be a value follows it. */
function takeOne<Word extends string>(reader: Reader, words: readonly Word[]): Word | null {
  const found = words.find((word) => isOneOf(peek(reader), [word]));
  const after = reader.tokens[reader.position + 1] ?? null;
  if (found === undefined) return null;
  if (after === null || isOneOf(after, ["and", "or", ")"])) {
    const isType = VALUE_TYPES.some((type) => type === found);
    if (isType) throw invalid(reader, "unexpected end of rule");
    return null;
  }
  reader.position += 1;
  return found;
}

function readDate(reader: Reader): Condition {
  const { text: operation } = take(reader);
  const plain = { kind: "date", start: null, end: null, duration: null, spec: null } as const;
  if (operation === "gt") return { ...plain, operation, start: takeText(reader) };
  if (operation === "lt") return { ...plain, operation, end: takeText(reader) };
  const start = isOneOf(peek(reader), ["to"]) ? null : takeText(reader);
  const hasEnd = skip(reader, "to") && !isOneOf(peek(reader), ["duration"]);
  const end = hasEnd ? takeText(reader) : null;
  const duration = skip(reader, "duration") ? readFields(reader, "duration") : null;
  return { ...plain, operation: "in_range", start, end, duration };
}

function readFields(reader: Reader, noun: string): NameValues {
  const fields = new Map<string, string>();
  for (;;) {
    const [, name, value] = /^([A-Za-z_]+)=(.*)$/.exec(peek(reader)?.text ?? "") ?? [];
    if (name === undefined || value === undefined) break;
    // For years pcs has accepted `yearsdays`, although Pacemaker only knows `yeardays`.
    fields.set(name === "yearsdays" ? "yeardays" : name, value);
    reader.position += 1;
  }
  if (fields.size > 0) return Object.fromEntries(fields);
  throw invalid(reader, `missing one of hours=, weekdays=, … after '${noun}'`);
}

function readResourceCondition(reader: Reader): Condition {
  const { text } = take(reader);
  const [standard = "", provider = "", ...type] = text.split(":");
  if (type.length === 0) {
    throw invalid(reader, `'${text}' is not [STANDARD]:[PROVIDER]:[TYPE], such as ocf::apache`);
  }
  return {
    kind: "resource",
    standard: standard || null,
    provider: provider || null,
    type: type.join(":") || null,
  };
}

function readOperationCondition(reader: Reader): Condition {
  const { text: name } = take(reader);
  const given = /^interval=(.*)$/.exec(peek(reader)?.text ?? "")?.[1];
  if (given === undefined) return { kind: "operation", name, intervalMs: null };
  const intervalMs = parseDuration(given);
  if (intervalMs === null) throw invalid(reader, `'${given}' is not a duration such as 30s`);
  reader.position += 1;
  return { kind: "operation", name, intervalMs };
}

function asRule(condition: Condition): Rule {
  if (condition.kind === "rule") return condition;
  return { kind: "rule", id: "", combine: "and", conditions: [condition] };
}

function peek(reader: Reader): Token | null {
  return reader.tokens[reader.position] ?? null;
}

/** Consumes the next token if it is this word; true if it was. */
function skip(reader: Reader, word: string): boolean {
  const isNext = isOneOf(peek(reader), [word]);
  if (isNext) reader.position += 1;
  return isNext;
}

function take(reader: Reader): Token {
  const token = peek(reader);
  if (token === null) throw invalid(reader, "unexpected end of rule");
  if (isOneOf(token, ["(", ")", "and", "or"])) throw invalid(reader, `unexpected '${token.text}'`);
  reader.position += 1;
  return token;
}

function takeText(reader: Reader): string {
  return take(reader).text;
}

function isOneOf(token: Token | null | undefined, words: readonly string[]): boolean {
  return token !== null && token !== undefined && !token.isLiteral && words.includes(token.text);
}

function invalid({ whole }: Pick<Reader, "whole">, why: string): CtlError {
  return refused(`'${whole}' is not a valid rule expression: ${why}`);
}

// Renders rules as one line, in the syntax of pcs that `parseRule` reads back.

/** The rule as one line that `parseRule` reads back: `#uname eq ip1 and defined pingd`. */
export function renderRule({ combine, conditions }: Rule): string {
  return conditions.map(renderTerm).join(` ${combine} `);
}

/** The rule as people write it: without the types that are the default for their comparison. */
export function renderSimply(rule: Rule): string {
  return renderRule(withoutTypes(rule));
}

function withoutTypes(rule: Rule): Rule {
  return { ...rule, conditions: rule.conditions.map(withoutType) };
}

function withoutType(condition: Condition): Condition {
  if (condition.kind === "rule") return withoutTypes(condition);
  if (condition.kind !== "attribute" || condition.type === null) return condition;
  const { operation, type, value } = condition;
  const isEquality = operation === "eq" || operation === "ne";
  const isNumber = (type === "number" || type === "integer") && /^[+-]?\d+$/.test(value ?? "");
  const isDefault = isEquality ? type === "string" : isNumber;
  return isDefault ? { ...condition, type: null } : condition;
}

function renderTerm(condition: Condition): string {
  if (condition.kind !== "rule") return renderCondition(condition);
  return `(${renderRule(condition)})`;
}

/** One condition, which is not itself a rule, in the same words. */
export function renderCondition(condition: Exclude<Condition, Rule>): string {
  switch (condition.kind) {
    case "attribute":
      return renderAttribute(condition);
    case "date":
      return renderDate(condition).join(" ");
    case "resource": {
      const { standard, provider, type } = condition;
      return `resource ${quoteRuleWord(`${standard ?? ""}:${provider ?? ""}:${type ?? ""}`)}`;
    }
    case "operation": {
      const { name, intervalMs } = condition;
      const interval = intervalMs === null ? "" : ` interval=${renderDuration(intervalMs)}`;
      return `op ${quoteRuleWord(name)}${interval}`;
    }
  }
}

function renderAttribute(condition: Condition & { readonly kind: "attribute" }): string {
  const { attribute, operation, value, type, valueSource } = condition;
  const name = quoteRuleWord(attribute);
  if (operation === "defined" || operation === "not_defined") return `${operation} ${name}`;
  const words = [
    name,
    operation,
    ...(type === null ? [] : [type]),
    ...(valueSource === "literal" ? [] : [valueSource]),
    quoteRuleWord(value ?? ""),
  ];
  return words.join(" ");
}

function renderDate(condition: Condition & { readonly kind: "date" }): readonly string[] {
  const { operation, start, end, duration, spec } = condition;
  const word = (text: string | null): readonly string[] =>
    text === null ? [] : [quoteRuleWord(text)];
  switch (operation) {
    case "gt":
      return ["date", "gt", ...word(start)];
    case "lt":
      return ["date", "lt", ...word(end)];
    case "date_spec":
      return ["date-spec", ...renderFields(spec ?? {})];
    case "in_range": {
      const to = end === null && duration === null ? [] : ["to"];
      const fields = duration === null ? [] : ["duration", ...renderFields(duration)];
      return ["date", "in_range", ...word(start), ...to, ...word(end), ...fields];
    }
  }
}

/** The words of a calendar or a duration: `hours=9-17`. */
export function renderFields(fields: NameValues): readonly string[] {
  return Object.entries(fields).map(([name, value]) => `${name}=${value}`);
}

// The keywords of rules, and quoting for texts that would be mistaken for one.

const COMPARISONS = ["lt", "lte", "gt", "gte", "eq", "ne"] as const satisfies Comparison[];

const PRESENCES = ["defined", "not_defined"] as const satisfies Comparison[];

/** Keywords that make a value the name of a parameter or of a meta attribute. */
const VALUE_SOURCES = ["param", "meta"] as const;

const KEYWORDS: readonly string[] = [
  ...PRESENCES,
  ...VALUE_TYPES,
  ...VALUE_SOURCES,
  "and",
  "or",
  "date",
  "date-spec",
  "to",
  "duration",
  "resource",
  "op",
];

/** The text as one word of a rule: in double quotes if it would otherwise be misread. */
function quoteRuleWord(text: string): string {
  const isPlain = /^[^\s()"\\]+$/.test(text) && !KEYWORDS.includes(text);
  return isPlain ? text : `"${text.replace(/["\\]/g, "\\$&")}"`;
}
