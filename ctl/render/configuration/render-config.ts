/** The configuration as `pcs config` and its parts print it. */
import {
  readScore,
  renderDuration,
  renderLevelTarget,
} from "../../../agent/core/configuration/index.ts";
import {
  type Alert,
  type AlertRecipient,
  type Cib,
  type ClusterStatus,
  type DefaultsOwner,
  type FencingLevel,
  INFINITY_SCORE,
  listPrimitives,
  type NameValues,
  type OperationDefinition,
  type Primitive,
  primitivesOf,
  type Resource,
  type ResourceTemplate,
  type Tag,
} from "../../../agent/core/model/index.ts";
import { groupBy, visibleLine } from "../../../base/index.ts";
import type { ImportLine } from "../../cib-xml/index.ts";
import {
  indent,
  listPairs,
  renderPairsOf,
  renderSets,
  renderValues,
  sortedPairs,
} from "./config-lines.ts";
import { renderConstraints } from "./render-constraints.ts";

/** Facts outside of the configuration that pcs prints with the properties. */
export type ClusterFacts = Pick<ClusterStatus, "clusterName" | "release" | "watchdogs">;

/** Properties with the facts that pcs prints among them, in code-unit order. */
export function renderProperties(properties: NameValues, facts: ClusterFacts): readonly string[] {
  const all = {
    ...properties,
    "cluster-infrastructure": "lb-cluster",
    "cluster-name": facts.clusterName,
    "dc-version": facts.release,
    "have-watchdog": String((facts.watchdogs ?? null) !== null),
  };
  return ["Cluster Properties:", ...sortedPairs(all).map(([name, value]) => ` ${name}: ${value}`)];
}

/** Resource defaults, or operation defaults: the plain ones and those in sets. */
export function renderDefaults(
  cib: Cib,
  owner: DefaultsOwner,
  withIds: boolean,
): readonly string[] {
  const { values, sets } = defaultsOf(cib, owner);
  const title = `${owner === "resource" ? "rsc" : "op"}_defaults-meta_attributes`;
  const lines = [
    ...renderValues(`Meta Attrs: ${title}`, values),
    ...renderSets("Meta Attrs", sets, withIds),
  ];
  return lines.length === 0 ? ["No defaults set"] : lines;
}

export function defaultsOf(cib: Cib, owner: DefaultsOwner) {
  if (owner === "resource") return { values: cib.resourceDefaults, sets: cib.resourceDefaultSets };
  return { values: cib.operationDefaults, sets: cib.operationDefaultSets };
}

/** Node attributes as `pcs node attribute` prints them. */
export function renderNodeAttributes(cib: Cib): readonly string[] {
  return [
    "Node Attributes:",
    ...cib.nodes.flatMap(({ name, attributes, attributeSets }) => [
      ...renderPairsOf(name, attributes),
      ...indent(renderSets(`${name} Attributes`, attributeSets, true)),
    ]),
  ];
}

/** Capacities of nodes as `pcs node utilization` prints them. */
export function renderNodeUtilization(nodes: Cib["nodes"]): readonly string[] {
  return [
    "Node Utilization:",
    ...nodes.flatMap(({ name, utilization, utilizationSets }) => [
      ...renderPairsOf(name, utilization),
      ...indent(renderSets(`${name} Utilization`, utilizationSets, true)),
    ]),
  ];
}

export function renderTags(tags: readonly Tag[]): readonly string[] {
  if (tags.length === 0) return [" No tags defined"];
  return tags.flatMap(({ id, members }) => [id, ...members.map((member) => `  ${member}`)]);
}

export function renderFencingLevels(levels: readonly FencingLevel[]): readonly string[] {
  const byTarget = groupBy(levels, ({ target }) => {
    const noun = target.kind === "pattern" ? "Target (regexp)" : "Target";
    return `${noun}: ${renderLevelTarget(target)}`;
  });
  return [...byTarget].flatMap(([title, own]) => [
    title,
    ...own
      .toSorted((a, b) => a.index - b.index)
      .map(({ index, devices }) => `  Level ${index} - ${devices.join(",")}`),
  ]);
}

/** The whole configuration, as `pcs config`. */
export function renderConfig(cib: Cib, facts: ClusterFacts): string {
  const devices = cib.resources.filter(isFenceDevice);
  const others = cib.resources.filter((resource) => !isFenceDevice(resource));
  return [
    `Cluster Name: ${facts.clusterName}`,
    "Cluster Nodes:",
    ` ${cib.nodes.map(({ name }) => name).join(" ")}`,
    "",
    "Resources:",
    ...indent(renderTemplates(cib.templates ?? [])),
    ...indent(renderResourcesConfig(others)),
    "",
    ...renderFencing(devices, cib.fencingLevels ?? []),
    ...renderConstraints(cib.constraints, true),
    ...(cib.alerts === undefined ? [] : ["", ...renderAlerts(cib.alerts)]),
    "",
    "Resources Defaults:",
    ...indent(renderDefaults(cib, "resource", true)),
    "Operations Defaults:",
    ...indent(renderDefaults(cib, "operation", true)),
    "",
    ...renderProperties(cib.properties, facts),
    ...renderSets("Cluster Properties", cib.propertySets, true),
    ...renderNodeParts(cib),
    ...(cib.tags === undefined
      ? []
      : ["", "Tags:", ...renderTags(cib.tags).map((line) => ` ${line}`)]),
  ].join("\n");
}

/** The effective migration threshold of each primitive; `INFINITY_SCORE` when none is set. */
export function thresholdsOf(cib: Cib): ReadonlyMap<string, number> {
  const read = (...metas: readonly NameValues[]): number =>
    [...metas, cib.resourceDefaults].reduceRight(
      (inherited, meta) => readScore(meta, "migration-threshold", inherited),
      INFINITY_SCORE,
    );
  return new Map(
    cib.resources.flatMap((resource) => {
      const outer = outerMetas(resource);
      return primitivesOf(resource).map(({ id, meta }) => [id, read(meta, ...outer)] as const);
    }),
  );
}

/** Meta attributes of the groups and clones around a resource's primitives, from the inside out. */
function outerMetas(resource: Resource): readonly NameValues[] {
  if (resource.kind === "primitive") return [];
  return [...(resource.kind === "clone" ? outerMetas(resource.child) : []), resource.meta];
}

export function isFenceDevice(resource: Resource): boolean {
  return resource.kind === "primitive" && resource.agent.standard === "stonith";
}

function renderFencing(
  devices: readonly Resource[],
  levels: readonly FencingLevel[],
): readonly string[] {
  if (devices.length + levels.length === 0) return [];
  return [
    "Stonith Devices:",
    ...indent(renderResourcesConfig(devices)),
    "Fencing Levels:",
    ...indent(renderFencingLevels(levels)),
    "",
  ];
}

function renderNodeParts(cib: Cib): readonly string[] {
  const hasAttributes = cib.nodes.some(
    ({ attributes, attributeSets }) =>
      Object.keys(attributes).length > 0 || attributeSets !== undefined,
  );
  const hasCapacities = cib.nodes.some(
    ({ utilization, utilizationSets }) => (utilization ?? utilizationSets) !== undefined,
  );
  return [
    ...(hasAttributes ? ["", ...renderNodeAttributes(cib)] : []),
    ...(hasCapacities ? ["", ...renderNodeUtilization(cib.nodes)] : []),
  ];
}

/** Alerts with their recipients, as `pcs alert config`. */
export function renderAlerts(alerts: readonly Alert[]): readonly string[] {
  if (alerts.length === 0) return ["Alerts:", " No alerts defined"];
  return ["Alerts:", ...alerts.flatMap(renderAlert)];
}

function renderAlert(alert: Alert): readonly string[] {
  const { id, path, select, attributes = [], recipients } = alert;
  const names = attributes.length === 0 ? "" : ` (${attributes.join(", ")})`;
  return [
    ` Alert: ${id} (path=${path})`,
    ...renderSettings(alert, "  "),
    ...(select === undefined ? [] : [`  Only for: ${select.join(", ")}${names}`]),
    ...(recipients.length === 0 ? [] : ["  Recipients:"]),
    ...recipients.flatMap((recipient) => [
      `   Recipient: ${recipient.id} (value=${recipient.value})`,
      ...renderSettings(recipient, "    "),
    ]),
  ];
}

function renderSettings(
  { description, options, meta }: Alert | AlertRecipient,
  margin: string,
): readonly string[] {
  return [
    ...(description === undefined ? [] : [`${margin}Description: ${description}`]),
    ...renderPairs(`${margin}Options:`, options),
    ...renderPairs(`${margin}Meta options:`, meta),
  ];
}

function renderPairs(title: string, values: NameValues): readonly string[] {
  const pairs = sortedPairs(values).map(([name, value]) => {
    return value.includes(" ") ? `${name}="${value}"` : `${name}=${value}`;
  });
  return pairs.length === 0 ? [] : [`${title} ${pairs.join(" ")}`];
}

// Resources and templates as `pcs resource config` prints them.

export function renderResourcesConfig(resources: readonly Resource[]): readonly string[] {
  return resources.flatMap(renderResource);
}

function renderTemplates(templates: readonly ResourceTemplate[]): readonly string[] {
  return templates.flatMap((template) => renderRunnable("Template", template));
}

/** The node capacity that each resource needs. */
export function renderResourceUtilization(cib: Cib): readonly string[] {
  const lines = listPrimitives(cib).flatMap(({ id, utilization }) =>
    renderPairsOf(id, utilization),
  );
  return ["Resource Utilization:", ...lines];
}

function renderResource(resource: Resource): readonly string[] {
  if (resource.kind === "primitive") return renderRunnable("Resource", resource);
  const { id, kind, meta, metaSets, parameters } = resource;
  const inner = resource.kind === "group" ? resource.members : [resource.child];
  return [
    `${kind === "group" ? "Group" : "Clone"}: ${id}`,
    ...renderDescription(resource),
    ...indent(renderValues(`Attributes: ${id}-instance_attributes`, parameters ?? {})),
    ...indent(renderValues(`Meta Attributes: ${id}-meta_attributes`, meta)),
    ...indent(renderSets("Meta Attributes", metaSets, true)),
    ...inner.flatMap((each) => indent(renderResource(each))),
  ];
}

function renderRunnable(noun: string, runnable: Primitive | ResourceTemplate): readonly string[] {
  const { id, agent, parameters, parameterSets, meta, metaSets, operations } = runnable;
  const { utilization, utilizationSets } = runnable;
  const provider = agent.provider === null ? "" : ` provider=${agent.provider}`;
  const { template } = { template: undefined, ...runnable };
  const from = template === undefined ? "" : ` template=${template}`;
  return [
    `${noun}: ${id} (class=${agent.standard}${provider} type=${agent.type}${from})`,
    ...renderDescription(runnable),
    ...indent(renderValues(`Attributes: ${id}-instance_attributes`, parameters)),
    ...indent(renderSets("Attributes", parameterSets, true)),
    ...indent(renderValues(`Meta Attributes: ${id}-meta_attributes`, meta)),
    ...indent(renderSets("Meta Attributes", metaSets, true)),
    ...indent(renderValues(`Utilization: ${id}-utilization`, utilization ?? {})),
    ...indent(renderSets("Utilization", utilizationSets, true)),
    ...(operations.length === 0 ? [] : ["  Operations:"]),
    ...operations.flatMap(renderOperationConfig),
  ];
}

function renderDescription({ description }: Resource | ResourceTemplate): readonly string[] {
  return description === undefined ? [] : [`  Description: ${description}`];
}

function renderOperationConfig(operation: OperationDefinition): readonly string[] {
  const { id, name, intervalMs, timeoutMs, options, optionSets, parameters } = operation;
  const inner = [
    `interval=${renderDuration(intervalMs)}`,
    ...(timeoutMs === null ? [] : [`timeout=${renderDuration(timeoutMs)}`]),
    ...listPairs(options),
    ...renderSets("Meta Attributes", optionSets, true),
    ...renderValues(`Attributes: ${id}-instance_attributes`, parameters ?? {}),
  ];
  return [`    ${name}: ${id}`, ...inner.map((line) => `      ${line}`)];
}

/** Words for the kinds of lines; the widest word sets the width of the column. */
const WORDS: Readonly<Record<ImportLine["kind"], string>> = {
  carried: "carried",
  changed: "changed",
  dropped: "dropped",
  outOfScope: "out of scope",
};

const WORD_WIDTH = WORDS.outOfScope.length;

/** One line for each item: its kind, its name, and a remark if it has one. */
export function renderImportLines(lines: readonly ImportLine[]): readonly string[] {
  return lines.map((line) => `${WORDS[line.kind].padEnd(WORD_WIDTH)}  ${renderImportLine(line)}`);
}

export function renderImportLine({ subject, text }: ImportLine): string {
  return visibleLine(text === "" ? subject : `${subject}: ${text}`);
}

export function renderImportCounts(lines: readonly ImportLine[]): string {
  return Object.entries(WORDS)
    .map(([kind, word]) => `${lines.filter((line) => line.kind === kind).length} ${word}`)
    .join(", ");
}
