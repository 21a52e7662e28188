/** The parts of a page of `crm_mon`, by the names that `--include` and `--exclude` take. */
import type { Cib, ClusterStatus } from "../../../agent/core/model/index.ts";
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
