export { listAdoptedRoots, readStoredList, withFormerWriter } from "./adopted-roots.ts";
export { ACME_STATE, openConfigurationTest } from "./configuration.ts";
export {
  COPIED_MAX,
  ENTRIES_MAX,
  listExcluded,
  OF_PACKAGES,
  SEED_MAX,
  takeInventory,
} from "./inventory.ts";
export {
  type Inventory,
  type InventoryItem,
  openItemFinder,
  type SiteKind,
} from "./inventory-item.ts";
export { describeSite, findTree, type SiteSource } from "./site-source.ts";
export { restartsInPlace } from "./stateful-servers.ts";
