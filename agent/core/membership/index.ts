export { measureToken } from "./accept-token.ts";
export {
  isPeerMissed,
  tokenOverdueAt,
  viewCustody,
  viewEcho,
  viewHoldingBack,
  yieldsAddresses,
} from "./judge-peer.ts";
export type {
  Membership,
  MembershipEffect,
  MembershipEvent,
  MembershipReport,
  MembershipSettings,
  MembershipStep,
} from "./membership.ts";
export {
  initialMembership,
  nextDeadline,
  nextJudgement,
  stepMembership,
} from "./step-membership.ts";
