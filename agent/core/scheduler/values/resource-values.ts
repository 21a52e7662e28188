/** The values of resources and nodes, from sets and the rules that select them. */

import {
  addDuration,
  assertNever,
  compareText,
  matchesDateSpec,
  parseTimeS,
} from "../../../../base/index.ts";
import {
  type Cib,
  type Condition,
  type NameValues,
  type NodeName,
  type OperationDefinition,
  type Primitive,
  primitivesOf,
  type ResourceAgentName,
  type ResourceTemplate,
  type Rule,
  type ValueSet,
} from "../../model/index.ts";
import { withParents } from "../fact-queries.ts";
import type { Definition, Facts, Node, Resource } from "../facts.ts";
import { compareVersions, readAmounts, readWhole } from "./scalars.ts";

/** The configuration, and the time for its rules. */
export interface Source {
  readonly cib: Cib;
  readonly context: RuleContext;
}

/** The template that a resource names; undefined: it names none, or one that does not exist. */
export function templateOf(cib: Cib, definition: Definition): ResourceTemplate | undefined {
  if (definition.kind !== "primitive" || definition.template === undefined) return undefined;
  return cib.templates?.find(({ id }) => id === definition.template);
}

/**
 * The primitive with the agent of its template, and with the operations that it does not define
 * itself. Its parameters and meta attributes stay apart, because their sets count by score.
 */
export function expandTemplate(cib: Cib, primitive: Primitive): Primitive {
  const template = templateOf(cib, primitive);
  if (template === undefined) return primitive;
  const own = new Set(primitive.operations.map(operationKey));
  const inherited = template.operations.filter((operation) => !own.has(operationKey(operation)));
  return {
    ...primitive,
    agent: template.agent,
    operations: [...primitive.operations, ...inherited],
  };
}

/** An operation replaces the template's of the same name and role; plain running is one role. */
function operationKey({ name, options }: OperationDefinition): string {
  const role = options["role"]?.toLowerCase() ?? "started";
  return ["started", "unpromoted", "slave"].includes(role) ? name : `${name} ${role}`;
}

/**
 * All meta attributes of a resource: its own, then those of its parents, the nearest first, then
 * the defaults, then the `inherited` ones: whatever else its parent has.
 */
export function resolveMeta(
  { cib, context }: Source,
  [own, ...parents]: readonly [Definition, ...Definition[]],
  inherited?: NameValues,
): Record<string, string> {
  const asked = own.kind === "primitive" ? { ...context, agent: own.agent } : context;
  const meta: Record<string, string> = {};
  for (const each of [own, ...parents]) {
    const template = templateOf(cib, each);
    const shared: Values = [template?.meta, template?.metaSets];
    resolveValues([[each.meta, each.metaSets], shared], asked, meta);
  }
  resolveValues([[cib.resourceDefaults, cib.resourceDefaultSets]], asked, meta);
  return resolveValues([[inherited]], asked, meta);
}

/** True when the agents of a clone can tell its instances apart by their number. */
export function canBeUnique(cib: Cib, definition: Definition): boolean {
  return definition.kind === "clone" && hasStandards(cib, definition, ["ocf", "stonith"]);
}

export function hasStandards(cib: Cib, whole: Definition, standards: readonly string[]): boolean {
  const agents = primitivesOf(whole).map((each) => (templateOf(cib, each) ?? each).agent);
  return agents.every(({ standard }) => standards.includes(standard));
}

const NO_NEEDS: ReadonlyMap<string, number> = new Map();

/** The amounts that a primitive needs of the capacities of a node. */
export function resolveUtilization(
  { cib, context }: Source,
  primitive: Primitive | null,
): Resource["utilization"] {
  const sources = (primitive === null ? [] : [primitive, templateOf(cib, primitive)])
    .filter((each) => each?.utilization !== undefined || each?.utilizationSets !== undefined)
    .map((each): Values => [each?.utilization, each?.utilizationSets]);
  return sources.length === 0 ? NO_NEEDS : readAmounts(resolveValues(sources, context));
}

/** The parameters that the agent gets on a node; null: where no node is known. */
export function parametersOn(
  { cib, nowS }: Facts,
  resource: Resource,
  node: Node | null,
): NameValues {
  const context = { nowS, attributes: node?.attributes };
  const definitions = withParents(resource).map(({ definition }) => definition);
  return resolveParameters({ cib, context }, definitions);
}

/** The parameters of a primitive, completed by those of its parents; the nearest comes first. */
export function resolveParameters(
  { cib, context }: Source,
  definitions: readonly Definition[],
): NameValues {
  const parameters: Record<string, string> = {};
  for (const each of definitions) {
    const template = templateOf(cib, each);
    const own: Values = [each.parameters, each.kind === "primitive" ? each.parameterSets : []];
    resolveValues([own, [template?.parameters, template?.parameterSets]], context, parameters);
  }
  return parameters;
}

/** Plain values and sets of values with rules: those of a resource, a template, the defaults. */
type Values = readonly [NameValues | undefined, (readonly ValueSet[] | undefined)?];

/**
 * All values that hold. Sets count by falling score; the plain values have the score 0 and come
 * before the sets of that score. Of several sources an earlier one counts before a later one at
 * the same score. The first that names a value wins, and those in `result` stay.
 */
export function resolveValues(
  sources: readonly Values[],
  context: RuleContext,
  result: Record<string, string> = {},
): Record<string, string> {
  const layers: Pick<ValueSet, "score" | "values">[] = [];
  for (const [values, sets = []] of sources) {
    if (values !== undefined) layers.push({ score: 0, values });
    for (const set of sets) {
      if (set.rule === null || evaluateRule(set.rule, context)) layers.push(set);
    }
  }
  // Sorting is stable: equal scores stay in the order given.
  if (layers.some(({ score }) => score !== 0)) layers.sort((a, b) => b.score - a.score);
  for (const { values } of layers) {
    for (const name of Object.keys(values)) {
      const value = values[name] ?? "#default";
      if (value !== "#default" && !Object.hasOwn(result, name)) result[name] = value;
    }
  }
  return result;
}

/** Facts that the conditions of a rule are checked against. Absent: unknown. */
export interface RuleContext {
  /** Seconds since 1970; null: unknown, and conditions on dates never hold. */
  readonly nowS: number | null;
  readonly attributes?: ReadonlyMap<string, string> | undefined;
  readonly agent?: ResourceAgentName;
  readonly operation?: { readonly name: string; readonly intervalMs: number };
  readonly parameters?: NameValues;
  readonly meta?: NameValues;
  /** Parts of a resource's name that a pattern matched; `%1` in a condition stands for part 1. */
  readonly matched?: readonly string[] | undefined;
  /** Called with each time (seconds since 1970) at which the answer may change by itself. */
  readonly onChangeAt?: (timeS: number) => void;
}

type AttributeCondition = Extract<Condition, { readonly kind: "attribute" }>;
type DateCondition = Extract<Condition, { readonly kind: "date" }>;

/**
 * True when the rule holds. A rule without conditions holds when it combines by `and`. Source:
 * Pacemaker Explained, "Rules".
 */
export function evaluateRule(rule: Rule, context: RuleContext): boolean {
  const holds = (condition: Condition): boolean => evaluateCondition(condition, context);
  return rule.combine === "and" ? rule.conditions.every(holds) : rule.conditions.some(holds);
}

/** The value of a node attribute; `%0` to `%9` in its name stand for what a pattern matched. */
export function attributeIn(
  { attributes, matched }: RuleContext,
  name: string,
): string | undefined {
  const fill = (text: string, digit: string) => (matched ? (matched[Number(digit)] ?? "") : text);
  return attributes?.get(name.replace(/%(\d)/g, fill));
}

function evaluateCondition(condition: Condition, context: RuleContext): boolean {
  const { agent, operation } = context;
  switch (condition.kind) {
    case "rule":
      return evaluateRule(condition, context);
    case "attribute":
      return evaluateAttribute(condition, context);
    case "date":
      return evaluateDate(condition, context);
    case "resource":
      return (["standard", "provider", "type"] as const).every(
        (part) => condition[part] === null || condition[part] === agent?.[part],
      );
    case "operation":
      if (operation === undefined || condition.name !== operation.name) return false;
      return condition.intervalMs === null || condition.intervalMs === operation.intervalMs;
    default:
      return assertNever(condition);
  }
}

/** The signs of a comparison for which each operator holds. */
const SIGNS = { eq: [0], ne: [-1, 1], lt: [-1], lte: [-1, 0], gt: [1], gte: [0, 1] };

function evaluateAttribute(condition: AttributeCondition, context: RuleContext): boolean {
  const { operation, value, valueSource } = condition;
  const actual = attributeIn(context, condition.attribute);
  if (operation === "defined") return actual !== undefined;
  if (operation === "not_defined") return actual === undefined;
  const source = valueSource === "param" ? context.parameters : context.meta;
  const named = valueSource === "literal" ? value : source?.[value ?? ""];
  const reference = value ? (named ?? undefined) : undefined;
  if (actual === undefined || reference === undefined) {
    return operation === (actual === reference ? "eq" : "ne");
  }
  // Without a type, equality compares texts, and order compares numbers.
  const numeric = `${actual}${reference}`.includes(".") ? "number" : "integer";
  const type = condition.type ?? (operation === "eq" || operation === "ne" ? "string" : numeric);
  return SIGNS[operation].includes(compareAs(type, actual, reference));
}

/** Values that are not of the type are compared as texts. */
function compareAs(type: AttributeCondition["type"], actual: string, reference: string): number {
  if (type === "version") return compareVersions(actual, reference);
  const read = (text: string) =>
    (type === "integer" ? readWhole(text) : Number(text)) ?? Number.NaN;
  const sign = Math.sign(read(actual) - read(reference));
  const isText = type === "string" || actual.trim() === "" || Number.isNaN(sign);
  return isText ? compareText(actual.toLowerCase(), reference.toLowerCase()) : sign;
}

function evaluateDate(condition: DateCondition, { nowS, onChangeAt }: RuleContext): boolean {
  const { operation, spec } = condition;
  if (nowS === null) return false;
  if (operation === "date_spec") {
    if (spec === null) return false;
    // A specification of whole days is checked hourly too.
    const unitS = "seconds" in spec ? 1 : "minutes" in spec ? 60 : 3600;
    onChangeAt?.(nowS - (nowS % unitS) + unitS);
    return matchesDateSpec(spec, nowS);
  }
  const [firstS, lastS] = spanOf(condition);
  if (firstS === null && lastS === null) return false;
  const isEarly = firstS !== null && nowS < firstS;
  const isLate = lastS !== null && nowS > lastS;
  if (isEarly) onChangeAt?.(firstS);
  else if (lastS !== null && !isLate) onChangeAt?.(lastS + 1);
  return !isEarly && !isLate;
}

/** The first and the last second in which a condition holds; null: open at that end. */
function spanOf({
  operation,
  start,
  end,
  duration,
}: DateCondition): readonly [number | null, number | null] {
  const [startS, endS] = [parseTimeS(start ?? ""), parseTimeS(end ?? "")];
  if (operation === "gt") return [startS === null ? null : startS + 1, null] as const;
  if (operation === "lt") return [null, endS === null ? null : endS - 1] as const;
  const byLength = startS === null || duration === null ? null : addDuration(startS, duration);
  return [startS, endS ?? byLength] as const;
}

/** Facts about a node that are not in the configuration. */
export interface NodeFacts {
  readonly node: NodeName;
  readonly isDc: boolean;
  /** The attributes that last until its agent restarts. */
  readonly transient: NameValues;
}

/** The attributes that rules see: the permanent ones, then the built-in, then the transient. */
export function resolveAttributes(
  { cib, context }: Source,
  { node, isDc, transient }: NodeFacts,
  clusterName: string | undefined,
): ReadonlyMap<string, string> {
  const entry = cib.nodes.find(({ name }) => name === node);
  const values: Record<string, string> = {
    ...resolveValues([[entry?.attributes, entry?.attributeSets]], context),
    "#kind": "cluster",
    "#uname": node,
    "#id": entry?.id ?? node,
    "#is_dc": String(isDc),
    ...(clusterName === undefined ? {} : { "#cluster-name": clusterName }),
    ...transient,
  };
  const site = values["site-name"] ?? clusterName;
  if (site !== undefined) values["#site-name"] ??= site;
  return new Map(Object.entries(values));
}
