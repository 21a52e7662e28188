/**
 * The one verdict on whether a standby would fail clients. The status, the service watch and the
 * answer to an offer all read it. Drift and other warnings do not count.
 */
import type { Obstacle } from "../../../../base/index.ts";
import {
  describeServiceCause,
  listPrimitives,
  type ServiceCause,
  subjectKey,
} from "../../model/index.ts";
import { isWay } from "../../service-watch/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { listDiskWaits, listStarved } from "./disk-waits.ts";
import { listPathTroubles } from "./network-paths.ts";
import { listServiceFaults } from "./watched-service.ts";

/** What is known against a host. Null: nothing of that kind. */
export interface StandbyVerdict {
  /** A fault that the watch has found on this host alone. */
  readonly fault: ServiceCause | null;
  /** A failed readiness check, or a path that is down. Its own come before shared ones. */
  readonly obstacle: Pick<Obstacle, "problem" | "isShared"> | null;
}

export function judgeStandby(state: AgentState, isHere: boolean): StandbyVerdict {
  const found = listServiceFaults(state, isHere).find(({ isShared }) => !isShared)?.probeState;
  const fault = found ?? (isHere ? recallFault(state) : null);
  return { fault, obstacle: findObstacle(state, isHere) };
}

/** The reason why this node would serve worse than its peer, for people; null: none is known. */
export function explainNotReady(state: AgentState): string | null {
  const { fault, obstacle } = judgeStandby(state, true);
  if (fault !== null) return describeServiceCause(fault, state.identity.local.name);
  return obstacle === null || obstacle.isShared ? null : obstacle.problem;
}

/**
 * The peer's view ends with its agent, just when it is needed. So a fault stands until this host's
 * own probe changes; a closed port, which only the peer can probe, until the agents meet.
 */
function recallFault({ faultAtLoss: fault, serviceWatch }: AgentState): ServiceCause | null {
  if (fault === null || isWay(fault)) return fault;
  const present = serviceWatch.here.probeStates.get(subjectKey(fault.subject));
  return present?.outcome === fault.outcome ? fault : null;
}

function findObstacle(state: AgentState, isHere: boolean): StandbyVerdict["obstacle"] {
  const { cib, identity, inspections } = state;
  const checked = (isHere ? inspections.here : inspections.there)?.inspection.resources ?? [];
  const { name } = isHere ? identity.local : identity.peer;
  const down = listPathTroubles(state).find(({ node, kind }) => node === name && kind === "down");
  if (down !== undefined) return { problem: down.text };
  const wait = listDiskWaits(state).find((one) => one.isHere === isHere);
  if (wait !== undefined) return { problem: `${wait.resource} waits for its disk` };
  const starved = listStarved(state).find((one) => one.isHere === isHere);
  if (starved !== undefined) return { problem: `${starved.resource} takes no connections` };
  // The last inspection may include resources that were deleted since.
  const exists = (resource: string) => listPrimitives(cib).some(({ id }) => id === resource);
  const blocking = checked.flatMap(({ resource, findings }) =>
    findings.filter(({ severity }) => severity === "blocks" && exists(resource)),
  );
  return blocking.find(({ isShared }) => !isShared) ?? blocking[0] ?? null;
}
