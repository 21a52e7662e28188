/**
 * Joins the two comparisons. Inspections compare what a server loads by its meaning, at once, and
 * with any release. Site reports cover all other files, and know which host has changed.
 */
import {
  coversPath,
  type ListedReason,
  type Remark,
  type SiteDifference,
  type SiteReport,
  type UncomparedReason,
} from "../../../base/index.ts";
import {
  acceptsData,
  type Difference,
  type Inspection,
  splitDriftEntries,
} from "../model/index.ts";
import { type Comparison, compareInspections, pathOfFact } from "./compare-inspections.ts";
import { withServed } from "./compare-served.ts";

const DIGEST = /^(?:sha256:)?[0-9a-f]{32,}$/;

/** The inspections of both nodes, the reports of their sites, and the property `drift-ignore`. */
export interface ComparedHosts {
  readonly here: Inspection;
  readonly there: Inspection;
  readonly sites: readonly SiteReport[];
  readonly declared: string;
}

/** Adds the site reports to the comparison of the inspections. Each path is counted once. */
export function compareHosts(hosts: ComparedHosts): Comparison {
  return withServed(compareFiles(hosts), hosts);
}

function compareFiles(hosts: ComparedHosts): Comparison {
  const comparison = compareInspections(hosts.here, hosts.there, hosts.declared);
  const entries = splitDriftEntries(hosts.declared);
  const sites = hosts.sites.filter(({ resource }) => hasSite(hosts.here, resource));
  const [own, other] = [listPaths(hosts.here), listPaths(hosts.there)];
  const commented = new Set(sites.flatMap((one) => one.commented ?? []));
  const real = comparison.differences.filter((one) => !commented.has(pathOfFact(one)));
  const differing = new Set(real.map(pathOfFact));
  const causes = new Map<string, SiteDifference[]>();
  const added = new Map<string, Difference>();
  const listed: Remark<ListedReason>[] = [];
  for (const { resource, differences } of sites) {
    for (const one of differences) {
      const names = [one.path, ...one.names];
      // A report may be older than the property.
      if (entries.some((entry) => names.some((name) => coversPath(entry, name)))) continue;
      const mayBeData = one.isData || one.siteKind === "content";
      if (mayBeData && entries.some((is) => names.some((name) => acceptsData(is, name)))) continue;
      const known = names.filter((name) => differing.has(name));
      for (const name of known) causes.set(name, [...(causes.get(name) ?? []), one]);
      const isCompared = (name: string): boolean => own.has(name) && other.has(name);
      const isSame = (one.names.length > 0 ? one.names : names).every(isCompared) && !one.isAccess;
      if (known.length > 0 || isSame) continue;
      if (one.isNew) listed.push({ name: one.path, reason: "new", count: 1 });
      else added.set(one.path, toDifference(one, added.get(one.path), resource));
    }
  }
  const explained = real.map((one) => {
    const files = causes.get(pathOfFact(one));
    return files === undefined ? one : { ...one, files };
  });
  const warned = sites.filter(({ differences }) => differences.some(({ path }) => added.has(path)));
  return {
    ignored: comparison.ignored,
    differences: [...explained, ...added.values()],
    moreCount: warned.reduce((sum, { moreCount }) => sum + moreCount, 0),
    listed: [...comparison.listed, ...listed, ...sites.flatMap((one) => one.listed)].filter(
      ({ name }) => !differing.has(name),
    ),
    uncompared: withUnfinishedFirst([...comparison.uncompared, ...listUncomparedSites(hosts)]),
  };
}

/** The status cuts the list, and a deployment has to see that a comparison has no result. */
function withUnfinishedFirst(remarks: Comparison["uncompared"]): Comparison["uncompared"] {
  const isUnfinished = ({ reason }: Remark<UncomparedReason>): boolean =>
    reason === "pending" || reason === "failed";
  return [...remarks.filter(isUnfinished), ...remarks.filter((one) => !isUnfinished(one))];
}

function toDifference(one: SiteDifference, known: Difference | undefined, resource: string) {
  const { kind, path: name, here, there } = one;
  const resources = [...(known?.resources ?? []), resource];
  return { kind, name, here, there, resources, files: [one], isOfSite: true } as const;
}

function listUncomparedSites({ here, there, sites }: ComparedHosts) {
  return here.resources.flatMap(({ resource, hasSite }): readonly Remark<UncomparedReason>[] => {
    if (hasSite !== true) return [];
    const other = there.resources.find((one) => one.resource === resource);
    const isUnable = other !== undefined && other.hasSite !== true;
    const report = isUnable ? undefined : sites.find((one) => one.resource === resource);
    const reason = isUnable ? "older-peer" : "pending";
    const whole = { name: `the content of ${resource}`, reason, count: 1 } as const;
    return (report?.uncompared ?? [whole]).map((remark) => ({ ...remark, resource }));
  });
}

function hasSite({ resources }: Inspection, resource: string): boolean {
  return resources.some((one) => one.resource === resource && one.hasSite === true);
}

/** The files that an inspection compares. It does not read large files and encrypted keys. */
function listPaths({ resources }: Inspection): ReadonlySet<string> {
  const facts = resources.flatMap((one) => one.facts);
  return new Set(facts.filter(({ value }) => DIGEST.test(value)).map(pathOfFact));
}
