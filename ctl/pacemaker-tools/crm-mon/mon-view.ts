/** The parts of a page of `crm_mon`, by the names that `--include` and `--exclude` take. */

import {
  type Cib,
  type ClusterStatus,
  type FencingRecord,
  type ResourceStatus,
  readProperty,
} from "../../../agent/core/model/index.ts";
import { thresholdsOf } from "../../render/configuration/render-config.ts";
import { joinSections, titled } from "../../render/listing-parts.ts";
import { isActive, renderResourceList } from "../../render/render-resources.ts";
import { chosenParts } from "../../render/status/render-mon.ts";
import { amissSection } from "../../render/status/render-readiness.ts";
import {
  failedActions,
  nodeList,
  pendingActions,
  renderFencing,
  summaryParts,
} from "../../render/status/status-sections.ts";
import { badUsage, type Given } from "../tool.ts";

const SUMMARY = ["stack", "dc", "times", "counts", "options", "maint-mode"] as const;
const FENCINGS = ["fencing-failed", "fencing-pending", "fencing-succeeded"] as const;

/** All parts, in the order of the page. */
const SECTIONS = [
  ...SUMMARY,
  "nodes",
  "resources",
  "attributes",
  "operations",
  "failcounts",
  "failures",
  ...FENCINGS,
  "tickets",
  "bans",
] as const;

export type Section = (typeof SECTIONS)[number];

/** Parts that a text page shows by default; XML shows all. */
const TEXT_SECTIONS: readonly Section[] = [
  ...(["stack", "dc", "times", "counts", "maint-mode"] as const),
  ...(["nodes", "resources", "failures", "fencing-failed", "fencing-pending"] as const),
];

/** Names that stand for several parts. */
const GROUPS = new Map<string, readonly Section[]>([
  ["summary", SUMMARY],
  ["fencing", FENCINGS],
]);

/** Options that are short for `--include` or `--exclude` with these parts. */
const AS_SECTIONS: Readonly<Record<string, readonly ["include" | "exclude", string]>> = {
  "show-node-attributes": ["include", "attributes"],
  operations: ["include", "operations"],
  "timing-details": ["include", "operations"],
  failcounts: ["include", "failcounts"],
  "fence-history": ["include", "fencing"],
  "neg-locations": ["include", "bans"],
  "hide-headers": ["exclude", "summary"],
};

export interface MonView {
  /** The whole cluster, which the summary describes. */
  readonly whole: ClusterStatus;
  /** The status with only the nodes and resources that were asked for. */
  readonly status: ClusterStatus;
  readonly cib: Cib;
  readonly sections: ReadonlySet<Section>;
  /** Only bans whose ids begin with this prefix are shown. */
  readonly banPrefix: string;
  readonly given: Given;
}

/** The view that the options ask for. Throws `CtlError` for an unknown part. */
export function chooseView(whole: ClusterStatus, cib: Cib, given: Given): MonView {
  const isXml = formatOf(given) === "xml";
  const fallback: ReadonlySet<Section> = new Set(isXml ? SECTIONS : TEXT_SECTIONS);
  let sections = fallback;
  for (const [option, value] of given.options) {
    const [verb, words] = AS_SECTIONS[option] ?? [option, value];
    if (verb !== "include" && verb !== "exclude") continue;
    for (const word of words.split(",")) sections = changeSections(sections, verb, word, fallback);
  }
  const ban = /(?:^|,)bans:([^,]*)/.exec(given.text("include") ?? "")?.[1];
  return {
    whole,
    status: filterStatus(whole, given),
    cib,
    sections,
    banPrefix: ban ?? given.text("neg-locations") ?? "",
    given,
  };
}

/** The format that was asked for, by any of its options. */
export function formatOf(given: Given): string {
  if (given.has("as-xml")) return "xml";
  if (given.has("as-html") || given.has("web-cgi")) return "html";
  return given.text("output-as") ?? "console";
}

function changeSections(
  sections: ReadonlySet<Section>,
  verb: "include" | "exclude",
  word: string,
  fallback: ReadonlySet<Section>,
): ReadonlySet<Section> {
  if (word === "default") return fallback;
  if (word === "all" || word === "none") {
    return new Set((word === "all") === (verb === "include") ? SECTIONS : []);
  }
  const name = word.replace(/^bans:.*/, "bans");
  const named = GROUPS.get(name) ?? SECTIONS.filter((each) => each === name);
  if (named.length === 0) {
    const known = ["all", "default", "none", ...GROUPS.keys(), ...SECTIONS].sort();
    throw badUsage(`--${verb} options: ${known.join(", ").replace("bans", "bans[:PREFIX]")}`);
  }
  if (verb === "include") return new Set([...sections, ...named]);
  return new Set([...sections].filter((each) => !named.includes(each)));
}

/** Only what `--node` and `--resource` name; an id may be that of a group or a clone. */
function filterStatus(status: ClusterStatus, given: Given): ClusterStatus {
  const [node, resource] = [given.text("node"), given.text("resource")];
  const isNode = (name: string): boolean => node === undefined || name === node;
  const resources = status.resources.filter(
    ({ id, group, clone }) => resource === undefined || [id, group, clone].includes(resource),
  );
  const ids = new Set(resources.map(({ id }) => id));
  const isShown = (each: { readonly node: string; readonly resource: string }): boolean =>
    isNode(each.node) && (resource === undefined || ids.has(each.resource));
  return {
    ...status,
    nodes: status.nodes.filter(({ name }) => isNode(name)),
    resources,
    operations: status.operations.filter(isShown),
    failures: status.failures.filter(isShown),
    failcounts: status.failcounts.filter(isShown),
  };
}

export interface Ban {
  readonly id: string;
  readonly resource: string;
  readonly node: string;
  readonly score: number;
  readonly isForPromoted: boolean;
}

/** The bans from named nodes whose ids begin with `prefix`. */
export function listBans(cib: Cib, prefix: string): readonly Ban[] {
  return cib.constraints.flatMap((constraint) => {
    if (constraint.kind !== "location" || constraint.score >= 0) return [];
    const { id, resource, node, score, role } = constraint;
    if (!id.startsWith(prefix)) return [];
    return [{ id, resource, node, score, isForPromoted: role === "Promoted" }];
  });
}

// Pages of `crm_mon` for people: the page of `lbctl mon`, with the parts that were asked for.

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
    `  * Cluster is ${readProperty(properties, "symmetric-cluster") ? "" : "a"}symmetric`,
    `  * No quorum policy: ${readProperty(properties, "no-quorum-policy")}`,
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
