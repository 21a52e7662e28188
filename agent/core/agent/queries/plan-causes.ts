/**
 * Names what makes a plan due, and picks one cause among several
 * (docs/develop/scheduler.md#the-dc-records-why-it-plans).
 */

import { type Instant, shownValue } from "../../../../base/index.ts";
import { listRuleAttributes, readText, rulesOf } from "../../configuration/index.ts";
import { isFailure } from "../../history/index.ts";
import type {
  Cib,
  Decision,
  NodeHistory,
  OperationRecord,
  PlanCauseKind,
  ResourceId,
  Transition,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { PlanTrigger, TimedCause } from "../state/plan-part.ts";
import { PATH_ATTRIBUTES } from "./network-paths.ts";

/** How likely a trigger is to change what runs where. */
const ROUTINE = 0;
const FOLLOW_UP = 1;
const CHANGE = 2;
const HOST_AVOIDED = 3;
const FAULT = 4;

const WEIGHTS: Readonly<Record<PlanCauseKind | "followUp", number>> = {
  dropped: ROUTINE,
  result: ROUTINE,
  followUp: FOLLOW_UP,
  cleanup: CHANGE,
  clock: CHANGE,
  configuration: CHANGE,
  meeting: CHANGE,
  quorum: CHANGE,
  ring: CHANGE,
  time: CHANGE,
  unblock: CHANGE,
  aside: HOST_AVOIDED,
  attribute: HOST_AVOIDED,
  path: HOST_AVOIDED,
  serviceWatch: HOST_AVOIDED,
  shutdown: HOST_AVOIDED,
  failure: FAULT,
  fenced: FAULT,
  takeover: FAULT,
};

/** Attributes that place resources although no rule names them. */
const PLACING = /^(?:#health|master-|standby$|maintenance$)/;

/** Longest value of an attribute that an event keeps. */
const VALUE_LENGTH_MAX = 80;

/** True when `next` is the better explanation of the plan that is due. The later one wins a tie. */
export function outweighs({ cib, planTrigger }: AgentState, next: PlanTrigger): boolean {
  return planTrigger === null || weightOf(cib, next) >= weightOf(cib, planTrigger);
}

function weightOf(cib: Cib, { kind, name = "" }: PlanTrigger): number {
  return kind === "attribute" && !isPlacing(cib, name) ? ROUTINE : WEIGHTS[kind];
}

/** Agents such as SysInfo set other attributes all the time. */
function isPlacing({ constraints }: Cib, name: string): boolean {
  if (PLACING.test(name) || name.startsWith(PATH_ATTRIBUTES.down)) return true;
  return constraints.flatMap(rulesOf).some((rule) => listRuleAttributes(rule).includes(name));
}

/** The trigger for a node whose attributes differ between two histories. */
export function attributeTrigger(cib: Cib, before: NodeHistory, after: NodeHistory): PlanTrigger {
  const { node, attributes } = after;
  const changed = Object.keys({ ...before.attributes, ...attributes })
    .filter((name) => before.attributes[name] !== attributes[name])
    .sort();
  if (changed.includes("shutdown") && "shutdown" in attributes) return { kind: "shutdown", node };
  const name = changed.find((one) => isPlacing(cib, one)) ?? changed[0];
  if (name === undefined) return { kind: "result", node };
  const value = shownValue(name, readText(attributes, name) ?? "").slice(0, VALUE_LENGTH_MAX);
  const { down } = PATH_ATTRIBUTES;
  if (name.startsWith(down)) return { kind: "path", node, name: name.slice(down.length), value };
  return { kind: "attribute", node, name, value };
}

/** The trigger for a resource whose entry differs between two histories of one node. */
export function historyTrigger(
  { before, after }: { readonly before: NodeHistory; readonly after: NodeHistory },
  resource: ResourceId,
): PlanTrigger {
  const { node } = after;
  const [old, entry] = [before, after].map(({ resources }) =>
    resources.find((one) => one.resource === resource),
  );
  const isNew = ({ callId, changedAtWallMs }: OperationRecord): boolean =>
    !old?.records.some((one) => one.callId === callId && one.changedAtWallMs === changedAtWallMs);
  const results = entry?.records.filter(isNew) ?? [];
  if (results.some(isFailure)) return { kind: "failure", node, name: resource };
  const isRepair = (entry?.repairs ?? 0) > (old?.repairs ?? 0);
  return { kind: results.length > 0 || isRepair ? "result" : "cleanup", node };
}

/**
 * The cause of a plan that begins. One that only goes on with the work of the last plan has the
 * cause of that one, whatever has interrupted it.
 */
export function findPlanCause(state: AgentState, next: Transition, now: Instant): TimedCause {
  const { planTrigger, planCause, plan } = state;
  const { kind, at, ...about } = planTrigger ?? { kind: "followUp", at: now };
  if (kind === "followUp") return planCause ?? { kind: "result", at: now };
  const isResumed = WEIGHTS[kind] < FAULT && plan !== null && continues(next, plan);
  return isResumed && planCause !== null ? planCause : { ...about, kind, at: at ?? now };
}

function continues(next: Transition, last: Transition): boolean {
  const isChange = ({ what }: Decision): boolean => what !== "leave";
  const wasDecided = ({ resource, to }: Decision): boolean =>
    last.decisions.some((one) => isChange(one) && one.resource === resource && one.to === to);
  const changes = next.decisions.filter(isChange);
  return last.actions.length > 0 && changes.length > 0 && changes.every(wasDecided);
}
