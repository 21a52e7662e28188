export {
  type Guard,
  type GuardEffect,
  type GuardEvent,
  type GuardSettings,
  heldAddresses,
  initialGuard,
  leaseMarginMs,
} from "./guard.ts";
export {
  type LeaseRings,
  mayAskAgain,
  NO_LEASE_RINGS,
  noteLeaseRing,
} from "./lease-rings.ts";
export { ADDRESSES_OF_SECOND } from "./long-leases.ts";
export { ROUND_MS } from "./one-owner.ts";
export { guardDeadline, refuseTask, stepGuard } from "./step-guard.ts";
