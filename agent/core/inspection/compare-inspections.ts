/** Where two hosts differ, and the command that makes them the same. */
import {
  compareText,
  coversPath,
  isWithin,
  type ListedReason,
  type Remark,
  sortedText,
  type UncomparedReason,
} from "../../../base/index.ts";
import {
  type ClusterStatus,
  type ComparedFact,
  type Difference,
  type Finding,
  fitsDriftEntry,
  hasPath,
  type Inspection,
  type NodeName,
  RETIRED_SYSCTL,
  type ResourceId,
  splitDriftEntries,
} from "../model/index.ts";
import { routesNameOf } from "./compare-routing.ts";

/** The value of a fact that a node could not find out (`NOT_KNOWN` of the agents' contract). */
const NOT_KNOWN = "?";
/** Ends the name under which the hosts compare an HAProxy file that has a `localpeer`. */
const WITHOUT_PEER = / without the local peer$/;

/** Differences between the nodes; those that a person has declared are listed apart. */
export interface Comparison {
  readonly differences: readonly Difference[];
  readonly ignored: readonly IgnoredDifference[];
  /** The number of further differences, past the limit of a site's report. */
  readonly moreCount: number;
  readonly listed: readonly Remark<ListedReason>[];
  readonly uncompared: readonly Remark<UncomparedReason>[];
}

/** A difference that is left alone, and the first entry of `drift-ignore` that says so. */
export interface IgnoredDifference extends Pick<Difference, "kind" | "name"> {
  readonly entry: string;
}

/**
 * Lists the differences between the two nodes, by kind and name; what several resources need is
 * listed once. Resources that only one of the nodes has inspected are left out, because they cannot
 * be compared. `declared` is the property `drift-ignore`.
 */
export function compareInspections(
  here: Inspection,
  there: Inspection,
  declared: string,
): Comparison {
  const known = new Set(there.resources.map(({ resource }) => resource));
  const both = here.resources.map(({ resource }) => resource).filter((id) => known.has(id));
  const sides = new Map<string, Difference>();
  for (const side of ["here", "there"] as const) {
    const { resources } = side === "here" ? here : there;
    const others = listReaders(side === "here" ? there : here);
    for (const { resource, facts } of resources) {
      if (!both.includes(resource)) continue;
      for (const fact of facts) addFact(sides, withReaders(fact, others), { side, resource });
    }
  }
  const entries = splitDriftEntries(declared);
  const describe = openDescriptions([here, there]);
  const isCutOff = (one: Difference): boolean =>
    (one.here === "" && isCut(here, one)) || (one.there === "" && isCut(there, one));
  const unknown = [...sides.values()].filter(
    (one) => [one.here, one.there].includes(NOT_KNOWN) && !one.name.endsWith(RETIRED_SYSCTL),
  );
  const [own, other] = [listPlaceholders(here, true), listPlaceholders(there, true)];
  const isStock = ({ name }: Difference): boolean => own.includes(name) && other.includes(name);
  const differing = [...sides.values()].filter((one) => isDifferent(one) && !isCutOff(one));
  const sorted = differing
    .filter((one) => !isStock(one))
    .map((one) => ({ ...one, here: describe(one.here), there: describe(one.there) }))
    .sort((a, b) => compareText(`${a.kind} ${a.name}`, `${b.kind} ${b.name}`))
    .map((one) => ({ one, entry: entries.find((entry) => fitsDriftEntry(entry, one)) }));
  return {
    differences: sorted.flatMap(({ one, entry }) => (entry === undefined ? [one] : [])),
    ignored: sorted.flatMap(({ one: { kind, name }, entry }) =>
      entry === undefined ? [] : [{ kind, name, entry }],
    ),
    moreCount: 0,
    listed: differing
      .filter(isStock)
      .map(({ name }) => ({ name, reason: "placeholder", count: 1 })),
    uncompared: [
      ...unknown.map(
        ({ kind, name }) => ({ name: `${kind} ${name}`, reason: "unknown", count: 1 }) as const,
      ),
      ...countCutOff(here, there),
    ],
  };
}

/** The stock certificates and keys of a node that are still placeholders, or that no longer are. */
export function listPlaceholders({ resources }: Inspection, isWanted: boolean): readonly string[] {
  const facts = resources.flatMap((one) => one.facts);
  return facts.flatMap(({ name, isPlaceholder }) => (isPlaceholder === isWanted ? name : []));
}

/** The file that a fact is about; for a setting, its name. */
export function pathOfFact({ name }: Pick<ComparedFact, "name">): string {
  return name.replace(WITHOUT_PEER, "");
}

function isCut({ resources }: Inspection, difference: Pick<Difference, "resources">): boolean {
  return resources.some(
    ({ resource, cutCount }) => cutCount !== undefined && difference.resources.includes(resource),
  );
}

/** The facts past a limit, unless both nodes compare those files by their inventory. */
function countCutOff(here: Inspection, there: Inspection): Comparison["uncompared"] {
  return here.resources.flatMap(({ resource, facts, cutCount = 0, hasSite }) => {
    const other = there.resources.find((one) => one.resource === resource);
    if (other === undefined || (hasSite && other.hasSite)) return [];
    const lacking = isCut(there, { resources: [resource] }) ? facts.length - other.facts.length : 0;
    const count = cutCount + Math.max(0, lacking);
    return count === 0 ? [] : [{ name: `files of ${resource}`, reason: "too-many", count }];
  });
}

/** Entries of `drift-ignore` that match no inspected fact, and nothing in the `places` of sites. */
export function listUnusedEntries(
  inspections: readonly Inspection[],
  declared: string,
  places: readonly string[] = [],
): readonly string[] {
  const mayMatch = (entry: string): boolean => {
    const path = entry.replace(/^(?:file|link|folder|data):/, "");
    return places.some(
      (place) => path[0] === "*" || isWithin(path, place) || coversPath(path, place),
    );
  };
  const facts = inspections
    .flatMap(({ resources }) => resources)
    .flatMap(
      ({
        resource,
        facts,
        runtime = [],
        pages = [],
        applications = [],
        unresolved = [],
        presented = {},
      }) => [
        ...facts,
        { kind: "sysctl", name: routesNameOf(resource) } as const,
        ...Object.keys(presented).map((name) => ({ kind: "certificate", name }) as const),
        ...pages.map(({ url }) => ({ kind: "page", name: url }) as const),
        ...[...applications.map(({ name }) => name), ...unresolved].map(
          (name) => ({ kind: "application", name }) as const,
        ),
        ...runtime.map(({ name }) => ({ kind: "runtime", name }) as const),
      ],
    );
  return splitDriftEntries(declared).filter(
    (entry) => !mayMatch(entry) && !facts.some((fact) => fitsDriftEntry(entry, fact)),
  );
}

/** Adds the names and dates of a certificate to its digest. */
function openDescriptions(inspections: readonly Inspection[]): (value: string) => string {
  const facts = inspections.flatMap(({ resources }) => resources.flatMap((one) => one.facts));
  const known = new Map(facts.flatMap(({ value, about }) => (about ? [[value, about]] : [])));
  return (value) => (known.has(value) ? `${value} (${known.get(value)})` : value);
}

function listReaders({ resources }: Inspection): ReadonlyMap<string, string> {
  const facts = resources.flatMap((one) => one.facts);
  return new Map(facts.flatMap(({ name, readers }) => (readers ? [[name, readers.who]] : [])));
}

/** Adds the readers of a key to its value, if the other node reports different ones. */
function withReaders(fact: ComparedFact, others: ReadonlyMap<string, string>): ComparedFact {
  if (fact.readers === undefined) return fact;
  const { who, why } = fact.readers;
  if (who === (others.get(fact.name) ?? who)) return fact;
  return { ...fact, value: `${fact.value}, readable by ${who}${why && ` (${why})`}` };
}

/** True when the two values differ; one that a node could not find out counts as the same. */
function isDifferent({ here, there }: Difference): boolean {
  return here !== there && here !== NOT_KNOWN && there !== NOT_KNOWN;
}

function addFact(
  sides: Map<string, Difference>,
  { kind, name, value }: ComparedFact,
  { side, resource }: { readonly side: "here" | "there"; readonly resource: ResourceId },
): void {
  const key = `${kind} ${name}`;
  const found = sides.get(key) ?? { kind, name, resources: [], here: "", there: "" };
  const resources = sortedText(new Set([...found.resources, resource]));
  sides.set(key, { ...found, resources, [side]: value });
}

/** Names that need no quoting in a shell. */
const PLAIN = /^[\w@%+=:,./-]+$/;

const REPLACED = "/var/backups/lb-cluster";
/** The value of a certificate or key whose file is not there. */
const ABSENT = "not found";

/** The command that copies files of one node to the same places on the other one. */
export function copyCommand(from: NodeName, to: NodeName, paths: readonly string[]): string {
  return paths.map((path) => `on ${from}: scp -p ${path} ${to}:${path}`).join("; then ");
}

/** The state of both nodes, and a problem of a resource on one of them. */
type Facts = Pick<ClusterStatus, "drift" | "readiness">;
type Problem = Pick<Finding, "node" | "resource" | "paths">;

/** A command that brings files to a node, with its parts. */
export type CopyFix = Pick<Finding, "fix" | "fixKind" | "fixPaths">;

/**
 * Finds a command that fixes a problem with files on one node by copying them from the other node,
 * if the resource has no problem there; null: none. The replaced files may be the newer ones, such
 * as the first half of a renewal, so the command keeps them.
 */
export function findGoodCopy({ drift, readiness }: Facts, found: Problem): CopyFix | null {
  const { node, resource } = found;
  const other = readiness.find((one) => one.node !== node);
  if (other?.findings.every((one) => one.resource !== resource) !== true) return null;
  const copies = listCopies(drift, other.node, found);
  if (copies.length === 0) return null;
  const lost = new Set(copies.filter((one) => isOn(one, node)).map(({ name }) => name));
  const keep = `on ${node}: install -Dm600 --backup=t -t ${REPLACED} ${[...lost].join(" ")}; then `;
  const paths = [...new Set(copies.map(({ name }) => name))];
  const fix = `${lost.size === 0 ? "" : keep}${copyCommand(other.node, node, paths)}`;
  return { fix, fixKind: "copy", fixPaths: paths };
}

/**
 * Finds the command that brings the files which a server has not read yet to the other node too;
 * null: they do not differ. A deployment takes the certificates below /etc, and new ones.
 */
export function findNewCopy({ drift, readiness }: Facts, found: Problem): CopyFix | null {
  const { node, resource } = found;
  const other = readiness.find((one) => one.node !== node);
  const copies = listCopies(drift, node, found);
  const isUnread = (one: Finding) => one.resource === resource && one.code === "files-unread";
  if (other === undefined || copies.length === 0 || other.findings.some(isUnread)) return null;
  const loose = copies.filter(
    (one) => isOfPair(one.kind) && !one.name.startsWith("/etc/") && isOn(one, other.node),
  );
  const copy = copyCommand(node, other.node, [...new Set(loose.map(({ name }) => name))]);
  const fix = `${copy && `${copy}; then `}on ${node}: lbctl resource deploy ${resource}`;
  return { fix, fixKind: "deploy" };
}

/** True if a problem names a file that differs, unless only the other node has changed it. */
export function isEditedOn({ drift }: Facts, found: Problem): boolean {
  return listCopies(drift, found.node, found).some(
    ({ kind, changedOn = [] }) =>
      kind === "file" && (changedOn.length === 0 || changedOn.includes(found.node)),
  );
}

/** The differing files that a problem names. A certificate and its key go together. */
function listCopies(drift: Facts["drift"], from: NodeName, { resource, paths }: Problem) {
  const copies = drift.differences.filter(
    (one) => isOn(one, from) && PLAIN.test(one.name) && (one.kind === "file" || isOfPair(one.kind)),
  );
  const named = copies.filter(({ name }) => hasPath(paths, name));
  const isOfTls = named.some(({ kind }) => isOfPair(kind));
  return copies.filter((one) => {
    const isBeside = isOfTls && isOfPair(one.kind) && one.resources.includes(resource);
    return named.includes(one) || isBeside;
  });
}

function isOn({ sides }: Facts["drift"]["differences"][number], node: NodeName): boolean {
  return sides.some((side) => side.node === node && side.value !== "" && side.value !== ABSENT);
}

function isOfPair(kind: string): boolean {
  return kind === "certificate" || kind === "key";
}
