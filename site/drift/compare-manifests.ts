/** Compares three states of each path: this host's, the other host's, and the last common one. */

import { basename, dirname } from "node:path";
import type { KeyedEntry } from "../../agent/core/deployment/index.ts";
import {
  compareText,
  findInnermost,
  type ListedReason,
  listParents,
  type UncomparedReason,
} from "../../base/index.ts";
import { isUnnameable } from "../plan/content-layout.ts";
import { chooseBase, isSameEntry, type Shared, whoChangedPath } from "../plan/three-way.ts";
import { type CommonState, toCommon } from "./baseline.ts";
import { excuseDifference, isOfAccess, type Mismatch } from "./harmless-differences.ts";
import type { Found, HostView } from "./host-view.ts";

export type Hosts = Readonly<Record<"here" | "there", HostView>>;

export interface PathDifference extends Mismatch {
  /** The real path or, where that differs between the hosts, the configured name. */
  readonly path: string;
  readonly changedOn: "here" | "there" | "both";
  /** True: the other host has lost it, and `changedOn` is the one that still has it. */
  readonly isLost: boolean;
  /** Null: it deserves a warning. */
  readonly excuse: ListedReason | null;
}

/** It includes the common state from now on. */
export interface ManifestComparison extends CommonState {
  /** Sorted by path. */
  readonly differences: readonly PathDifference[];
  /** One entry for each path that was not compared, with the name under which it is counted. */
  readonly uncompared: readonly { readonly name: string; readonly reason: UncomparedReason }[];
}

export function compareManifests(hosts: Hosts, before: Shared): ManifestComparison {
  return new ManifestComparer(hosts, before).compare();
}

class ManifestComparer {
  readonly #hosts: Hosts;
  readonly #before: Shared;
  readonly #common = new Map<string, KeyedEntry>();
  readonly #differences = new Map<string, PathDifference>();
  readonly #uncompared = new Map<string, ManifestComparison["uncompared"][number]>();

  constructor(hosts: Hosts, before: Shared) {
    this.#hosts = hosts;
    this.#before = before;
  }

  compare(): ManifestComparison {
    const { here, there } = this.#hosts;
    for (const path of new Set([...here.entries.keys(), ...there.entries.keys()])) {
      const difference = this.#comparePath(path, here.find(path), there.find(path));
      if (difference !== null) this.#differences.set(path, difference);
    }
    this.#compareMoved();
    this.#protectChanges();
    this.#noteSkippedItems(here, there);
    this.#noteSkippedItems(there, here);
    return {
      differences: [...this.#differences.values()].sort((a, b) => compareText(a.path, b.path)),
      uncompared: [...this.#uncompared.values()],
      common: this.#common,
      removed: this.#listRemoved(),
    };
  }

  /** The revision in force still has these paths, and must not be taken for their base. */
  #listRemoved(): ReadonlySet<string> {
    const { common, removed = [] } = this.#before;
    const isOfRevision = (host: HostView, path: string): boolean => {
      const item = host.find(path)?.item;
      return item !== undefined && (item.isNamed || !["content", "writable"].includes(item.kind));
    };
    const isDropped = (path: string): boolean => !this.#common.has(path);
    const fresh = [...common.keys()].filter(
      (path) =>
        isDropped(path) && Object.values(this.#hosts).every((one) => isOfRevision(one, path)),
    );
    return new Set([...[...removed].filter(isDropped), ...fresh]);
  }

  #comparePath(path: string, here: Found | null, there: Found | null): PathDifference | null {
    const common = chooseBase(path, this.#before);
    if (common !== undefined) this.#common.set(path, common);
    if (here === null || there === null) return null;
    const unread = here.entry?.unread ?? there.entry?.unread;
    const isOnBoth = here.entry !== undefined && there.entry !== undefined;
    // No command can copy a name that is not UTF-8.
    const isUnknown = isOnBoth || isUnnameable(path);
    // A folder past the limit that one host lacks is both: not compared, and a difference.
    if (unread !== undefined && (isUnknown || unread === "too-many")) {
      const isWritable = [here, there].some(({ item }) => item.kind === "writable");
      const name = isWritable || unread === "pending" ? here.item.path : path;
      this.#uncompared.set(path, { name, reason: unread });
      const hasSamples = here.entry?.unread === "too-large" && there.entry?.unread === "too-large";
      if (isUnknown && !hasSamples) return null;
    }
    if (isSameEntry(here.entry, there.entry)) {
      const entry = there.entry?.undated === undefined ? here.entry : there.entry;
      if (entry !== undefined) this.#common.set(path, toCommon(entry, common));
      return null;
    }
    const who = whoChangedPath(path, { here: here.entry, there: there.entry }, this.#before);
    const undated = who === "neither" ? here.entry?.undated : undefined;
    // The hosts have agreed on all but the time, so the next change is one against this text.
    if (here.entry !== undefined && undated !== undefined)
      this.#common.set(path, toCommon({ ...here.entry, content: undated }));
    const changed = who === "neither" ? "both" : who;
    const mismatch = { here, there, common, who };
    const changedOn = this.#findSurvivor(mismatch) ?? changed;
    return {
      ...mismatch,
      path,
      changedOn,
      isLost: changedOn !== changed,
      excuse: this.#isRuleOfShared(mismatch) ? null : excuseDifference(mismatch),
    };
  }

  /** A `.htaccess` file among uploads may lock a folder, which the other host then still serves. */
  #isRuleOfShared(mismatch: Mismatch): boolean {
    const { path } = mismatch.here;
    if (basename(path) !== ".htaccess" || isOfAccess(mismatch)) return false;
    const isOnBoth = Object.values(this.#hosts).every((one) => one.entries.has(dirname(path)));
    return isOnBoth && excuseDifference(mismatch) === "writable";
  }

  /**
   * A root that is gone or empty on one host, or a missing file that its configuration still names,
   * is damage and not a change to pass on. Returns the host that still has it.
   */
  #findSurvivor(mismatch: Mismatch): "here" | "there" | null {
    const hasLost = (side: keyof Hosts): boolean => {
      const { entry, item } = mismatch[side];
      return entry === undefined && this.#hosts[side].isEmpty(item.path);
    };
    return hasLost("there") ? "here" : hasLost("here") ? "there" : null;
  }

  /**
   * Compares by name what lies at different real paths. A switched link stands for all differences
   * behind it, and is harmless if there are none.
   */
  #compareMoved(): void {
    const { here, there } = this.#hosts;
    const links = new Map<string, PathDifference>();
    for (const { path, form, names } of [...here.items, ...there.items]) {
      const difference = form === "link" && this.#differences.get(path);
      if (difference) for (const name of names) links.set(name, difference);
    }
    const isHarmful = new Map<PathDifference, boolean>();
    for (const [name, own] of here.targets) {
      const other = there.targets.get(name);
      if (other === undefined || other === own) continue;
      const found = this.#compareTrees(name, { here: own, there: other });
      const link = findInnermost(links, name);
      const isSwitched = link !== undefined && isSwitch(link);
      if (link !== undefined) {
        const differs = found.some(({ excuse }) => excuse === null || excuse === "writable");
        const isUnknown = here.find(own) === null || there.find(other) === null;
        const counts = isSwitched && (differs || isUnknown) && links.has(name);
        isHarmful.set(link, isHarmful.get(link) === true || counts);
      }
      if (!isSwitched) for (const one of found) this.#differences.set(one.path, one);
    }
    for (const [link, harms] of isHarmful) {
      if (harms || this.#differences.get(link.path) !== link) continue;
      this.#differences.set(link.path, { ...link, excuse: "same-files" });
    }
  }

  #compareTrees(name: string, tops: Record<keyof Hosts, string>): readonly PathDifference[] {
    const { here, there } = this.#hosts;
    const below = (side: keyof Hosts): readonly string[] =>
      this.#hosts[side].listTree(tops[side]).map((path) => path.slice(tops[side].length));
    const ofLink = this.#common.get(name);
    const found = [...new Set([...below("here"), ...below("there")])].flatMap(
      (rest) =>
        this.#comparePath(
          name + rest,
          here.find(tops.here + rest),
          there.find(tops.there + rest),
        ) ?? [],
    );
    // The name may be that of the link, whose own common state says who has switched it.
    if (ofLink?.kind === "link") this.#common.set(name, ofLink);
    return found;
  }

  /** The removal of a folder is a conflict if the other host has changed something in it. */
  #protectChanges(): void {
    for (const { path, changedOn, excuse } of [...this.#differences.values()]) {
      if (excuse === "unused") continue;
      for (const parent of listParents(path).flatMap((one) => this.#differences.get(one) ?? [])) {
        if (parent.changedOn === "both" || parent.changedOn === changedOn) continue;
        const isRemoved = parent[parent.changedOn].entry?.kind !== "folder";
        if (isRemoved) this.#differences.set(parent.path, { ...parent, changedOn: "both" });
      }
    }
    // The operator decides on such a folder as a whole.
    for (const [path, one] of this.#differences) {
      const parent = this.#differences.get(dirname(path));
      const isOpen = parent?.changedOn === "both" && parent.excuse === null;
      if (isOpen && parent.here.entry?.kind !== parent.there.entry?.kind)
        this.#differences.set(path, { ...one, changedOn: "both" });
    }
  }

  #noteSkippedItems(own: HostView, other: HostView): void {
    for (const name of own.unfollowed) this.#uncompared.set(name, { name, reason: "foreign-link" });
    for (const { path, kind, role, form, compared, notCopied, names, isMissing } of own.items) {
      const note = (reason: UncomparedReason) => this.#uncompared.set(path, { name: path, reason });
      if (isMissing || role === "folder" || role === "state" || role === "module") continue;
      if (compared === "no") note(notCopied === "excluded" ? "ignored" : "system");
      else if (kind === "shared") note("shared");
      else if (form !== "link" && other.itemOf(path) === undefined) {
        if (!names.some((name) => other.targets.has(name))) note("one-host");
      }
    }
  }
}

/** False where one host has always had a file or folder in the place of the other's link. */
function isSwitch({ here, there, common }: PathDifference): boolean {
  const entries = [here.entry, there.entry];
  if (entries.every((entry) => entry === undefined || entry.kind === "link")) return true;
  return common?.kind === "link" && entries.some((entry) => isSameEntry(entry, common));
}
