/** The state of a site on one host, in the form in which the other host gets it. */
import type { KeyedEntry } from "../../agent/core/deployment/index.ts";
import type { ClosedFolder, UncomparedReason } from "../../base/index.ts";
import type { InventoryItem, LinkEnd } from "../inventory/inventory-item.ts";
import type { SiteData } from "./sample-stores.ts";

/** The `anonymous` of a distribution's welcome page, and of a page with only a host's name. */
export const PLACEHOLDER = "placeholder";

export interface ManifestEntry extends KeyedEntry {
  /** For a small file that names a host: its digest without that name. */
  readonly anonymous?: string;
  /** For a file of the configuration: its digest without comments. */
  readonly bare?: string;
  /** Why its contents are not known. A file that is `too-large` has a digest of samples. */
  readonly unread?: UncomparedReason;
}

export interface ManifestItem extends Omit<InventoryItem, "files" | "bytes"> {
  /** The mount point of a shared item, unless the cluster mounts it. */
  readonly mount?: string;
  /** The folders above it that keep other users out. */
  readonly gates?: readonly ClosedFolder[];
}

export interface Manifest {
  readonly items: readonly ManifestItem[];
  /** By real path. */
  readonly entries: readonly (readonly [string, ManifestEntry])[];
  /** See `Inventory`. */
  readonly unfollowed?: readonly string[];
  readonly ends?: readonly LinkEnd[];
  /** Absent: the host has not sampled its data. */
  readonly data?: SiteData;
  /** True: the server refuses its configuration, so the items may be incomplete. */
  readonly isRefused: boolean;
}
