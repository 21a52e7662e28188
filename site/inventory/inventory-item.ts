/** The items of an inventory. docs/reference/site-files.md says how each kind is treated. */
import { findInnermost } from "../../base/index.ts";
import type { PathRole } from "../../resource-agents/server-process/site-path.ts";

/** The kind of an item decides whether it is copied, and how it is compared. */
export type SiteKind = "configuration" | "certificates" | "content" | "writable" | "shared";

/** Why a path is in the inventory. `linked`: a link in a document root leads to it. */
export type ItemRole = PathRole | "server-folder" | "included" | "linked";

/** The roles of files that a server reads as text, with comments. */
export const TEXT_ROLES: readonly ItemRole[] = ["config", "loaded", "data"];

/** A file, a link, or a folder with everything in it that is not an item of its own. */
export interface InventoryItem {
  /** A real path: no folder above it is a link. */
  readonly path: string;
  readonly form: "file" | "tree" | "link";
  readonly kind: SiteKind;
  readonly role: ItemRole;
  /** The configured paths that lead to it, or through it. */
  readonly names: readonly string[];
  readonly isMissing: boolean;
  /** Why deployments leave it alone; null: they copy it. `host`: it belongs to the system. */
  readonly notCopied:
    | null
    | "not-included"
    | "too-large"
    | "excluded"
    | "writable"
    | "shared"
    | "host"
    | "guessed";
  /**
   * `yes`: a difference warns. `listed`: it is only listed. `presence`: it warns only if one host
   * lacks the item.
   */
  readonly compared: "yes" | "listed" | "presence" | "no";
  /** True: it is included with a final slash, and so deployed even if the server can write it. */
  readonly isNamed: boolean;
  /** It lies outside the configuration, so deployments treat it as content, whatever its kind. */
  readonly isOutside?: true;
  /** For included data of the server, which no revision has. A journal counts as its database. */
  readonly data?: "database" | "files";
  /** For a root of which only parts are served: patterns of their paths below it. */
  readonly served?: readonly string[];
  /** Its size without the items inside it. */
  readonly files: number;
  readonly bytes: number;
  /** True: it was not read to its end, so its size is a lower bound. */
  readonly isPastLimit?: true;
}

/** The place that a link of another user names. Nothing is known of it but whether it exists. */
export interface LinkEnd {
  readonly link: string;
  readonly path: string;
  readonly isMissing: boolean;
}

/** The files that make up a site on this host. */
export interface Inventory {
  /** Sorted by path. */
  readonly items: readonly InventoryItem[];
  /** The places that a deployment may write to. */
  readonly scope: {
    readonly trees: readonly string[];
    readonly shared: readonly string[];
    readonly excluded: readonly string[];
    readonly data: readonly string[];
  };
  /** Links of other users that lead elsewhere. They are copied, and their targets are not read. */
  readonly unfollowed: readonly string[];
  /** The ends of those links, where their owners could look. */
  readonly ends: readonly LinkEnd[];
  /** The folders and files that releases share: a release links to them, and they lie beside it. */
  readonly ofReleases: readonly string[];
  /** Folders in which a new file may become an item, because a pattern matches it. */
  readonly searched: readonly string[];
}

/** Returns a function that finds the innermost item that has a path. */
export function openItemFinder<Item extends { readonly path: string }>(items: readonly Item[]) {
  const byPath = new Map(items.map((item) => [item.path, item]));
  return (path: string): Item | undefined => findInnermost(byPath, path);
}
