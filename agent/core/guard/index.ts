export { ROUND_MS } from "./choose-notices.ts";
export { type Guard, type GuardSettings, initialGuard } from "./guard.ts";
export { AHEAD_REQUEST_ID, type GuardEffect, type GuardEvent } from "./guard-events.ts";
export { heldAddresses, leaseMarginMs } from "./guard-queries.ts";
export { recordOf } from "./guard-record.ts";
export { type LeaseRings, mayAskAgain, NO_LEASE_RINGS, noteLeaseRing } from "./lease-rings.ts";
export { ADDRESSES_OF_SECOND } from "./long-leases.ts";
export { hasOverdueLease } from "./renew-leases.ts";
export { guardDeadline, refuseTask, stepGuard } from "./step-guard.ts";
