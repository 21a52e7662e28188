/** The kernel's part in connection draining: docs/develop/moves.md#the-drain. */
export { closePools, type PoolsOutcome, type PoolsRequest } from "./close-pools.ts";
export { DrainReconciler } from "./drain-reconciler.ts";
export { Drains } from "./host-drains.ts";
export { listArrived, sendTrialPackets } from "./trial-packets.ts";
