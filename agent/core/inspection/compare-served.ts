/**
 * Adds to the comparison of files what lies beyond them: the applications on the hosts, the paths
 * that no parser could resolve, and the pages that the two servers were seen to answer differently.
 */
import { isWithin, type Remark, type UncomparedReason } from "../../../base/index.ts";
import {
  type Difference,
  type DifferingPage,
  fitsDriftEntry,
  type Inspection,
  type ResourceInspection,
  splitDriftEntries,
} from "../model/index.ts";
import type { Comparison } from "./compare-inspections.ts";

/** Both inspections of one resource. */
type Both = Readonly<Record<"here" | "there", ResourceInspection>>;

/** The comparison of files, with all that added. */
export function withServed(
  comparison: Comparison,
  hosts: Readonly<Record<"here" | "there", Inspection>> & { readonly declared: string },
): Comparison {
  const all = hosts.here.resources.flatMap((here): readonly Both[] => {
    const there = hosts.there.resources.find(({ resource }) => resource === here.resource);
    return there === undefined ? [] : [{ here, there }];
  });
  const entries = splitDriftEntries(hosts.declared);
  const entryOf = (one: Pick<Difference, "kind" | "name">) =>
    entries.find((entry) => fitsDriftEntry(entry, one));
  const found = all.flatMap((both) => {
    const sockets = compareSockets(both);
    const isExplained = sockets.some((one) => entryOf(one) === undefined);
    return [...sockets, ...(isExplained ? [] : comparePages(both, comparison))];
  });
  return {
    ...comparison,
    differences: [...comparison.differences, ...found.filter((one) => !entryOf(one))],
    ignored: [
      ...comparison.ignored,
      ...found.flatMap(({ kind, name }) => {
        const entry = entryOf({ kind, name });
        return entry === undefined ? [] : [{ kind, name, entry }];
      }),
    ],
    uncompared: [
      ...comparison.uncompared,
      ...all.flatMap(listUncovered).filter(({ name }) => !entryOf({ kind: "application", name })),
    ],
  };
}

function listUncovered({ here, there }: Both): readonly Remark<UncomparedReason>[] {
  const remarks = (reason: UncomparedReason, of: (one: ResourceInspection) => readonly string[]) =>
    [...new Set([...of(here), ...of(there)])].map((name) => ({ name, reason, count: 1 }));
  return [
    ...remarks("unresolved", ({ unresolved = [] }) => unresolved),
    ...remarks("application", ({ applications = [] }) => applications.map(({ name }) => name)),
  ];
}

function compareSockets({ here, there }: Both): readonly Difference[] {
  return (here.applications ?? []).flatMap(({ name, hasSocket }) => {
    const other = there.applications?.find((one) => one.name === name)?.hasSocket;
    if (hasSocket === undefined || other === undefined || hasSocket === other) return [];
    const sides = { here: hasSocket ? "socket" : "", there: other ? "socket" : "" };
    return [{ kind: "application", name, resources: [here.resource], ...sides }];
  });
}

/** Files that differ explain a page, and have a command of their own. */
function comparePages(both: Both, { differences, listed }: Comparison): readonly Difference[] {
  const { resource } = both.here;
  const hasFiles = differences.some(
    ({ resources, name }) => resources.includes(resource) && name.startsWith("/"),
  );
  const isSettling = listed.some(({ reason }) => reason === "new");
  // The comparison of files judges a static page, unless the server can write to its folder.
  const counts = ({ source }: DifferingPage): boolean =>
    source === "" ||
    listed.some(({ name, reason }) => reason === "writable" && isWithin(source, name));
  const pages = (["there", "here"] as const).flatMap((side) =>
    (both[side].pages ?? []).filter(counts).map(({ url, own, other }): Difference => {
      const [here, there] = side === "here" ? [own, other] : [other, own];
      return { kind: "page", name: url, resources: [resource], here, there };
    }),
  );
  return hasFiles || isSettling ? [] : [...new Map(pages.map((one) => [one.name, one])).values()];
}
