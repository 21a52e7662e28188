/** Queries on one host's manifest. */
import { dirname } from "node:path";
import { findInnermost, groupBy } from "../../base/index.ts";
import { type LinkEnd, openItemFinder } from "../inventory/inventory-item.ts";
import type { Manifest, ManifestEntry, ManifestItem } from "./manifest.ts";

/** What a host has at a path. No entry: the path is absent. */
export interface Found {
  readonly path: string;
  readonly item: ManifestItem;
  readonly entry: ManifestEntry | undefined;
}

export class HostView {
  readonly items: readonly ManifestItem[];
  readonly entries: ReadonlyMap<string, ManifestEntry>;
  readonly itemOf: (path: string) => ManifestItem | undefined;
  /** The real path to which each configured name leads. */
  readonly targets: ReadonlyMap<string, string>;
  readonly unfollowed: readonly string[];
  readonly ends: readonly LinkEnd[];
  readonly data: Manifest["data"];
  readonly #children: ReadonlyMap<string, readonly string[]>;

  constructor({ items, entries, unfollowed = [], ends = [], data }: Manifest) {
    this.data = data;
    this.ends = ends;
    this.unfollowed = unfollowed;
    this.items = items;
    this.entries = new Map(entries);
    this.itemOf = openItemFinder(items);
    const plain = items.filter(({ form }) => form !== "link");
    this.targets = new Map(plain.flatMap(({ names, path }) => names.map((name) => [name, path])));
    this.#children = groupBy([...this.entries.keys()], (path) => dirname(path));
  }

  /** Null: this host has not looked there. */
  find(path: string): Found | null {
    const item = this.itemOf(path);
    if (item === undefined || item.compared === "no" || item.kind === "shared") return null;
    const entry = this.entries.get(path);
    const above = entry === undefined ? findInnermost(this.entries, path) : undefined;
    const isHidden = above?.kind === "link" || above?.unread !== undefined;
    return isHidden && item.path !== path ? null : { path, item, entry };
  }

  /** True for a path that is absent, and for a folder with nothing in it. */
  isEmpty(path: string): boolean {
    const { kind = "folder", unread } = this.entries.get(path) ?? {};
    return kind === "folder" && unread === undefined && !this.#children.has(path);
  }

  /** The path itself and all below it. */
  listTree(top: string): readonly string[] {
    const paths = [top];
    for (const path of paths) for (const inner of this.#children.get(path) ?? []) paths.push(inner);
    return paths;
  }
}
