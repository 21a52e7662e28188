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
  /** For a file of the configuration: its digest without comments. Release 0.5.0 has none. */
  readonly bare?: string;
  /** Why its contents are not known. A file that is `too-large` has a digest of samples. */
  readonly unread?: UncomparedReason;
}

export interface ManifestItem extends Omit<InventoryItem, "files" | "bytes"> {
  /** The mount point of a shared item, unless the cluster mounts it. */
  readonly mount?: string;
  /** The folders above it that keep other users out. Release 0.5.0 does not say. */
  readonly gates?: readonly ClosedFolder[];
}

export interface Manifest {
  readonly items: readonly ManifestItem[];
  /** By real path. */
  readonly entries: readonly (readonly [string, ManifestEntry])[];
  /** See `Inventory`. Release 0.5.0 follows all links. */
  readonly unfollowed?: readonly string[];
  /** Release 0.6.0 does not say. */
  readonly ends?: readonly LinkEnd[];
  /** Release 0.9.0 does not say. */
  readonly data?: SiteData;
  /** True: the server refuses its configuration, so the items may be incomplete. */
  readonly isRefused: boolean;
}
