export { measureToken } from "./measure-token.ts";
export type {
  Membership,
  MembershipEffect,
  MembershipEvent,
  MembershipReport,
  MembershipSettings,
  MembershipStep,
} from "./membership.ts";
export { timeoutInForceMs } from "./membership.ts";
export {
  initialMembership,
  nextDeadline,
  nextJudgement,
  stepMembership,
} from "./step-membership.ts";
export {
  isPeerMissed,
  tokenOverdueAt,
  viewEcho,
  viewHoldingBack,
  viewPeer,
  yieldsAddresses,
} from "./view-peer.ts";
