/** Why the DC made a plan, as the event `transitionStarted` records it. */
import type { NodeName } from "../names.ts";

const PLAN_CAUSES = [
  "aside", // A host stepped aside, or came back.
  "attribute", // A node attribute changed.
  "cleanup", // Results or failures were cleared, by a command or for a retry.
  "clock", // The wall clock was set.
  "configuration",
  "dropped", // This node gave up resources without a plan.
  "failure", // An operation failed.
  "fenced",
  "meeting", // The members of a new ring have compared what they know.
  "path", // The path of an address went down on one host, or works again.
  "quorum",
  "result", // An operation ended without a failure, and no plan was waiting for it.
  "ring", // The membership changed, or a lost peer has to be fenced.
  "serviceWatch",
  "shutdown", // A node was asked to leave the cluster.
  "takeover",
  "time", // A timeout expired, or the period of a rule began or ended.
  "unblock", // `lbctl quorum unblock`.
] as const;

/** The closed list of causes. A newer release may record others. */
export type PlanCauseKind = (typeof PLAN_CAUSES)[number];

/** The cause of a plan. */
export interface PlanCause {
  readonly kind: PlanCauseKind;
  /** The node on which it happened. Absent: it concerns the whole cluster. */
  readonly node?: NodeName;
  /** The resource of a failure or path, or the name of an attribute. */
  readonly name?: string;
  /** The new value of an attribute, or why a path is down; "": it was removed, or is up. */
  readonly value?: string;
}

/** A cause, and the time from it to the beginning of the plan. */
export interface RecordedPlanCause extends PlanCause {
  readonly msAgo: number;
}

/** The fields of `transitionStarted` that record a cause. */
export function planCauseFields({ kind, node, name, value, msAgo }: RecordedPlanCause) {
  return {
    cause: kind,
    ...(node === undefined ? {} : { causeNode: node }),
    ...(name === undefined ? {} : { causeName: name }),
    ...(value === undefined ? {} : { causeValue: value }),
    ...(msAgo === 0 ? {} : { causeMsAgo: msAgo }),
  };
}

/** Reverses `planCauseFields`; null: the plan has no cause that this release knows. */
export function parsePlanCause(fields: Readonly<Record<string, string>>): RecordedPlanCause | null {
  const { cause, causeNode: node, causeName: name = "", causeValue: value = "" } = fields;
  const kind = PLAN_CAUSES.find((one) => one === cause);
  if (kind === undefined) return null;
  const msAgo = Number(fields["causeMsAgo"]) || 0;
  return { kind, name, value, msAgo, ...(node === undefined ? {} : { node }) };
}
