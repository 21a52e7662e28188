export { type OpenAddressTable, openAddressTable } from "./address-table.ts";
export { type Asking, type LinkQueries, openLinkQueries } from "./ask-link.ts";
export { KnownNeighbours } from "./known-neighbours.ts";
export { StrayAddresses } from "./stray-addresses.ts";
