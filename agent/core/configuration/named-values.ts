/** The values and members of a configuration, by their names. */
import { assert, isShownValue, shownValue } from "../../../base/index.ts";
import {
  type Assignments,
  type Cib,
  type Clone,
  CONSTRAINT,
  CONSTRAINT_OPTIONS,
  type Constraint,
  type Group,
  hasShape,
  type Members,
  type NameValues,
  type ObjectOf,
  object,
  type Primitive,
  type Problem,
  RESOURCE,
  RESOURCE_AGENT_NAME,
  RESOURCE_SET,
  type Resource,
  type ResourceTemplate,
  renderScore,
  type Shape,
  TEMPLATE,
  type ValueSet,
  type ValueType,
} from "../model/index.ts";
import { quote, renderNearNames } from "./near-names.ts";
import { findDefinition, storedName } from "./value-tables.ts";
import {
  normalValue,
  parseScore,
  readText,
  renderValueType,
  type ValueTable,
} from "./value-types.ts";

/** Longest value, in UTF-16 units. */
export const VALUE_LENGTH_MAX = 4096;

/** Longest name of a parameter or attribute, in UTF-16 units. */
export const NAME_LENGTH_MAX = 128;

// A name becomes part of an environment variable and of `name=value` on a command line.
const NAME = /^[A-Za-z0-9_][A-Za-z0-9_.:#-]*$/;

const CAPACITY: ValueType = { kind: "integer", min: 0, max: Number.MAX_SAFE_INTEGER };

/**
 * Sets and removes values: an empty text removes the name. A value of the table's type is stored in
 * its normal form (`normalValue`); any other is stored as it is, for `checkValues` to refuse. An
 * alias from another Pacemaker release becomes the stored name. `table` is null where the names are
 * free. The names of the result are in the order of their first setting.
 */
export function assignValues(
  current: NameValues,
  assignments: Assignments,
  table: ValueTable | null,
): NameValues {
  const values = new Map(Object.entries(current));
  for (const [given, text] of Object.entries(assignments)) {
    const name = table === null ? given : storedName(table, given);
    if (text === "") values.delete(name);
    else values.set(name, normalText(table, name, text));
  }
  return Object.fromEntries(values);
}

/**
 * Problems of assignments: the removal of a name that is unset and unknown, so probably misspelt,
 * and one setting given under two names. Removing a known name that is unset is allowed and changes
 * nothing.
 */
export function checkAssignments(
  path: string,
  at: { readonly current: NameValues; readonly table: ValueTable },
  assignments: Assignments,
): readonly Problem[] {
  const unknown = Object.entries(assignments)
    .filter(([name, text]) => text === "" && readText(at.current, name) === null)
    .filter(([name]) => findDefinition(at.table, storedName(at.table, name)) === null)
    .map(([name]) => unknownName(path, name, at.table));
  const repeated = Object.keys(assignments)
    .filter((name) => storedName(at.table, name) !== name)
    .filter((name) => Object.hasOwn(assignments, storedName(at.table, name)))
    .map((name) => namedTwice(path, name, storedName(at.table, name)));
  return [...unknown, ...repeated];
}

/** Problems of values against a table: names that it does not know, values not in normal form. */
export function checkValues(
  path: string,
  values: NameValues,
  table: ValueTable,
): readonly Problem[] {
  return Object.entries(values).flatMap(([name, text]): readonly Problem[] => {
    const definition = findDefinition(table, name);
    if (definition === null) return [unknownName(path, name, table)];
    const at = `${path} ${quote(name)}`;
    if (normalValue(definition.type, text) !== text) {
      const expected = `must be ${renderValueType(definition.type)}`;
      return [{ code: "bad-value", path: at, found: quote(text), expected }];
    }
    return checkText(at, text);
  });
}

export function checkFreeValues(path: string, values: NameValues): readonly Problem[] {
  const hidden = Object.entries(values)
    .filter(([name, text]) => isShownValue(text, name))
    .map(([name, found]): Problem => {
      const expected = "only marks a hidden secret; give the value itself";
      return { code: "hidden-value", path: `${path} ${quote(name)}`, found, expected };
    });
  return [...checkNamed(path, values, isName), ...hidden];
}

/** Problems of node attributes, some of which begin with `#`: `#health-disk`. */
export function checkAttributeValues(path: string, values: NameValues): readonly Problem[] {
  return checkNamed(path, values, isAttributeName);
}

function checkNamed(
  path: string,
  values: NameValues,
  isAllowed: (name: string) => boolean,
): readonly Problem[] {
  return Object.entries(values).flatMap(([name, text]): readonly Problem[] => {
    if (!isAllowed(name)) {
      const expected =
        `is not a name; letters, digits and _ . : # - may be used, ` +
        `at most ${NAME_LENGTH_MAX} of them`;
      return [{ code: "bad-name", path: `${path} ${quote(name)}`, found: "", expected }];
    }
    return checkText(`${path} ${quote(name)}`, text, shownValue(name, text));
  });
}

/** Problems of utilization: names are free, values are whole numbers from 0. */
export function checkUtilization(path: string, values: NameValues | undefined): readonly Problem[] {
  if (values === undefined) return [];
  const odd = Object.entries(values)
    .filter(([, text]) => text !== "" && normalValue(CAPACITY, text) !== text)
    .map(([name, text]): Problem => {
      const expected = `must be ${renderValueType(CAPACITY)}`;
      return { code: "bad-value", path: `${path} ${quote(name)}`, found: quote(text), expected };
    });
  return [...checkFreeValues(path, values), ...odd];
}

export function checkAttributeName(path: string, name: string): readonly Problem[] {
  if (isAttributeName(name)) return [];
  const expected = "is not the name of a node attribute";
  return [{ code: "bad-name", path, found: quote(name), expected }];
}

/** True for what may be the name of a node attribute: `#uname` and the like included. */
export function isAttributeName(name: string): boolean {
  return isName(name.replace(/^#(?=[A-Za-z])/, ""));
}

function isName(name: string): boolean {
  return NAME.test(name) && name.length <= NAME_LENGTH_MAX;
}

function normalText(table: ValueTable | null, name: string, text: string): string {
  const definition = table === null ? null : findDefinition(table, name);
  if (definition === null) return text;
  const { type } = definition;
  const value = normalValue(type, text) ?? text;
  return type.kind === "choice" ? (type.otherWords?.[value] ?? value) : value;
}

function checkText(path: string, text: string, shown = text): readonly Problem[] {
  if (text === "") {
    const expected = "must not be empty; to remove it, leave it out";
    return [{ code: "empty-value", path, found: "", expected }];
  }
  if (text.length > VALUE_LENGTH_MAX) {
    const expected = `must have at most ${VALUE_LENGTH_MAX} characters`;
    return [{ code: "value-too-long", path, found: `${text.length} characters`, expected }];
  }
  // A zero byte ends a text for the kernel: what follows would silently be lost.
  if (text.includes("\0")) {
    return [
      { code: "bad-value", path, found: quote(shown), expected: "must not contain a zero byte" },
    ];
  }
  return [];
}

function namedTwice(path: string, name: string, stored: string): Problem {
  const expected = `is another name for ${quote(stored)}; give only one of them`;
  return { code: "named-twice", path: `${path} ${quote(name)}`, found: "", expected };
}

function unknownName(path: string, name: string, table: ValueTable): Problem {
  const names = table.definitions.map((definition) => definition.name);
  const expected = `is not a known ${table.noun}; known: ${renderNearNames(name, names)}`;
  return { code: "unknown-name", path: `${path} ${quote(name)}`, found: "", expected };
}

// Members as texts: the options of commands on constraints, the attributes of CIB files.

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

/** Place of some values: `noun` is the kind of their names, and `owner` is "" for the cluster. */
export interface ValuePlace {
  readonly noun:
    | "property"
    | "meta attribute"
    | "operation option"
    | "parameter"
    | "attribute"
    | "capacity";
  readonly owner: string;
}

/** Returns the replacement for one group of values. */
export type ValueMapper = (values: NameValues, place: ValuePlace) => NameValues;

/** The configuration with all its values mapped, those in sets too. */
export function mapValues(given: Cib, map: ValueMapper): Cib {
  let cib = mapperOf(map, "")(given, "property", "properties", "propertySets");
  const [resources, operations] = [
    mapperOf(map, "resource defaults"),
    mapperOf(map, "operation defaults"),
  ];
  cib = resources(cib, "meta attribute", "resourceDefaults", "resourceDefaultSets");
  cib = operations(cib, "operation option", "operationDefaults", "operationDefaultSets");
  const nodes = cib.nodes.map((node) => {
    const mapped = mapperOf(map, `node ${node.name}`);
    const next = mapped(node, "attribute", "attributes", "attributeSets");
    return mapped(next, "capacity", "utilization", "utilizationSets");
  });
  const templates = cib.templates?.map((template) => mapBody(map, template));
  const all = cib.resources.map((resource) => mapResource(map, resource));
  return { ...cib, nodes, ...(templates && { templates }), resources: all };
}

function mapResource(map: ValueMapper, resource: Resource): Resource {
  if (resource.kind !== "clone") return mapChild(map, resource);
  return { ...mapCollective(map, resource), child: mapChild(map, resource.child) };
}

function mapChild(map: ValueMapper, child: Primitive | Group): Primitive | Group {
  if (child.kind === "primitive") return mapBody(map, child);
  return { ...mapCollective(map, child), members: child.members.map((one) => mapBody(map, one)) };
}

function mapCollective<Collective extends Group | Clone>(map: ValueMapper, resource: Collective) {
  const mapped = mapperOf(map, `resource ${resource.id}`);
  return mapped(mapped(resource, "meta attribute", "meta", "metaSets"), "parameter", "parameters");
}

function mapBody<Body extends Primitive | ResourceTemplate>(map: ValueMapper, given: Body): Body {
  const mapped = mapperOf(map, `resource ${given.id}`);
  let body = mapped(given, "parameter", "parameters", "parameterSets");
  body = mapped(body, "meta attribute", "meta", "metaSets");
  body = mapped(body, "capacity", "utilization", "utilizationSets");
  const operations = body.operations.map((operation) => {
    const own = mapperOf(map, `operation ${operation.id}`);
    const next = own(operation, "operation option", "options", "optionSets");
    return own(next, "parameter", "parameters");
  });
  return { ...body, operations };
}

type ValueBearer<Plain extends string, Sets extends string> = Partial<
  Record<Plain, NameValues> & Record<Sets, readonly ValueSet[]>
>;

/** Maps two members of one owner: its plain values, and its sets. An absent member stays absent. */
function mapperOf(map: ValueMapper, owner: string) {
  return <All extends ValueBearer<Plain, Sets>, Plain extends string, Sets extends string = never>(
    bearer: All,
    noun: ValuePlace["noun"],
    plain: Plain,
    sets?: Sets,
  ): All => {
    const values: NameValues | undefined = bearer[plain];
    const list: readonly ValueSet[] | undefined = sets === undefined ? undefined : bearer[sets];
    const mapSet = (set: ValueSet) => ({ ...set, values: map(set.values, { noun, owner }) });
    return {
      ...bearer,
      ...(values && { [plain]: map(values, { noun, owner }) }),
      ...(sets && list && { [sets]: list.map(mapSet) }),
    };
  };
}
