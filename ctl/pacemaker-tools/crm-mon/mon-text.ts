/** Pages of `crm_mon` for people: the page of `lbctl mon`, with the parts that were asked for. */

import { readBoolean, readText } from "../../../agent/core/configuration/index.ts";
import type { FencingRecord, ResourceStatus } from "../../../agent/core/model/index.ts";
import { thresholdsOf } from "../../render/configuration/render-config.ts";
import { joinSections, titled } from "../../render/listing.ts";
import { isActive, renderResourceList } from "../../render/render-resources.ts";
import { renderFencing } from "../../render/status/render-fencing.ts";
import { chosenParts } from "../../render/status/render-mon.ts";
import { amissSection } from "../../render/status/render-readiness.ts";
import {
  failedActions,
  nodeList,
  pendingActions,
  summaryParts,
} from "../../render/status/status-sections.ts";
import { listBans, type MonView, type Section } from "./mon-view.ts";

export function renderMonText(view: MonView): string {
  const { status, cib, sections, given } = view;
  const parts = chosenParts(status, {
    withInactive: given.has("inactive"),
    withOperations: sections.has("operations"),
    withFailcounts: sections.has("failcounts"),
    isByNode: given.has("group-by-node"),
    withAttributes: sections.has("attributes"),
    withTiming: given.has("timing-details"),
    thresholds: thresholdsOf(cib),
  });
  const shown = (section: Section, lines: readonly string[]): readonly string[] =>
    sections.has(section) ? (replacePart(view, section) ?? lines) : [];
  const chosen = ["nodes", "resources", "attributes", "operations", "failcounts"] as const;
  const troubles = [pendingActions(status), failedActions(status, false), amissSection(status)];
  return joinSections([
    summary(view),
    shown("failures", titled("WARNINGS:", status.warnings)),
    ...chosen.map((section) => shown(section, parts[section])),
    ...troubles.map((lines) => shown("failures", lines)),
    fencings(view),
    bans(view),
  ]);
}

function summary({ whole, cib, sections, given }: MonView): readonly string[] {
  const { stack, dc, updated, changed, counts, maintenance } = summaryParts(
    whole,
    given.has("show-detail"),
  );
  const { properties } = cib;
  const options = [
    `  * Fencing of failed nodes ${whole.isStonithEnabled ? "enabled" : "disabled"}`,
    `  * Cluster is ${readBoolean(properties, "symmetric-cluster", true) ? "" : "a"}symmetric`,
    `  * No quorum policy: ${readText(properties, "no-quorum-policy") ?? "stop"}`,
  ];
  const parts: readonly (readonly [Section, readonly string[]])[] = [
    ["stack", stack],
    ["dc", dc],
    ["times", [...updated, ...changed]],
    ["counts", counts],
    ["maint-mode", maintenance],
    ["options", options],
  ];
  return titled(
    "Cluster Summary:",
    parts.flatMap(([section, lines]) => (sections.has(section) ? lines : [])),
  );
}

/** The part in the form that `-R` or `-b` asks for; null: as it is. */
function replacePart({ status, given }: MonView, section: Section): readonly string[] | null {
  if (given.has("group-by-node")) return null;
  if (section === "nodes" && given.has("show-detail")) return nodeList(status, true);
  if (section !== "resources" || !(given.has("brief") || given.has("show-detail"))) return null;
  const withInactive = given.has("inactive");
  const shown = withInactive ? status.resources : status.resources.filter(isActive);
  const title = withInactive ? "Full List of Resources:" : "Active Resources:";
  if (given.has("show-detail")) {
    return [title, ...renderResourceList(status, shown.flatMap(splitByNode), "  ")];
  }
  const cloned = shown.filter(({ clone }) => clone !== "");
  const plain = shown.filter(({ clone }) => clone === "");
  const membersOf = (id: string) => plain.filter(({ group }) => group === id);
  const groups = [...new Set(plain.map(({ group }) => group))].filter((group) => group !== "");
  return [
    title,
    ...countByResourceAgent(membersOf(""), "  "),
    ...groups.flatMap((group) => [
      `  * Resource Group: ${group}:`,
      ...countByResourceAgent(membersOf(group), "    "),
    ]),
    ...renderResourceList(status, cloned, "  "),
  ];
}

/** Each copy of a clone as an instance with a line of its own. */
function splitByNode(resource: ResourceStatus): readonly ResourceStatus[] {
  if (resource.clone === "" || resource.isUnique || resource.places.length === 0) return [resource];
  return resource.places.map((place) => ({
    ...resource,
    isUnique: true,
    role: place.role,
    nodes: [place.node],
    places: [place],
  }));
}

/** Counts each agent's resources by node, as in `1/4 (ocf:heartbeat:IPaddr2): Active ip1`. */
function countByResourceAgent(
  resources: readonly ResourceStatus[],
  indent: string,
): readonly string[] {
  const agents = [...new Set(resources.map(({ agent }) => agent))].sort();
  return agents.flatMap((agent) => {
    const own = resources.filter((each) => each.agent === agent);
    const nodes = [...new Set(own.flatMap((each) => each.nodes))].sort();
    if (nodes.length === 0) return [`${indent}* 0/${own.length}\t(${agent}):\tActive`];
    return nodes.map((node) => {
      const count = own.filter((each) => each.nodes.includes(node)).length;
      return `${indent}* ${count}/${own.length}\t(${agent}):\tActive ${node}`;
    });
  });
}

/** Fencings that the sections ask for, the newest first. */
export function shownFencings({ status, sections }: MonView): readonly FencingRecord[] {
  const nodes = new Set(status.nodes.map(({ name }) => name));
  return (status.fencings ?? []).filter(
    ({ isOk, target }) =>
      nodes.has(target) && sections.has(isOk ? "fencing-succeeded" : "fencing-failed"),
  );
}

function fencings(view: MonView): readonly string[] {
  const lines = shownFencings(view).map((each) => `  * ${renderFencing(each)}`);
  const isAll = view.sections.has("fencing-succeeded");
  return lines.length === 0
    ? []
    : [isAll ? "Fencing History:" : "Failed Fencing Actions:", ...lines];
}

function bans({ cib, sections, banPrefix }: MonView): readonly string[] {
  if (!sections.has("bans")) return [];
  const lines = listBans(cib, banPrefix).map(
    ({ id, resource, node, isForPromoted }) =>
      `  * ${id}\tprevents ${resource} from ` +
      `${isForPromoted ? "being promoted" : "running"} on ${node}`,
  );
  return lines.length === 0 ? [] : ["Negative Location Constraints:", ...lines];
}
