export { type OpenAddressTable, openAddressTable } from "./address-table.ts";
export { type Asking, type LinkQueries, openLinkQueries } from "./ask-link.ts";
export { KnownNeighbours, type LinkFound } from "./known-neighbours.ts";
export { NewClients } from "./new-clients.ts";
export { StrayAddresses } from "./stray-addresses.ts";
