/** What the clients of each node get, as people are told. */
import type {
  ClientCondition,
  ClientStatus,
  NodeName,
  ResourceId,
  ServiceCause,
} from "../../model/index.ts";
import { withoutNumber } from "../../model/index.ts";
import {
  areSuccessesCounted,
  FAULT_GRADES,
  type Fault,
  gradeFaults,
  isOutageOver,
  listMaintained,
} from "../../service-watch/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { hasClients, isOfDeleted, isOutdated, listServiceFaults } from "./watched-service.ts";

type Grade = (typeof FAULT_GRADES)[number];

/** What the clients of one node get. */
export interface ClientVerdict {
  readonly node: NodeName;
  readonly isHere: boolean;
  readonly level: ClientStatus["level"];
  /** That of the worst fault; null: there is none. */
  readonly grade: Grade | null;
  /** The faults with that grade, causes first. */
  readonly faults: readonly Fault[];
  /** The faults of all grades but the lowest. */
  readonly serious: readonly Fault[];
  /** True for an outage that has no fresh evidence, and none of its end either. */
  readonly isLasting: boolean;
}

const LEVELS = {
  outage: "failing",
  unreached: "unknown",
  doubt: "unknown",
  partial: "degraded",
  degraded: "degraded",
} as const satisfies Record<Grade, ClientStatus["level"]>;

/**
 * The verdicts on the nodes that have clients, the worst first. The level in the status, its
 * headline, the exit status of `lbctl mon` and the timeline all come from here.
 */
export function judgeClients(state: AgentState): readonly ClientVerdict[] {
  const rank = ({ grade }: ClientVerdict): number =>
    grade === null ? FAULT_GRADES.length : FAULT_GRADES.indexOf(grade);
  return [true, false]
    .flatMap((isHere) => judgeNode(state, isHere) ?? [])
    .sort((a, b) => rank(a) - rank(b));
}

/** The condition of clients that a grade stands for. */
export function conditionOf(grade: Grade | null): ClientCondition {
  return grade === "outage" || grade === "partial" || grade === "unreached" ? grade : "fine";
}

/** True while the outage that the watch has seen begin has no evidence of its end on this node. */
export function isOutageLasting(state: AgentState, isHere: boolean, isInDoubt: boolean): boolean {
  const { unserved, identity, serviceWatch } = state;
  if (unserved === null || isOfDeleted(state, unserved.cause.subject)) return false;
  const { here, there } = serviceWatch;
  const [own, other] = isHere ? [here, there] : [there, here];
  const hasMoved = (unserved.node === identity.local.name) !== isHere;
  // With several addresses, the other node may have clients of its own.
  if (own.clients === null || (hasMoved && hasClients(state, !isHere))) return false;
  if (listMaintained(own).some(({ impact }) => impact === "most")) return false;
  return !isOutageOver(unserved, { own, other, hasMoved, isInDoubt });
}

/** Why a server that refuses connections cannot start, by the check of its files; "": unknown. */
export function findStartProblem(
  state: AgentState,
  { subject, outcome }: ServiceCause,
  isHere: boolean,
): string {
  if (outcome !== "refused" || subject.kind === "members") return "";
  const id: ResourceId = withoutNumber(subject.resource);
  const inspected = state.inspections[isHere ? "here" : "there"]?.inspection.resources;
  const { findings = [] } = inspected?.find(({ resource }) => resource === id) ?? {};
  const found = findings.find(({ severity, code }) => severity === "blocks" && code === undefined);
  return found?.problem ?? "";
}

function judgeNode(state: AgentState, isHere: boolean): ClientVerdict | null {
  const { unserved, identity, serviceWatch } = state;
  const view = serviceWatch[isHere ? "here" : "there"];
  const all = listServiceFaults(state, isHere);
  if ((view.clients === null && all.length === 0) || !hasClients(state, isHere)) return null;
  const graded = gradeFaults(all, view);
  const grade = FAULT_GRADES.find((one) => graded.has(one)) ?? null;
  const serious = FAULT_GRADES.slice(0, -1).flatMap((one) => graded.get(one) ?? []);
  const about = { node: (isHere ? identity.local : identity.peer).name, isHere, serious };
  // The rating of a stopped server follows from its resource.
  const mayLast = unserved !== null && !isOutdated(state, isHere, unserved.cause.subject);
  if (grade !== "outage" && mayLast && isOutageLasting(state, isHere, grade === "doubt")) {
    const isShared = unserved.probes.some((one) => one.isShared);
    const fault = {
      probeState: unserved.cause,
      isShared,
      isProven: false,
      impact: "most",
    } as const;
    return { ...about, level: "failing", grade: "outage", faults: [fault], isLasting: true };
  }
  const faults = (grade && graded.get(grade)) ?? [];
  const isServed = view.clients !== null && areSuccessesCounted(view.clients);
  const isClosed = listMaintained(view).some(({ impact }) => impact === "most");
  const calm = isClosed ? "maintenance" : isServed ? "served" : "unknown";
  // "Degraded" would claim that the other clients are served.
  const isUnseen = grade === "degraded" && faults[0]?.impact !== "some" && !isServed;
  const level = grade === null || isUnseen ? calm : LEVELS[grade];
  return { ...about, level, grade, faults, isLasting: false };
}
