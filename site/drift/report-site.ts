/** Condenses a comparison of any size into a report that the agent can keep. */
import { dirname } from "node:path";
import { groupBy, type Remark, type SiteDifference, type SiteReport } from "../../base/index.ts";
import { LOADED_ROLES } from "../../resource-agents/server-process/site-path.ts";
import { encodeTarget } from "../files/read-entry.ts";
import type { ItemRole } from "../inventory/inventory-item.ts";
import type { Hosts, ManifestComparison, PathDifference } from "./compare-manifests.ts";
import { listDangling } from "./dangling-links.ts";
import { hasOtherLabel, isOfAccess } from "./harmless-differences.ts";
import type { Found } from "./host-view.ts";
import type { ManifestEntry } from "./manifest.ts";

/** Most entries of each list. Loaded files have room for all that an inspection reports too. */
const REPORTED_MAX = { loaded: 3000, others: 200, remarks: 100, places: 2000 };
const LOADED: readonly ItemRole[] = LOADED_ROLES;
const DIGEST_CHARACTERS = 16;

type Former = Pick<SiteDifference, "path" | "here" | "there" | "sinceWallMs">;
type Undated = Omit<SiteDifference, "sinceWallMs">;

/** `before`: the differences of the last report, which keep their times. */
export function reportSite(
  hosts: Hosts,
  { differences, uncompared }: ManifestComparison,
  { before, nowWallMs }: { readonly before: readonly Former[]; readonly nowWallMs: number },
): Omit<SiteReport, "resource" | "folder"> {
  const warned = withoutContents(differences.filter(({ excuse }) => excuse === null));
  const isLoaded = ({ here, there }: PathDifference): boolean =>
    [here, there].some(({ item }) => LOADED.includes(item.role));
  const shown = [
    ...warned.filter(isLoaded).slice(0, REPORTED_MAX.loaded),
    ...takeOfEachSort(warned.filter((one) => !isLoaded(one))),
  ];
  const known = new Map(before.map((one) => [one.path, one]));
  const dated = (one: Undated): SiteDifference => {
    const last = known.get(one.path);
    // Where both hosts have moved on, this is the next publication.
    const lasts = last !== undefined && (last.here === one.here || last.there === one.there);
    return { ...one, sinceWallMs: lasts ? last.sinceWallMs : nowWallMs };
  };
  const listed = differences.flatMap((one) =>
    one.excuse === null ? [] : { name: listedName(one), reason: one.excuse },
  );
  const commented = differences.flatMap(({ path, here, excuse }) =>
    excuse === "comments" || excuse === "time-of-writing" ? [path, ...namesOf(here)] : [],
  );
  const places = [...hosts.here.items, ...hosts.there.items]
    .filter(({ role }) => !LOADED.includes(role) && role !== "module" && role !== "folder")
    .flatMap(({ path, names }) => [path, ...names]);
  const ofData = [hosts.here, hosts.there].flatMap(({ data }) => data?.places ?? []);
  places.unshift(...ofData.map(({ name }) => name));
  return {
    differences: [
      ...listUnmounted(hosts),
      ...listDangling(hosts),
      ...shown.map((one) => describe(hosts, one)),
    ].map(dated),
    moreCount: warned.length - shown.length,
    listed: countRemarks(listed),
    ...(commented.length > 0 && { commented: commented.slice(0, REPORTED_MAX.loaded) }),
    uncompared: countRemarks(uncompared),
    places: [...new Set(places)].slice(0, REPORTED_MAX.places),
  };
}

/** True if a deployment from the host that has changed the path would copy it. */
function isDeployable({ here, there, isLost }: PathDifference): boolean {
  // A deployment would take a loss for the other host's change, and keep it.
  return here.item.notCopied === null && there.item.notCopied === null && !isLost;
}

/** Leaves out what is in a folder that only one host has. */
function withoutContents(differences: readonly PathDifference[]): readonly PathDifference[] {
  const byPath = new Map(differences.map((one) => [one.path, one]));
  return differences.filter((one) => {
    const folder = byPath.get(dirname(one.path));
    if (folder === undefined || isOfAccess(folder)) return true;
    return folder.changedOn !== one.changedOn || isDeployable(folder) !== isDeployable(one);
  });
}

/** Each sort needs another command, so none may push the others out of the list. */
function takeOfEachSort(differences: readonly PathDifference[]): readonly PathDifference[] {
  const sortOf = (one: PathDifference): string =>
    `${one.changedOn} ${isDeployable(one)} ${one.here.item.form === "link"}`;
  const sorts = groupBy(differences, sortOf);
  const share = Math.floor(REPORTED_MAX.others / sorts.size);
  return [...sorts.values()].flatMap((all) => all.slice(0, share));
}

function describe(hosts: Hosts, difference: PathDifference): Undated {
  const { path, here, there, changedOn } = difference;
  const [changed, other] = changedOn === "there" ? [there, here] : [here, there];
  const { entry, item } = changed.entry === undefined ? other : changed;
  const isAccess = isOfAccess(difference);
  const targetsOn = (side: keyof Hosts): readonly string[] => [
    ...new Set(item.names.flatMap((name) => hosts[side].targets.get(name) ?? [])),
  ];
  const targets = item.form === "link" && { here: targetsOn("here"), there: targetsOn("there") };
  const from = changedOn === "there" ? "there" : "here";
  const gatesOn = (side: keyof Hosts) =>
    [difference[side].item, ...(targets ? targets[side].map(hosts[side].itemOf) : [])].flatMap(
      (one) => one?.gates ?? [],
    );
  const ownGates = (side: keyof Hosts, other: keyof Hosts) =>
    gatesOn(side).filter((gate) => gatesOn(other).every((one) => one.path !== gate.path));
  const gates = { here: ownGates("here", "there"), there: ownGates("there", "here") };
  const isTargetCopied = (target: string) => hosts[from].itemOf(target)?.notCopied === null;
  return {
    ...{ path, changedOn, kind: entry?.kind ?? "file", siteKind: item.kind },
    names: [...new Set([here, there].flatMap(namesOf))].filter((name) => name !== path),
    here: renderEntry(here.entry, isAccess),
    there: renderEntry(there.entry, isAccess),
    isCopied: isDeployable(difference) && (!targets || targets[from].every(isTargetCopied)),
    ...((here.item.data || there.item.data) && { isData: true }),
    ...(isAccess && { isAccess }),
    ...(here.entry?.kind !== there.entry?.kind && { isOtherKind: true }),
    ...(isAccess && hasOtherLabel(difference) && { hasOtherLabel: true }),
    ...(here.path !== there.path && { isThroughLink: true }),
    ...(targets && { targets }),
    ...(gates.here.length + gates.there.length > 0 && { gates }),
  };
}

function namesOf({ item, path }: Found): readonly string[] {
  return item.names.map((name) => name + path.slice(item.path.length));
}

function renderEntry(entry: ManifestEntry | undefined, isAccess: boolean): string {
  if (entry === undefined) return "";
  const { kind, content, mode, owner, label } = entry;
  if (isAccess) return `mode ${mode.toString(8)}, owner ${owner}${label && `, type ${label}`}`;
  // The API carries only valid UTF-8.
  if (kind === "link") return `link to ${encodeTarget(content).toString()}`;
  return content === "" ? kind : `sha256:${content.slice(0, DIGEST_CHARACTERS)}`;
}

/** A host that has files of its own in the place of a mount may be the file server. */
function listUnmounted(hosts: Hosts): readonly Undated[] {
  const all = (["here", "there"] as const).flatMap((side) => {
    const other = hosts[side === "here" ? "there" : "here"];
    return hosts[side].items.flatMap(({ path, mount, compared }): readonly Undated[] => {
      if (mount === undefined || compared === "no") return [];
      if (other.find(path) === null || !other.isEmpty(path)) return [];
      const values = { here: "", there: "", [side]: "mounted" };
      const about = { kind: "folder", siteKind: "shared", isCopied: false } as const;
      return [{ path: mount, mount, names: [], changedOn: side, ...values, ...about }];
    });
  });
  return [...new Map(all.map((one) => [one.path, one])).values()];
}

/** The names in a writable folder may be secrets, such as those of sessions. */
function listedName({ path, here, there, excuse }: PathDifference): string {
  const writable = [here, there].find(({ item }) => item.kind === "writable");
  const isWhole = excuse === "packaged" || excuse === "excluded" || excuse === "access";
  return writable?.item.path ?? (isWhole ? here.item.path : path);
}

/** Past the limit, one remark for each reason counts the rest. */
function countRemarks<Reason extends string>(
  all: readonly Omit<Remark<Reason>, "count">[],
): readonly Remark<Reason>[] {
  return [...groupBy(all, ({ reason }) => reason)].flatMap(([reason, some]) => {
    const byName = [...groupBy(some, ({ name }) => name)].slice(0, REPORTED_MAX.remarks);
    const remarks = byName.map(([name, { length }]) => ({ name, reason, count: length }));
    const rest = remarks.reduce((left, { count }) => left - count, some.length);
    return rest === 0 ? remarks : [...remarks, { name: "other paths", reason, count: rest }];
  });
}
