import { canonicalJson, groupBy } from "../../../../base/index.ts";
import {
  type Cib,
  type CibNode,
  listPrimitives,
  type NameValues,
  type NodeName,
  type Problem,
} from "../../model/index.ts";
import { checkAlert } from "../alerts/check-alert.ts";
import { missingNode } from "../change/edit.ts";
import { operationId } from "../define-operation.ts";
import { listIds, type UsedId } from "../listed-ids.ts";
import { checkAttributeValues, checkUtilization, checkValues } from "../named-values.ts";
import { quote } from "../near-names.ts";
import { TABLES } from "../value-tables.ts";
import { checkConstraints } from "./check-constraints.ts";
import { checkFencingLevels, checkTags } from "./check-fencing.ts";
import { checkResources } from "./check-resources.ts";
import { checkValueSets } from "./check-rules.ts";
import { checkScore } from "./check-scores.ts";

/** Longest id, in characters. */
export const ID_LENGTH_MAX = 300;

// The syntax of XML ids, so that a CIB can always be exported to Pacemaker.
const ID = /^[A-Za-z_][A-Za-z0-9._-]*$/;

/** Node attributes that the cluster itself reads: `on` or absent. */
export const NODE_SWITCHES: readonly string[] = ["standby", "maintenance"];

/** Longest configuration, in characters of JSON: it must fit into one message to the peer. */
export const CIB_SIZE_MAX = 512 * 1024;

/**
 * Every problem of a CIB, in the order of its parts; empty when it may become the configuration.
 * `nodes` are the cluster's members. What the agents' metadata says is not checked here.
 */
export function checkCib(cib: Cib, nodes: readonly NodeName[]): readonly Problem[] {
  return [
    ...checkSettings(cib),
    ...checkNodes(cib, nodes),
    ...checkIds(cib),
    ...checkResources(cib),
    ...checkConstraints(cib, nodes),
    ...checkTags(cib),
    ...checkFencingLevels(cib, nodes),
    ...(cib.alerts ?? []).flatMap(checkAlert),
  ];
}

function checkSettings(cib: Cib): readonly Problem[] {
  const { resourceDefaults: meta, resourceDefaultSets: metaSets } = cib;
  const { operationDefaults: options, operationDefaultSets: optionSets } = cib;
  const parts = [
    ["property", cib.properties, cib.propertySets, TABLES.property, "other"],
    ["resource defaults", meta, metaSets, TABLES.meta, "resourceDefaults"],
    ["operation defaults", options, optionSets, TABLES.operationDefault, "operationDefaults"],
  ] as const;
  return parts.flatMap(([path, plain, sets, table, scope]) => {
    const check = (at: string, values: NameValues) => checkValues(at, values, table);
    return [...check(path, plain), ...checkValueSets(path, sets, check, scope)];
  });
}

function checkNodes(cib: Cib, nodes: readonly NodeName[]): readonly Problem[] {
  return cib.nodes.flatMap((node: CibNode, index) => {
    const { name, attributes, attributeSets, utilization, utilizationSets, score } = node;
    const path = `node ${quote(name)}`;
    const isRepeated = cib.nodes.findIndex((other) => other.name === name) < index;
    const expected = "is listed twice";
    return [
      ...(nodes.includes(name) ? [] : [missingNode(nodes, name)]),
      ...(isRepeated ? [{ code: "duplicate-node", path, found: "", expected }] : []),
      ...checkAttributes(`${path} attribute`, attributes),
      ...checkValueSets(`${path} attribute`, attributeSets, checkAttributes),
      ...checkUtilization(`${path} utilization`, utilization),
      ...checkValueSets(`${path} utilization`, utilizationSets, checkUtilization),
      ...(score === undefined ? [] : checkScore(path, score)),
    ];
  });
}

function checkAttributes(path: string, attributes: NameValues): readonly Problem[] {
  return [
    ...checkAttributeValues(path, attributes),
    ...Object.entries(attributes).flatMap(([attribute, text]) =>
      NODE_SWITCHES.includes(attribute) && text !== "on" ? [badSwitch(path, attribute, text)] : [],
    ),
  ];
}

function badSwitch(path: string, attribute: string, text: string): Problem {
  const expected = "must be on, or left out";
  return { code: "bad-value", path: `${path} ${quote(attribute)}`, found: quote(text), expected };
}

function checkIds(cib: Cib): readonly Problem[] {
  const bearers = groupBy(listIds(cib), ({ id }) => id);
  const repeated = listRepeatedMistakes(cib);
  const own = [...bearers].filter(([id]) => !repeated.has(id));
  return own.flatMap(([id, all]) => [...checkIdSyntax(id), ...checkIdUse(id, all)]);
}

/**
 * Generated operation ids whose problem is already reported elsewhere: the resource's own id is
 * invalid, or it has two operations of this name and interval (`checkResources`).
 */
function listRepeatedMistakes(cib: Cib): ReadonlySet<string> {
  return new Set(
    listPrimitives(cib).flatMap(({ id, operations }) => {
      const made = operations
        .filter((each) => each.id === operationId(id, each.name, each.intervalMs))
        .map((each) => each.id);
      const isWrong = checkIdSyntax(id).length > 0;
      return made.filter((each, index) => isWrong || made.indexOf(each) < index);
    }),
  );
}

// Pacemaker lets one set of values or one rule be used in several places under its one id.
function isShared(all: readonly UsedId[]): boolean {
  const contents = all.map(({ content }) => content);
  return (
    !contents.includes(undefined) &&
    new Set(contents.map((content) => canonicalJson(content))).size === 1
  );
}

function checkIdSyntax(id: string): readonly Problem[] {
  if (ID.test(id) && id.length <= ID_LENGTH_MAX) return [];
  const expected =
    "must begin with a letter or _ and continue with letters, digits and . _ -, at most " +
    `${ID_LENGTH_MAX} characters`;
  return [{ code: "bad-id", path: `id ${quote(id)}`, found: "", expected }];
}

function checkIdUse(id: string, all: readonly UsedId[]): readonly Problem[] {
  if (all.length < 2 || isShared(all)) return [];
  const bearers = all.map(({ bearer }) => bearer);
  const found = bearers.slice(0, 3).join(", ");
  const expected = "have the same id; every id must be unique";
  return [{ code: "duplicate-id", path: `id ${quote(id)}`, found, expected }];
}

/** The problem of a configuration that is too large as a whole; none up to `CIB_SIZE_MAX`. */
export function checkSize(cib: unknown): readonly Problem[] {
  const { length } = canonicalJson(cib);
  if (length <= CIB_SIZE_MAX) return [];
  const found = `${length} characters of JSON`;
  const expected = `at most ${CIB_SIZE_MAX} in all; leave something out`;
  return [{ code: "too-large", path: "configuration", found, expected }];
}
