/** Generates ids for elements that have none in the model: unique, and stable between exports. */

import { listResources, rulesOf, setsOf } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type Condition,
  listPrimitives,
  type Rule,
} from "../../../agent/core/model/index.ts";
import { canonicalJson } from "../../../base/index.ts";

/** Hands out the ids of one document. */
export interface IdPool {
  /** An id made from the parts, joined by hyphens; a number is appended if it is taken. */
  take(...parts: readonly string[]): string;
  /** The id itself on its first use, a new one after that. */
  keep(id: string): string;
  /** True when an element with this id and content was written before and can be referred to. */
  isThere(id: string, content: unknown): boolean;
}

/** A pool that knows the ids that the configuration already uses. */
export function idPool(cib: Cib): IdPool {
  const reserved = new Set(idsOf(cib));
  const taken = new Set<string>();
  const contents = new Map<string, string>();
  const free = (id: string): string => {
    let candidate = id;
    for (let suffix = 1; taken.has(candidate) || reserved.has(candidate); suffix++) {
      candidate = `${id}-${suffix}`;
    }
    taken.add(candidate);
    return candidate;
  };
  return {
    take: (...parts) => free(validId(parts.join("-"))),
    keep: (id) => {
      if (id === "" || taken.has(id)) return free(validId(id === "" ? "id" : id));
      taken.add(id);
      return id;
    },
    isThere: (id, content) => {
      const text = canonicalJson(content);
      const known = contents.get(id);
      if (known === undefined) contents.set(id, text);
      return known === text;
    },
  };
}

// XML ids begin with a letter or underscore and hold no colon, space or the like.
function validId(text: string): string {
  const id = text.replace(/[^A-Za-z0-9._-]/g, "-");
  return /^[A-Za-z_]/.test(id) ? id : `_${id}`;
}

/** All ids that the configuration itself uses. */
function idsOf(cib: Cib): readonly string[] {
  const bodies = [...listPrimitives(cib), ...(cib.templates ?? [])];
  const operations = bodies.flatMap((body) => body.operations);
  const valueSets = [
    cib.propertySets,
    cib.resourceDefaultSets,
    cib.operationDefaultSets,
    ...cib.nodes.flatMap((node) => [node.attributeSets, node.utilizationSets]),
    ...listResources(cib).map((resource) => resource.metaSets),
    ...bodies.flatMap((body) => [body.metaSets, body.parameterSets, body.utilizationSets]),
    ...operations.map((operation) => operation.optionSets),
  ].flatMap((sets) => sets ?? []);
  return [
    ...listResources(cib),
    ...(cib.templates ?? []),
    ...operations,
    ...cib.constraints.flatMap((each) => [each, ...(setsOf(each) ?? [])]),
    ...cib.constraints.flatMap(rulesOf).flatMap(({ rule }) => rulesIn(rule)),
    ...(cib.tags ?? []),
    ...(cib.fencingLevels ?? []),
    ...(cib.alerts ?? []).flatMap((alert) => [alert, ...alert.recipients]),
    ...valueSets.flatMap((set) => [set, ...rulesIn(set.rule)]),
  ].map(({ id }) => id);
}

function rulesIn(condition: Condition | null): readonly Rule[] {
  return condition?.kind === "rule" ? [condition, ...condition.conditions.flatMap(rulesIn)] : [];
}
