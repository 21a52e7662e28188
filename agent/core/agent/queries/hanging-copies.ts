/**
 * A server that runs on both nodes and hangs on one: the resources that depend on it go to the
 * other node first, and the copy that hangs is stopped and started again after that. A server that
 * hangs may take the whole timeout of a stop to end, and clients need not wait for that if another
 * copy answers. A server with data is always restarted in place.
 */

import { type Instant, OCF_STATUS } from "../../../../base/index.ts";
import { isFailure } from "../../history/index.ts";
import {
  type Cib,
  isPeerBetter,
  type NodeHistory,
  primitivesOf,
  type Resource,
  type ResourceId,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { SlowServer } from "../state/checks-part.ts";
import { hasSucceeded, latestResultOf, newestRecordOf } from "./active.ts";
import { isAutoRecovering, isForEveryNode } from "./effective-values.ts";
import { hasPeer } from "./ring-members.ts";
import { keepsAddresses } from "./stateful-units.ts";

/** A copy that fails this soon after its recovery is not worth another try with clients waiting. */
const AGAIN_WITHIN_MS = 60_000;

/** Copies that have failed while their clients waited, where the other copy works. */
export function listHanging(state: AgentState) {
  const { cib, localHistory, peerHistory, slowServers } = state;
  return slowServers.filter(({ resource, isHere }) => {
    if (keepsAddresses(state, resource)) return false;
    const [own, other] = isHere ? [localHistory, peerHistory] : [peerHistory, localHistory];
    const isOtherSlow = slowServers.some(
      (one) => one.resource === resource && one.isHere !== isHere,
    );
    const here = isFailingThere(own, resource) ? [resource] : [];
    const there = isOtherSlow || !isWell(other, resource) ? [resource] : [];
    return isForEveryNode(cib, resource) && isPeerBetter({ here, there });
  });
}

/** Copies that have just failed again, while the other copy has been well for as long. */
export function listCrashing(
  state: AgentState,
  now: Instant,
): readonly Pick<SlowServer, "resource" | "isHere">[] {
  const { cib, localHistory, peerHistory } = state;
  return [true, false].flatMap((isHere) => {
    const [own, other] = isHere ? [localHistory, peerHistory] : [peerHistory, localHistory];
    return own.failcounts.flatMap(({ resource, operation, count }) => {
      if (operation !== "monitor" || count < 2 || !hasFailedAfterStart(own, resource)) return [];
      const isOtherWell = isWell(other, resource) && !hasJustFailed(other, resource, now);
      const there = hasPeer(state) && isOtherWell ? [] : [resource];
      const isBetter = isPeerBetter({ here: [resource], there });
      const isMeant = isBetter && isForEveryNode(cib, resource) && isAutoRecovering(state, now);
      return isMeant && !keepsAddresses(state, resource) ? [{ resource, isHere }] : [];
    });
  });
}

/** True for a copy that has failed so lately that it is no better place. */
export function hasJustFailed({ failcounts }: NodeHistory, id: ResourceId, now: Instant): boolean {
  return failcounts.some((one) => one.resource === id && now - one.lastFailureAt < AGAIN_WITHIN_MS);
}

function hasFailedAfterStart(history: NodeHistory, id: ResourceId): boolean {
  const newest = newestRecordOf(history, id);
  const records = history.resources.find(({ resource }) => resource === id)?.records;
  const start = records?.find(({ operation }) => operation === "start");
  if (newest?.operation !== "monitor" || start === undefined || !isFailure(newest)) return false;
  return newest.changedAt - start.changedAt < AGAIN_WITHIN_MS;
}

/** The resource, to be moved by a stop and a start. */
export function withoutHandover(resource: Resource): Resource {
  if (resource.kind === "clone") return resource;
  const meta = { ...resource.meta, "allow-migrate": "false" };
  if (resource.kind === "primitive") return { ...resource, meta };
  const members = resource.members.map((one) => {
    return { ...one, meta: { ...one.meta, "allow-migrate": "false" } };
  });
  return { ...resource, meta, members };
}

/**
 * The configuration without handovers of resources whose stop from a former ring is under way. If
 * that stop fails, the handover behind it would add a second owner beside one that cannot let go.
 */
export function withoutHandoversBehindStops(state: AgentState, cib: Cib): Cib {
  const stopping = [...state.localHistory.resources, ...state.peerHistory.resources]
    .filter(({ records }) =>
      records.some(({ operation, outcome }) => operation === "stop" && outcome.kind === "pending"),
    )
    .map(({ resource }) => resource);
  if (stopping.length === 0) return cib;
  const resources = cib.resources.map((whole) =>
    primitivesOf(whole).some(({ id }) => stopping.includes(id)) ? withoutHandover(whole) : whole,
  );
  return { ...cib, resources };
}

/**
 * True when the last monitor found the resource there and failing, and no stop has succeeded since.
 */
export function isFailingThere(history: NodeHistory, resource: ResourceId): boolean {
  const newest = newestRecordOf(history, resource);
  if (newest === null) return false;
  const { operation, outcome } = newest;
  if (operation === "stop") return !hasSucceeded(newest);
  const isGone = outcome.kind === "exited" && outcome.status === OCF_STATUS.notRunning;
  return operation === "monitor" && isFailure(newest) && !isGone;
}

/** True for a resource of this node that has failed while its clients waited. */
export function hangsHere(
  { slowServers, localHistory }: AgentState,
  resource: ResourceId,
): boolean {
  const isSlow = slowServers.some((slow) => slow.isHere && slow.resource === resource);
  return isSlow && isFailingThere(localHistory, resource);
}

/** True when the last thing known of the resource is that it was started, or passed its monitor. */
export function isWell(history: NodeHistory, resource: ResourceId): boolean {
  const newest = newestRecordOf(history, resource);
  if (newest === null || newest.operation === "stop") return false;
  const { outcome } = newest;
  const isThere = outcome.kind === "exited" && outcome.status !== OCF_STATUS.notRunning;
  return isThere && !isFailure(newest) && latestResultOf(history, resource)?.waitsForDisk !== true;
}
