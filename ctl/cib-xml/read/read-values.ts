/** Reads sets of names and values: properties, parameters, meta attributes, node attributes. */

import {
  META_ATTRIBUTES,
  normalValue,
  OPERATION_DEFAULTS,
  PROPERTIES,
  renderDuration,
  type ValueDefinition,
} from "../../../agent/core/configuration/index.ts";
import {
  INFINITY_SCORE,
  type NameValues,
  renderScore,
  type ValueSet,
} from "../../../agent/core/model/index.ts";
import { shownValue } from "../../../base/index.ts";
import { type Renamings, renameValue } from "./old-names.ts";
import { readRule } from "./read-rules.ts";
import { readIntervalText, readScoreText } from "./read-scalars.ts";
import type { CibElement } from "./reading.ts";

/** The plain values of one owner, and the sets that must stay separate because of rules. */
export interface Values {
  readonly values: NameValues;
  readonly sets: readonly ValueSet[];
}

/** The values to read, and the way to read them. */
export interface ValueReading {
  /** Name of the elements that hold the sets. */
  readonly name: string;
  readonly renamings?: Renamings;
  /** Names with a known type; their values are normalized. */
  readonly definitions?: ReadonlyMap<string, ValueDefinition>;
  /** Id of the set that takes precedence over all others, whatever the scores. */
  readonly firstId?: string;
}

/** One name and its value, with the element that gives them. */
interface Pair {
  readonly name: string;
  readonly value: string;
  readonly element: CibElement;
}

/** One set of the document before the sets are sorted and joined. */
interface DocumentSet extends Omit<ValueSet, "values"> {
  readonly pairs: readonly Pair[];
}

export const PROPERTY_DEFINITIONS = byName(PROPERTIES);

export const META_DEFINITIONS = byName(META_ATTRIBUTES);

export const OPERATION_DEFINITIONS = byName(OPERATION_DEFAULTS);

const SET = { attributes: ["id", "id-ref", "score"], children: ["nvpair", "rule", "attributes"] };
const PAIR = { attributes: ["id", "id-ref", "name", "value"] };

// This value unsets an earlier value of the same name.
const UNSET = "#default";

/** Reads all sets of that name below an element, in Pacemaker's order of precedence. */
export function readValues(bearer: CibElement, how: ValueReading): Values {
  const found = bearer.resolved(how.name).flatMap((element) => readSet(element, how));
  // Sorting is stable: equal scores stay in document order.
  const sorted = found.toSorted(
    (a, b) => Number(b.id === how.firstId) - Number(a.id === how.firstId) || b.score - a.score,
  );
  return split(sorted, how.firstId);
}

/** Reads only the plain values, for elements that cannot have rules; other sets get a note. */
export function readPlainValues(bearer: CibElement, how: ValueReading): NameValues {
  const { values, sets } = readValues(bearer, how);
  for (const { id } of sets) {
    const text = `rules are not possible for ${how.name} of this element`;
    bearer.note("dropped", `${how.name} ${id}`, text);
  }
  return values;
}

/** Normalizes the value of a known name: roles, booleans, durations, scores beyond infinity. */
export function normalText(definition: ValueDefinition | undefined, text: string): string {
  if (definition === undefined) return text;
  const { type } = definition;
  if (type.kind === "score" || type.kind === "count") {
    const score = readScoreText(text);
    return score === null ? text : (normalValue(type, renderScore(score)) ?? text);
  }
  const normal = normalValue(type, type.kind === "integer" ? leadingNumber(text) : text.trim());
  if (normal === null && (type.kind === "duration" || type.kind === "durationOrAuto")) {
    // Pacemaker reads more forms than people may type here, such as `1 min`.
    const milliseconds = readIntervalText(text);
    return milliseconds === null ? text : renderDuration(milliseconds);
  }
  return modernRole(normal ?? text);
}

function readSet(element: CibElement, how: ValueReading): readonly DocumentSet[] {
  element.noteUnread(SET);
  const condition = element.child("rule");
  const rule = condition === null ? null : readRule(condition);
  // If its rule cannot be read, the set is dropped: it would otherwise always apply.
  if (condition !== null && rule === null) return [];
  // Old schemas wrap the pairs in an `attributes` element.
  const pairs = [element, ...element.all("attributes")]
    .flatMap((holder) => holder.all("nvpair"))
    .flatMap((child) => readPair(child, element, how));
  return [{ id: element.id, score: element.score, rule, pairs }];
}

function readPair(child: CibElement, owner: CibElement, how: ValueReading): readonly Pair[] {
  const element = child.resolve();
  if (element === null) return [];
  element.noteUnread(PAIR);
  const given = element.attribute("name");
  const value = element.attribute("value");
  if (given === null || value === null) return element.drop("has no name or no value");
  const renamed = how.renamings?.get(given);
  const name = renamed?.name ?? given;
  const pairOf = (text: string): Pair => {
    return { name, value: normalText(how.definitions?.get(name), text), element };
  };
  if (renamed === undefined) return [pairOf(value)];
  const now = renameValue(renamed, value, "");
  element.note(now.value === null ? "dropped" : "changed", `${owner.subject}: ${given}`, now.text);
  return now.value === null ? [] : [pairOf(now.value)];
}

/**
 * Merges sets without a rule into the plain values, which rank below the sets with a score above 0
 * and above all others. A set stays separate if merging would move it past a set with a rule.
 */
function split(sorted: readonly DocumentSet[], firstId: string | undefined): Values {
  const rankOf = (set: DocumentSet): number => (set.id === firstId ? INFINITY_SCORE : set.score);
  const before = sorted.filter((set) => rankOf(set) > 0);
  const after = sorted.filter((set) => rankOf(set) <= 0);
  const lastRuled = before.findLastIndex((set) => set.rule !== null);
  const firstRuled = after.findIndex((set) => set.rule !== null);
  const end = firstRuled < 0 ? after.length : firstRuled;
  const plain = [...before.slice(lastRuled + 1), ...after.slice(0, end)];
  const kept = [...before.slice(0, lastRuled + 1), ...after.slice(end)];
  const plainPairs = plain.flatMap(({ pairs }) => pairs);
  return {
    values: joinPairs(plainPairs),
    sets: kept.map((set) => ({
      id: set.id,
      score: rankOf(set),
      rule: set.rule,
      values: joinPairs(set.pairs),
    })),
  };
}

/** The first value of a name wins; a different later one gets a note. */
function joinPairs(pairs: readonly Pair[]): NameValues {
  const counting = new Map<string, Pair>();
  for (const pair of pairs) {
    const { name, value, element } = pair;
    const first = counting.get(name);
    if (value === UNSET) counting.delete(name);
    else if (first === undefined) counting.set(name, pair);
    else if (first.value !== value) {
      const other = `${first.element.subject} gives "${shownValue(name, first.value)}" first`;
      element.drop(`${name}="${shownValue(name, value)}" is ignored: ${other}`);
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

export function byName(
  definitions: readonly ValueDefinition[],
): ReadonlyMap<string, ValueDefinition> {
  return new Map(definitions.map((definition) => [definition.name, definition]));
}
