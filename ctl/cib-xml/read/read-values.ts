/** Reads sets of names and values: properties, parameters, meta attributes, node attributes. */
import { shownValue } from "../../../agent/core/base/index.ts";
import {
  META_ATTRIBUTES,
  normalValue,
  OPERATION_DEFAULTS,
  PROPERTIES,
  renderDuration,
  type ValueDefinition,
} from "../../../agent/core/configuration/index.ts";
import { INFINITY_SCORE, type NameValues, type ValueSet } from "../../../agent/core/model/index.ts";
import { attributeOf, childOf, type XmlElement } from "../xml-document.ts";
import { NO_RENAMINGS, type Renamings, renameValue } from "./old-names.ts";
import { readRule } from "./read-rules.ts";
import { readIntervalText, readScoreText } from "./read-scalars.ts";
import { note, noteUnread, type Reading, resolve, resolvedChildren, subjectOf } from "./reading.ts";

/** Plain values of one owner, and its sets that have rules or must come before or after. */
export interface Values {
  readonly values: NameValues;
  readonly sets: readonly ValueSet[];
}

/** The values to read, and the way to read them. */
export interface ValueReading {
  /** Name of the elements that hold the sets. */
  readonly name: string;
  readonly renamings?: Renamings;
  /** The names that have a type; their values are brought to one spelling. */
  readonly definitions?: ReadonlyMap<string, ValueDefinition>;
  /** Id of the set that takes precedence over all others, whatever the scores. */
  readonly firstId?: string;
}

/** One name and its value, with the element that gives them. */
interface Pair {
  readonly name: string;
  readonly value: string;
  readonly element: XmlElement;
}

/** One set of the document before the sets are sorted and joined. */
interface DocumentSet extends Omit<ValueSet, "values"> {
  readonly pairs: readonly Pair[];
}

/** Cluster properties by name. */
export const PROPERTY_DEFINITIONS = byName(PROPERTIES);

/** Meta attributes by name. */
export const META_DEFINITIONS = byName(META_ATTRIBUTES);

/** Options of operations by name. */
export const OPERATION_DEFINITIONS = byName(OPERATION_DEFAULTS);

const SET_ATTRIBUTES = new Set(["id", "id-ref", "score"]);
const SET_CHILDREN = new Set(["nvpair", "rule", "attributes"]);
const PAIR_ATTRIBUTES = new Set(["id", "id-ref", "name", "value"]);

// This value takes back what was set before it.
const UNSET = "#default";

/** Reads all sets of that name below an element, in Pacemaker's order of precedence. */
export function readValues(reading: Reading, bearer: XmlElement, how: ValueReading): Values {
  const found = resolvedChildren(reading, bearer, how.name).flatMap((element) =>
    readSet(reading, element, how),
  );
  if (found.length === 0) return { values: {}, sets: [] };
  // Sorting is stable: equal scores stay in document order.
  const sorted = [...found].sort(
    (a, b) => Number(b.id === how.firstId) - Number(a.id === how.firstId) || b.score - a.score,
  );
  return split(reading, sorted, how.firstId);
}

/** The values alone, where the model has no place for rules; sets with rules are noted. */
export function readPlainValues(
  reading: Reading,
  bearer: XmlElement,
  how: ValueReading,
): NameValues {
  const { values, sets } = readValues(reading, bearer, how);
  for (const { id } of sets) {
    const text = `rules are not possible for ${how.name} of this element`;
    note(reading, bearer, { kind: "dropped", subject: `${how.name} ${id}`, text });
  }
  return values;
}

/** One spelling for each value of a known name: roles, booleans, times, scores beyond infinity. */
export function normalText(definition: ValueDefinition | undefined, text: string): string {
  if (definition === undefined) return text;
  const { type } = definition;
  if (type.kind === "score" || type.kind === "count") {
    const score = readScoreText(text);
    return score === null ? text : (normalValue(type, scoreText(score)) ?? text);
  }
  const normal = normalValue(type, type.kind === "integer" ? leadingNumber(text) : text.trim());
  if (normal === null && (type.kind === "duration" || type.kind === "durationOrAuto")) {
    // Pacemaker reads more forms than people may type here, such as `1 min`.
    const milliseconds = readIntervalText(text);
    return milliseconds === null ? text : renderDuration(milliseconds);
  }
  return modernRole(normal ?? text);
}

function readSet(reading: Reading, element: XmlElement, how: ValueReading): readonly DocumentSet[] {
  noteUnread(reading, element, { attributes: SET_ATTRIBUTES, children: SET_CHILDREN });
  const condition = childOf(element, "rule");
  const rule = condition === null ? null : readRule(reading, condition);
  // Without the rule that it refers to, the set would always hold.
  if (condition !== null && rule === null) return [];
  // An old form wraps the pairs once more.
  const holders = [element, ...element.children.filter((child) => child.name === "attributes")];
  const id = attributeOf(element, "id") ?? "";
  const pairs = holders.flatMap((holder) =>
    holder.children.flatMap((child) =>
      child.name === "nvpair" ? readPair(reading, child, { how, owner: element }) : [],
    ),
  );
  const score = readScoreText(attributeOf(element, "score") ?? "0") ?? 0;
  return [{ id, score, rule, pairs }];
}

function readPair(
  reading: Reading,
  child: XmlElement,
  { how, owner }: { readonly how: ValueReading; readonly owner: XmlElement },
): readonly Pair[] {
  const element = resolve(reading, child);
  if (element === null) return [];
  noteUnread(reading, element, { attributes: PAIR_ATTRIBUTES, children: new Set() });
  const given = attributeOf(element, "name");
  const value = attributeOf(element, "value");
  if (given === null || value === null) {
    note(reading, element, { kind: "dropped", text: "has no name or no value" });
    return [];
  }
  const renamed = (how.renamings ?? NO_RENAMINGS).get(given);
  const name = renamed?.name ?? given;
  const pairOf = (text: string): Pair => {
    return { name, value: normalText(how.definitions?.get(name), text), element };
  };
  if (renamed === undefined) return [pairOf(value)];
  const now = renameValue(renamed, { value, kind: "" });
  const subject = `${subjectOf(owner)}: ${given}`;
  note(reading, element, {
    kind: now.value === null ? "dropped" : "changed",
    subject,
    text: now.text,
  });
  return now.value === null ? [] : [pairOf(now.value)];
}

/**
 * Sets without a rule become the plain values as far as no set with a rule stands between them and
 * the place of the plain values: after the scores above 0, before the others.
 */
function split(
  reading: Reading,
  sorted: readonly DocumentSet[],
  firstId: string | undefined,
): Values {
  const scoreOf = (set: DocumentSet): number => (set.id === firstId ? INFINITY_SCORE : set.score);
  const before = sorted.filter((set) => scoreOf(set) > 0);
  const after = sorted.filter((set) => scoreOf(set) <= 0);
  const lastRuled = before.findLastIndex((set) => set.rule !== null);
  const firstRuled = after.findIndex((set) => set.rule !== null);
  const end = firstRuled < 0 ? after.length : firstRuled;
  const plain = [...before.slice(lastRuled + 1), ...after.slice(0, end)];
  const kept = [...before.slice(0, lastRuled + 1), ...after.slice(end)];
  return {
    values: joinPairs(
      reading,
      plain.flatMap(({ pairs }) => pairs),
    ),
    sets: kept.map((set) => ({
      id: set.id,
      score: scoreOf(set),
      rule: set.rule,
      values: joinPairs(reading, set.pairs),
    })),
  };
}

/** The first value of a name counts; another one that comes later is noted. */
function joinPairs(reading: Reading, pairs: readonly Pair[]): NameValues {
  const counting = new Map<string, Pair>();
  for (const pair of pairs) {
    const { name, value, element } = pair;
    const first = counting.get(name);
    if (value === UNSET) counting.delete(name);
    else if (first === undefined) counting.set(name, pair);
    else if (first.value !== value) {
      const other = `${subjectOf(first.element)} gives "${shownValue(name, first.value)}" first`;
      const text = `${name}="${shownValue(name, value)}" is ignored: ${other}`;
      note(reading, element, { kind: "dropped", text });
    }
  }
  return Object.fromEntries([...counting].map(([name, { value }]) => [name, value]));
}

// As with scores, Pacemaker ignores whatever follows the number.
function leadingNumber(text: string): string {
  return /^\s*([+-]?\d+)/.exec(text)?.[1] ?? text;
}

function modernRole(text: string): string {
  if (text === "Master") return "Promoted";
  return text === "Slave" ? "Unpromoted" : text;
}

function scoreText(score: number): string {
  if (Math.abs(score) < INFINITY_SCORE) return String(score);
  return score < 0 ? "-INFINITY" : "INFINITY";
}

function byName(definitions: readonly ValueDefinition[]): ReadonlyMap<string, ValueDefinition> {
  return new Map(definitions.map((definition) => [definition.name, definition]));
}
