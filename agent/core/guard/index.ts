export {
  AHEAD_REQUEST_ID,
  type Guard,
  type GuardEffect,
  type GuardEvent,
  type GuardSettings,
  heldAddresses,
  initialGuard,
  leaseMarginMs,
} from "./guard.ts";
export { recordOf } from "./guard-record.ts";
export { ROUND_MS } from "./one-owner.ts";
export {
  type LeaseRings,
  mayAskAgain,
  NO_LEASE_RINGS,
  noteLeaseRing,
} from "./refuse-lease.ts";
export { ADDRESSES_OF_SECOND, hasOverdueLease } from "./renew-leases.ts";
export { guardDeadline, refuseTask, stepGuard } from "./step-guard.ts";
