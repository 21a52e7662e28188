/**
 * A server that runs on both nodes and hangs on one: the resources that depend on it go to the
 * other node first, and the copy that hangs is stopped and started again after that. A server that
 * hangs may take the whole timeout of a stop to end, and clients need not wait for that if another
 * copy answers.
 */

import { type Instant, OCF_STATUS } from "../../../../base/index.ts";
import { isFailure } from "../../history/index.ts";
import {
  type Cib,
  INFINITY_SCORE,
  type LocationConstraint,
  type NodeHistory,
  ownConstraintId,
  primitivesOf,
  type Resource,
  type ResourceId,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { SlowServer } from "../state/checks-part.ts";
import { hasSucceeded, newestRecordOf } from "./active.ts";
import { cloneOf, findPrimitive, isForEveryNode } from "./clone-instances.ts";
import { isAutoRecovering } from "./effective-values.ts";
import { hasPeer } from "./ring-members.ts";
import { avoidPeer } from "./unsteady-peer.ts";

/** A copy that fails this soon after its recovery is not worth another try with clients waiting. */
const AGAIN_WITHIN_MS = 60_000;

/**
 * The configuration with temporary constraints: a copy that hangs, starts slowly or keeps ending is
 * banned from its node, and resources avoid a node whose agent keeps crashing. Meanwhile there are
 * no handovers, in which both nodes hold the address: its connections are not worth that.
 */
export function withoutTroubledPlaces(state: AgentState, now: Instant): Cib {
  const { cib } = state;
  const hanging = state.slowServers.flatMap((slow) => keepAway(state, slow));
  const starting = state.slowStarts.flatMap((slow) => stayAway(state, slow, "starting"));
  const ending = listEndingAgain(state, now).flatMap((copy) => stayAway(state, copy, "ending"));
  const away = [...hanging, ...starting, ...ending, ...avoidPeer(state)];
  if (away.length === 0) return cib;
  const constraints = [...cib.constraints, ...away];
  return { ...cib, constraints, resources: cib.resources.map(withoutHandover) };
}

/** Copies that have just failed again, while the other copy has been well for as long. */
function listEndingAgain(
  state: AgentState,
  now: Instant,
): readonly Pick<SlowServer, "resource" | "isHere">[] {
  const { cib, localHistory, peerHistory } = state;
  return [true, false].flatMap((isHere) => {
    const [own, other] = isHere ? [localHistory, peerHistory] : [peerHistory, localHistory];
    return own.failcounts.flatMap(({ resource, operation, count }) => {
      if (operation !== "monitor" || count < 2 || !hasFailedAfterStart(own, resource)) return [];
      const isOtherFailing = other.failcounts.some(
        (one) => one.resource === resource && now - one.lastFailureAt < AGAIN_WITHIN_MS,
      );
      const isBetter = hasPeer(state) && isWell(other, resource) && !isOtherFailing;
      const isMeant = isBetter && isForEveryNode(cib, resource) && isAutoRecovering(state, now);
      return isMeant ? [{ resource, isHere }] : [];
    });
  });
}

function hasFailedAfterStart(history: NodeHistory, id: ResourceId): boolean {
  const newest = newestRecordOf(history, id);
  const records = history.resources.find(({ resource }) => resource === id)?.records;
  const start = records?.find(({ operation }) => operation === "start");
  if (newest?.operation !== "monitor" || start === undefined || !isFailure(newest)) return false;
  return newest.changedAt - start.changedAt < AGAIN_WITHIN_MS;
}

function withoutHandover(resource: Resource): Resource {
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

function keepAway(
  { cib, identity, localHistory, peerHistory, slowServers }: AgentState,
  { resource, isHere }: SlowServer,
): readonly LocationConstraint[] {
  const [own, other] = isHere ? [localHistory, peerHistory] : [peerHistory, localHistory];
  if (!isForEveryNode(cib, resource) || !isFailingThere(own, resource)) return [];
  const isOtherSlow = slowServers.some(
    (slow) => slow.resource === resource && slow.isHere !== isHere,
  );
  if (isOtherSlow || !isWell(other, resource)) return [];
  return stayAway({ cib, identity }, { resource, isHere }, "hanging");
}

function stayAway(
  { cib, identity }: Pick<AgentState, "cib" | "identity">,
  { resource, isHere }: Pick<SlowServer, "resource" | "isHere">,
  cause: "hanging" | "starting" | "ending",
): readonly LocationConstraint[] {
  const primitive = findPrimitive(cib, resource);
  const clone = primitive === null ? null : cloneOf(cib, primitive.id);
  if (clone === null) return [];
  const { name: node } = isHere ? identity.local : identity.peer;
  const id = ownConstraintId(resource, cause, node);
  return [{ kind: "location", id, resource: clone.clone.id, node, score: -INFINITY_SCORE }];
}

/** True when the last thing known of the resource is that it was started, or passed its monitor. */
export function isWell(history: NodeHistory, resource: ResourceId): boolean {
  const newest = newestRecordOf(history, resource);
  if (newest === null || newest.operation === "stop") return false;
  const { outcome } = newest;
  const isThere = outcome.kind === "exited" && outcome.status !== OCF_STATUS.notRunning;
  return isThere && !isFailure(newest);
}
