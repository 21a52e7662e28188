/** The record of planned moves and drains, and its reconciler: docs/develop/moves.md#the-drain. */
export {
  type BorrowedSettings,
  type DrainRecord,
  digestOf,
  listDraining,
  listForwarding,
  sinceBootMs,
} from "./drain-record.ts";
export { DrainStore } from "./drain-store.ts";
export { type DrainRouting, markFlushed, type Reconciled, reconcile } from "./reconcile.ts";
export { addTunnelLink, TUNNEL_MAC, tunnelNic } from "./tunnel-link.ts";
export { parkedId } from "./wanted-objects.ts";
