import {
  type Cib,
  type NameValues,
  type OperationDefinition,
  type Primitive,
  primitivesOf,
  type ResourceTemplate,
} from "../../model/index.ts";
import { withParents } from "../fact-questions.ts";
import type { Definition, Facts, Node, Resource } from "../facts.ts";
import type { RuleContext } from "./rules.ts";
import { readAmounts } from "./scalars.ts";
import { resolveValues, type Values } from "./value-sets.ts";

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
