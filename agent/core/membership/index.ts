export { isPeerMissed, tokenOverdueAt, yieldsAddresses } from "./hear-peer.ts";
export { measureToken } from "./measure-token.ts";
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
