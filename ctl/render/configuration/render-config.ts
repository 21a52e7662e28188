/** The configuration as `pcs config` and its parts print it. */

import { readScore, renderLevelTarget } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type ClusterStatus,
  type DefaultsOwner,
  type FencingLevel,
  INFINITY_SCORE,
  type NameValues,
  primitivesOf,
  type Resource,
  type Tag,
} from "../../../agent/core/model/index.ts";
import { groupBy } from "../../../base/index.ts";
import { indent, renderPairsOf, renderSets, renderValues, sortedPairs } from "./config-lines.ts";
import { renderAlerts } from "./render-alerts.ts";
import { renderConstraints } from "./render-constraints.ts";
import { renderResourcesConfig, renderTemplates } from "./render-resource-config.ts";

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
