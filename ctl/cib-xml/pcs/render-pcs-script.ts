/** Writes a configuration as a bash script of pcs commands, for pcs 0.11 and 0.12. */
import {
  attributesOf,
  listResources,
  optionWords,
  renderLevelTarget,
  resourcesNamedIn,
} from "../../../agent/core/configuration/index.ts";
import {
  type Alert,
  type AlertRecipient,
  type Cib,
  type CibNode,
  type Clone,
  type ColocationConstraint,
  type ColocationSets,
  type Condition,
  type Constraint,
  type FencingLevel,
  type Group,
  type LocationConstraint,
  type LocationRules,
  type NameValues,
  type OperationDefinition,
  type OrderConstraint,
  type OrderSets,
  PROPERTIES,
  type Primitive,
  type Problem,
  primitivesOf,
  type Resource,
  type ResourceSet,
  type Rule,
  renderResourceAgentName,
  renderScore,
  type Tag,
} from "../../../agent/core/model/index.ts";
import { visibleLine } from "../../../base/index.ts";
import { commandLine } from "../../command-line.ts";
import { renderFields } from "../../parse/parse-rule.ts";
import { CHECK_LEVEL, OPERATION_ATTRIBUTES } from "../operation-attributes.ts";
import { OWN_PROPERTIES } from "../read/old-names.ts";
import {
  checkWritable,
  idPool,
  REQUIRED_SECTIONS,
  writeInterval,
  writeSections,
} from "../write/write-cib.ts";
import { renderXml, type XmlText, type XmlTree, xml } from "../xml-document.ts";

const HEAD = `#!/usr/bin/env bash
# Recreates this configuration on a cluster of Pacemaker 2.1 or 3, with pcs 0.11 or 0.12.
#   bash SCRIPT FILE   changes the CIB file FILE and nothing else, as "pcs -f FILE" does
#   bash SCRIPT        fetches the CIB of the cluster that this host is in, changes the copy, and
#                      pushes what has changed
# The nodes have to be in that CIB already. Nothing in it is removed.
set -euo pipefail

if [ $# -gt 0 ]; then
  CIB=$1
  if ! grep -q 'crm_feature_set=' "$CIB"; then
    echo "$CIB: has no crm_feature_set, and cibadmin refuses it; begin with: cibadmin --empty" >&2
    exit 1
  fi
else
  CIB=$(mktemp)
  pcs cluster cib "$CIB"
  cp "$CIB" "$CIB.before"
fi

# For anything that pcs cannot express: adds XML from standard input to a section of the file.
push() {
  CIB_file="$CIB" cibadmin --modify --allow-create --scope "$1" --xml-pipe
}

# The same for the entry of a node, whose id only the file knows.
push_to_node() {
  local entry id
  entry=$(CIB_file="$CIB" cibadmin --query --xpath "//nodes/node[@uname='$1']" | head -n 1)
  id=$(sed 's/.*<node [^>]*id="\\([^"]*\\)".*/\\1/' <<<"$entry")
  sed "1s/<node id=\\"[^\\"]*\\"/<node id=\\"$id\\"/" |
    CIB_file="$CIB" cibadmin --modify --scope nodes --xml-pipe
}
`;

const TAIL = `
if [ $# -eq 0 ]; then
  pcs cluster cib-push "$CIB" diff-against="$CIB.before"
  rm -f "$CIB" "$CIB.before"
fi
`;

/** Properties that the script sets: all known ones but those that a cluster sets itself. */
const PROPERTY_NAMES: ReadonlySet<string> = new Set(
  PROPERTIES.map(({ name }) => name).filter((name) => !OWN_PROPERTIES.includes(name)),
);

/** A script that recreates the whole configuration; refused if it would lose a value. */
export function renderPcsScript(given: Cib): XmlText {
  const lost = findLostValues(given);
  if (lost.length > 0) return { kind: "refused", problems: lost };
  const cib = withSingleRules(given);
  const script = new Script(cib);
  script.addProperties();
  script.addDefaults("resource defaults");
  script.addDefaults("operation defaults");
  for (const node of cib.nodes) script.addNode(node);
  script.addResources();
  for (const tag of cib.tags ?? []) script.addTag(tag);
  for (const level of cib.fencingLevels ?? []) script.addFencingLevel(level);
  script.addConstraints();
  script.addAlerts();
  const problems = [...checkWritable(cib.constraints), ...script.problems];
  if (problems.length > 0) return { kind: "refused", problems };
  return { kind: "text", text: `${HEAD}${script.lines.join("\n")}\n${TAIL}` };
}

/** Collects the lines of the script. Anything that pcs cannot express is pushed as XML. */
class Script {
  readonly lines: string[] = [];
  readonly problems: Problem[] = [];
  readonly #cib: Cib;
  readonly #sections: Readonly<Record<string, XmlTree>>;

  constructor(cib: Cib) {
    this.#cib = cib;
    this.#sections = writeSections(cib);
  }

  addProperties(): void {
    const { properties, propertySets = [] } = this.#cib;
    this.#title("Cluster properties");
    // pcs's own set would take precedence over all others, even over sets with a score.
    if (propertySets.length > 0) {
      this.#push("crm_config", this.#children("crm_config"), "properties with rules");
      return;
    }
    const settable = Object.entries(properties).filter(([name]) => PROPERTY_NAMES.has(name));
    const left = Object.keys(properties).filter((name) => !PROPERTY_NAMES.has(name));
    if (left.length > 0) this.#comment(`Set by the cluster itself: ${left.join(", ")}.`);
    const words = assignments(Object.fromEntries(settable));
    if (words === null) this.#push("crm_config", this.#children("crm_config"), "such values");
    else if (words.length > 0) this.#pcs(["property", "set", ...words, "--force"]);
  }

  addDefaults(what: "resource defaults" | "operation defaults"): void {
    const isResource = what === "resource defaults";
    const section = isResource ? "rsc_defaults" : "op_defaults";
    const values = isResource ? this.#cib.resourceDefaults : this.#cib.operationDefaults;
    const sets =
      (isResource ? this.#cib.resourceDefaultSets : this.#cib.operationDefaultSets) ?? [];
    if (sets.length === 0 && Object.keys(values).length === 0) return;
    this.#title(`Defaults, ${what}`);
    const family = isResource ? ["resource"] : ["resource", "op"];
    const words = assignments(values);
    if (sets.length > 0) this.#push(section, this.#children(section), `${what} with rules`);
    else if (words === null) this.#push(section, this.#children(section), "such values");
    else this.#pcs([...family, "defaults", "update", ...words]);
  }

  addNode(node: CibNode): void {
    const { name, attributes, attributeSets = [], utilization = {}, utilizationSets = [] } = node;
    const hasSets = attributeSets.length > 0 || utilizationSets.length > 0;
    const [words, capacities] = [assignments(attributes), assignments(utilization)];
    if (hasSets || node.score !== undefined || words === null || capacities === null) {
      const entry = this.#children("nodes").find(({ attributes: own }) => own["uname"] === name);
      this.#title(`Node ${name}`);
      if (entry !== undefined) this.#pushToNode(name, entry);
      return;
    }
    if (words.length > 0) this.#pcs(["node", "attribute", name, ...words, "--force"]);
    if (capacities.length > 0) this.#pcs(["node", "utilization", name, ...capacities]);
  }

  addResources(): void {
    this.#title("Resources");
    for (const { id } of this.#cib.templates ?? []) {
      this.#push("resources", this.#byId("resources", id), "templates");
    }
    for (const resource of this.#cib.resources) {
      const xml = this.#byId("resources", resource.id);
      this.#commandsOr(resourceCommands(resource), "resources", xml);
    }
  }

  addTag({ id, members }: Tag): void {
    const known = this.#resourceIds();
    const isKnown = members.every((member) => known.has(member));
    const commands = isKnown ? [["tag", "create", id, ...members]] : null;
    this.#commandsOr(commands, "tags", this.#byId("tags", id));
  }

  addFencingLevel({ target, index, devices }: FencingLevel): void {
    const prefix = { node: "", pattern: "regexp%", attribute: "attrib%" }[target.kind];
    const whom = `${prefix}${renderLevelTarget(target)}`;
    this.#pcs(["stonith", "level", "add", String(index), whom, ...devices, "--force"]);
  }

  addConstraints(): void {
    if (this.#cib.constraints.length === 0) return;
    this.#title("Constraints");
    const known = this.#resourceIds();
    for (const constraint of this.#cib.constraints) {
      const isKnown = resourcesNamedIn(constraint).every((id) => known.has(id));
      const commands = isKnown ? constraintCommands(constraint) : null;
      this.#commandsOr(commands, "constraints", this.#byId("constraints", constraint.id));
    }
  }

  addAlerts(): void {
    const { alerts = [] } = this.#cib;
    if (alerts.length > 0) this.#title("Alerts");
    for (const alert of alerts) {
      this.#commandsOr(alertCommands(alert), "alerts", this.#byId("alerts", alert.id));
    }
  }

  #commandsOr(commands: Commands | null, section: string, xml: readonly XmlTree[]): void {
    if (commands === null) this.#push(section, xml, "all of this");
    else for (const words of commands) this.#pcs(words);
  }

  #pcs(words: readonly string[]): void {
    this.lines.push(`pcs -f "$CIB" ${commandLine(words)}`);
  }

  #title(text: string): void {
    this.lines.push("");
    this.#comment(text);
  }

  // The part of a name after a line break would otherwise run as a command.
  #comment(text: string): void {
    this.lines.push(`# ${visibleLine(text)}`);
  }

  #push(section: string, elements: readonly XmlTree[], what: string): void {
    for (const element of elements) {
      this.#comment(`pcs cannot express ${what}.`);
      // A section that may be missing is pushed together with its contents.
      if (REQUIRED_SECTIONS.includes(section)) this.#heredoc(`push ${section}`, element);
      else this.#heredoc("push configuration", xml(section, {}, [element]));
    }
  }

  #pushToNode(name: string, entry: XmlTree): void {
    this.lines.push("# pcs cannot express all of this.");
    this.#heredoc(commandLine(["push_to_node", name]), entry);
  }

  #heredoc(command: string, element: XmlTree): void {
    const written = renderXml(element);
    if (written.kind === "refused") this.problems.push(...written.problems);
    else this.lines.push(`${command} <<'XML'`, written.text.trimEnd(), "XML");
  }

  #children(section: string): readonly XmlTree[] {
    return this.#sections[section]?.children ?? [];
  }

  #byId(section: string, id: string): readonly XmlTree[] {
    return this.#children(section).filter(({ attributes }) => attributes["id"] === id);
  }

  #resourceIds(): ReadonlySet<string> {
    return new Set(listResources(this.#cib).map(({ id }) => id));
  }
}

/** The commands that create an alert; null when pcs cannot express something in it. */
function alertCommands(alert: Alert): Commands | null {
  if (alert.select !== undefined) return null;
  const own = settingWords(alert);
  const recipients = alert.recipients.map((recipient) => {
    const words = settingWords(recipient);
    const { value } = recipient;
    return words === null
      ? null
      : ["alert", "recipient", "add", alert.id, `value=${value}`, ...words, "--force"];
  });
  const others = allOrNull(recipients);
  if (own === null || others === null) return null;
  return [["alert", "create", `path=${alert.path}`, ...own], ...others];
}

function settingWords(owner: Alert | AlertRecipient): readonly string[] | null {
  const { id, description = "", options, meta } = owner;
  const [given, more] = [assignments(options), assignments(meta)];
  if (given === null || more === null) return null;
  return [
    `id=${id}`,
    ...(description === "" ? [] : [`description=${description}`]),
    ...(given.length === 0 ? [] : ["options", ...given]),
    ...(more.length === 0 ? [] : ["meta", ...more]),
  ];
}

// The rest adapts a configuration to what all releases from pcs 0.11 and Pacemaker 2.1 accept.

/**
 * Splits location constraints so that each has one rule, the most that Pacemaker 3 accepts. The
 * meaning stays, because each rule has always counted by itself.
 */
export function withSingleRules(cib: Cib): Cib {
  const pool = idPool(cib);
  const split = (constraint: LocationRules): readonly Constraint[] => {
    const { nodes } = constraint;
    if (nodes.kind !== "rules" || nodes.rules.length < 2) return [constraint];
    return nodes.rules.map((rule, index) => {
      const id = index === 0 ? constraint.id : pool.take(constraint.id, "rule", String(index + 1));
      return { ...constraint, id, nodes: { ...nodes, rules: [rule] } };
    });
  };
  const constraints = cib.constraints.flatMap((each) =>
    each.kind === "locationRules" ? split(each) : [each],
  );
  return { ...cib, constraints };
}

/**
 * Characters that the tools of Pacemaker 2.1 corrupt: control characters and, after a non-ASCII
 * letter, those that XML writes as an entity. The tools of Pacemaker 3 keep all of them.
 */
// biome-ignore lint/suspicious/noControlCharactersInRegex: control characters are the point.
const LOST = /[\u0000-\u001f\u007f\ufffe\uffff]|\p{Surrogate}|[^\u0000-\u007f][\s\S]*[<&"]/u;

/** A problem for each text that would reach the other cluster changed, or not at all. */
function findLostValues(cib: Cib): readonly Problem[] {
  const { version: _version, lineage: _lineage, lastChange: _change, ...content } = cib;
  return listLost(content, "configuration");
}

/** `owner` is the id or name of the nearest enclosing object that has one. */
function listLost(value: unknown, owner: string): readonly Problem[] {
  if (typeof value !== "object" || value === null) return [];
  const entries = Object.entries(value);
  const own = entries.find(
    ([name, inner]) => /^(?:id|name)$/.test(name) && typeof inner === "string",
  );
  const path = own === undefined ? owner : String(own[1]);
  return entries.flatMap(([name, inner]) => {
    if (LOST.test(name)) return [lost(`name of a value of ${path}`, name)];
    if (typeof inner !== "string") return listLost(inner, path);
    return LOST.test(inner) ? [lost(`${path} ${name}`, inner)] : [];
  });
}

function lost(path: string, text: string): Problem {
  const found = JSON.stringify(text.slice(0, 80));
  const expected =
    "holds a character that Pacemaker 2.1 does not keep; for Pacemaker 3 export it as XML";
  return { code: "lost-in-script", path, found, expected };
}

/** Commands, each a list of words after `pcs -f FILE`. */
type Commands = readonly (readonly string[])[];

const STANDARDS: readonly string[] = ["ocf", "systemd", "lsb", "service", "stonith"];

/** Options that can follow an operation on pcs's command line. */
const OPERATION_OPTIONS: readonly string[] = [...OPERATION_ATTRIBUTES, CHECK_LEVEL];

/** The commands for a resource and its contents; null when pcs cannot express a part of it. */
function resourceCommands(resource: Resource): Commands | null {
  switch (resource.kind) {
    case "primitive":
      return primitiveCommands(resource);
    case "group":
      return groupCommands(resource);
    case "clone":
      return cloneCommands(resource);
  }
}

// pcs clones a group only where its agents are installed, so that is left to XML.
function cloneCommands(clone: Clone): Commands | null {
  const { id, child, meta, metaSets, parameters } = clone;
  const options = assignments(meta);
  if (child.kind === "group" || options === null) return null;
  if (hasAny(metaSets, parameters) || hasAttribute(clone) || hasDevice(clone)) return null;
  return primitiveCommands(child, ["clone", id, ...options]);
}

function groupCommands(group: Group): Commands | null {
  const { id, meta, metaSets, parameters, members } = group;
  const inner = allOrNull(members.map((member) => primitiveCommands(member)));
  const options = assignments(meta);
  if (inner === null || options === null || hasAny(metaSets, parameters)) return null;
  if (hasAttribute(group) || hasDevice(group)) return null;
  return [
    ...inner.flat(),
    ["resource", "group", "add", id, ...members.map((member) => member.id)],
    ...(options.length === 0 ? [] : [["resource", "meta", id, ...options]]),
  ];
}

/** Commands for a primitive; `more` are the words that make a clone of it. */
function primitiveCommands(primitive: Primitive, more: readonly string[] = []): Commands | null {
  const { id, agent, operations, parameterSets, metaSets } = primitive;
  const parameters = assignments(primitive.parameters);
  const meta = assignments(primitive.meta);
  const capacities = assignments(primitive.utilization ?? {});
  const words = allOrNull(operations.map(operationWords));
  if (hasAttribute(primitive) || !STANDARDS.includes(agent.standard)) return null;
  if (parameters === null || meta === null || capacities === null || words === null) return null;
  if (hasAny(parameterSets, metaSets, primitive.utilizationSets)) return null;
  if (hasRepeatedInterval(operations)) return null;
  const hasMonitor = operations.some(({ name }) => name === "monitor");
  // pcs adds its own monitor if none is given, so a spare one is given here and deleted afterwards.
  const spare = hasMonitor ? [] : [`${id}-spare-monitor`];
  const isDevice = agent.standard === "stonith";
  const name = isDevice ? agent.type : renderResourceAgentName(agent);
  return [
    [
      isDevice ? "stonith" : "resource",
      "create",
      id,
      name,
      ...parameters,
      ...words.flatMap((each) => ["op", ...each]),
      ...spare.flatMap((each) => ["op", "monitor", "interval=60s", `id=${each}`]),
      ...(meta.length === 0 ? [] : ["meta", ...meta]),
      ...more,
      "--force",
      ...(isDevice ? [] : ["--no-default-ops"]),
    ],
    ...spare.map((each) => ["resource", "op", "delete", each]),
    ...(capacities.length === 0 ? [] : [["resource", "utilization", id, ...capacities]]),
  ];
}

function operationWords(operation: OperationDefinition): readonly string[] | null {
  const { id, name, intervalMs, timeoutMs, options, optionSets, parameters } = operation;
  if (hasAny(optionSets, parameters)) return null;
  if (Object.keys(options).some((option) => !OPERATION_OPTIONS.includes(option))) return null;
  const words = assignments(options);
  if (words === null) return null;
  const timeout = timeoutMs === null ? [] : [`timeout=${writeInterval(timeoutMs)}`];
  return [name, `interval=${writeInterval(intervalMs)}`, ...timeout, ...words, `id=${id}`];
}

// pcs can show XML attributes such as `template`, but cannot set them.
function hasAttribute(resource: Resource): boolean {
  return Object.keys(attributesOf(resource.kind, resource)).length > 0;
}

// pcs refuses fence devices in groups and clones.
function hasDevice(resource: Resource): boolean {
  return primitivesOf(resource).some(({ agent }) => agent.standard === "stonith");
}

// pcs refuses two operations with the same name and interval, even if their roles differ.
function hasRepeatedInterval(operations: readonly OperationDefinition[]): boolean {
  const keys = operations.map(({ name, intervalMs }) => `${name} ${intervalMs}`);
  return new Set(keys).size < keys.length;
}

/** True when one of these lists or records has an entry. */
function hasAny(...collections: readonly (object | undefined)[]): boolean {
  return collections.some((each = {}) => Object.keys(each).length > 0);
}

/** The commands for a constraint; null when pcs cannot express something in it. */
function constraintCommands(constraint: Constraint): Commands | null {
  switch (constraint.kind) {
    case "location":
      return locationCommands(constraint);
    case "locationRules":
      return locationRulesCommands(constraint);
    case "colocation":
      return [colocationWords(constraint)];
    case "order":
      return [orderWords(constraint)];
    case "colocationSets":
      return colocationSetsCommands(constraint);
    case "orderSets":
      return orderSetsCommands(constraint);
  }
}

function locationCommands(constraint: LocationConstraint): Commands | null {
  const { id, resource, node, score, role } = constraint;
  // In pcs, only rules can have a role.
  if (role !== undefined) return null;
  const words = ["constraint", "location", "add", id, resource, node, renderScore(score)];
  return [[...words, ...optionWords(constraint), "--force"]];
}

function locationRulesCommands(constraint: LocationRules): Commands | null {
  const { id, target, nodes, role } = constraint;
  if (target.kind === "sets" || role !== undefined) return null;
  const whom = target.kind === "resource" ? target.resource : `regexp%${target.pattern}`;
  if (target.kind === "pattern" && target.isInverted) return null;
  const options = optionWords(constraint);
  if (nodes.kind === "node") {
    const words = ["constraint", "location", "add", id, whom, nodes.node];
    return [[...words, renderScore(nodes.score), ...options, "--force"]];
  }
  const [first, ...others] = nodes.rules;
  if (first === undefined || others.length > 0) return null;
  const expression = ruleWords(first.rule);
  const isRoleKnown = [null, "Promoted", "Unpromoted"].includes(first.role);
  if (expression === null || !isRoleKnown) return null;
  return [
    [
      ...["constraint", "location", whom, "rule", `id=${first.rule.id}`, `constraint-id=${id}`],
      ...options,
      ...(first.role === null ? [] : [`role=${first.role}`]),
      typeof first.score === "number"
        ? `score=${renderScore(first.score)}`
        : `score-attribute=${first.score.attribute}`,
      ...expression,
      "--force",
    ],
  ];
}

function colocationWords(constraint: ColocationConstraint): readonly string[] {
  const { id, resource, withResource, score, role, withRole } = constraint;
  return [
    ...["constraint", "colocation", "add"],
    ...(role === undefined ? [] : [role]),
    resource,
    "with",
    ...(withRole === undefined ? [] : [withRole]),
    withResource,
    renderScore(score),
    `id=${id}`,
    ...optionWords(constraint),
    "--force",
  ];
}

function orderWords(constraint: OrderConstraint): readonly string[] {
  const { id, first, firstAction, thenAction, strength, isSymmetrical } = constraint;
  return [
    ...["constraint", "order", firstAction, first, "then", thenAction, constraint.then],
    `id=${id}`,
    `kind=${strength}`,
    ...(isSymmetrical ? [] : ["symmetrical=false"]),
    ...optionWords(constraint),
    "--force",
  ];
}

function colocationSetsCommands(constraint: ColocationSets): Commands | null {
  const { id, score, sets } = constraint;
  if (optionWords(constraint).length > 0) return null;
  if (sets.some((set) => !set.needsAll || set.action !== null)) return null;
  const words = allOrNull(sets.map(setWords));
  if (words === null) return null;
  const options = [`id=${id}`, `score=${renderScore(score)}`];
  return [["constraint", "colocation", ...words.flat(), "setoptions", ...options, "--force"]];
}

function orderSetsCommands(constraint: OrderSets): Commands | null {
  const { id, strength, isSymmetrical, sets } = constraint;
  if (sets.some((set) => set.role !== null)) return null;
  const words = allOrNull(sets.map(setWords));
  if (words === null) return null;
  const options = [`id=${id}`, `kind=${strength}`, ...(isSymmetrical ? [] : ["symmetrical=false"])];
  return [["constraint", "order", ...words.flat(), "setoptions", ...options, "--force"]];
}

function setWords(set: ResourceSet): readonly string[] | null {
  if (set.score !== null || set.ordering !== null || set.strength !== null) return null;
  return [
    "set",
    ...set.resources,
    ...(set.isSequential && set.saysSequential === false ? [] : [`sequential=${set.isSequential}`]),
    ...(set.needsAll ? [] : ["require-all=false"]),
    ...(set.action === null ? [] : [`action=${set.action}`]),
    ...(set.role === null ? [] : [`role=${set.role}`]),
  ];
}

// Words of pcs commands: assignments, and rules in pcs's own syntax.

/** `name=value` words; null when pcs could not tell where a name ends. */
function assignments(values: NameValues): readonly string[] | null {
  const entries = Object.entries(values);
  // An empty value would remove the name, and pcs would read a leading hyphen as an option.
  const isPlain = entries.every(([name, value]) => /^[^-=\s][^=\s]*$/.test(name) && value !== "");
  return isPlain ? renderFields(values) : null;
}

/** The same list if pcs can express every part; null if it cannot express one of them. */
function allOrNull<Part>(parts: readonly (Part | null)[]): readonly Part[] | null {
  return parts.every((part) => part !== null) ? parts : null;
}

/** A rule in pcs's words; null when pcs cannot express something in it. */
function ruleWords(rule: Rule): readonly string[] | null {
  const parts = allOrNull(rule.conditions.map(conditionWords));
  if (parts === null || parts.length === 0) return null;
  return parts.flatMap((words, index) => (index === 0 ? words : [rule.combine, ...words]));
}

function conditionWords(condition: Condition): readonly string[] | null {
  switch (condition.kind) {
    case "rule": {
      const inner = ruleWords(condition);
      return inner === null ? null : ["(", ...inner, ")"];
    }
    case "attribute":
      return attributeWords(condition);
    case "date":
      return dateWords(condition);
    case "resource": {
      const { standard, provider, type } = condition;
      const parts = [standard, provider, type].map((part) => part ?? "");
      return ["resource", parts.join(":")];
    }
    case "operation": {
      const { name, intervalMs } = condition;
      const interval = intervalMs === null ? [] : [`interval=${writeInterval(intervalMs)}`];
      return ["op", name, ...interval];
    }
  }
}

type AttributeCondition = Extract<Condition, { readonly kind: "attribute" }>;

function attributeWords(condition: AttributeCondition): readonly string[] | null {
  const { attribute, operation, value, type, valueSource } = condition;
  if (valueSource !== "literal" || !isPlainWord(attribute)) return null;
  if (operation === "defined" || operation === "not_defined") return [operation, attribute];
  if (value === null || !isPlainWord(value) || !isOfType(value, type)) return null;
  return [attribute, operation, ...(type === null ? [] : [type]), value];
}

// pcs refuses a value that does not match its type, whereas Pacemaker compares it as a string.
function isOfType(value: string, type: AttributeCondition["type"]): boolean {
  switch (type) {
    case "integer":
      return /^[+-]?\d+$/.test(value);
    case "number":
      return /^[+-]?\d+(?:\.\d+)?$/.test(value);
    case "version":
      return /^\d+(?:\.\d+)*$/.test(value);
    default:
      return true;
  }
}

type DateCondition = Extract<Condition, { readonly kind: "date" }>;

function dateWords({ operation, start, end, duration, spec }: DateCondition) {
  if (![start, end].every((each) => each === null || isPcsDate(each))) return null;
  switch (operation) {
    case "gt":
      return start === null ? null : ["date", "gt", start];
    case "lt":
      return end === null ? null : ["date", "lt", end];
    case "date_spec":
      return spec === null ? null : ["date-spec", ...renderFields(spec)];
    case "in_range":
      if (start === null) return null;
      if (duration !== null) {
        return ["date", "in_range", start, "to", "duration", ...renderFields(duration)];
      }
      return end === null ? null : ["date", "in_range", start, "to", end];
  }
}

// Pacemaker accepts spaces between day, time and zone, and seconds since 1970; pcs does not.
function isPcsDate(text: string): boolean {
  return /^\d+[T-][\dTWZ:.+-]*$/.test(text);
}

// pcs splits a word at spaces, parentheses and quotes, and has keywords of its own.
function isPlainWord(word: string): boolean {
  const own = ["and", "or", "date", "date-spec", "defined", "not_defined", "resource", "op", "to"];
  return /^[^\s()'"]+$/.test(word) && !own.includes(word.toLowerCase());
}
