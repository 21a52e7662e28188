/** The paths that this node looks after between operations, and its part in each. */
import { findNamedPath, type Instant, PATHS } from "../../../../base/index.ts";
import {
  isAddressAgent,
  type NodeHistory,
  type OperationRequest,
  type ResourceId,
} from "../../model/index.ts";
import { planOperationOn } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { hasSucceeded, isActive, newestRecord } from "./active.ts";
import { listAddresses } from "./addresses-elsewhere.ts";
import { listUnmanaged } from "./ask-scheduler.ts";
import { viewOf } from "./effective-values.ts";
import { listPathResources } from "./network-paths.ts";
import { hasPeer } from "./ring-members.ts";

/**
 * `owner`: clients belong here. `unmanaged`: they do, and nothing may be changed. `leaving`: the
 * target of a handover has them, and this node finishes its connections. `moving`: an operation or
 * a plan decides.
 */
export type PathRole = "owner" | "unmanaged" | "standby" | "leaving" | "moving";

/** A resource with a path that needs more than announcements. */
export interface TendedPath {
  /** Its start, whose timeout also limits each look. */
  readonly order: OperationRequest;
  readonly role: PathRole;
  readonly ranksOwners: boolean;
}

/** The resources that move an address at a provider. They count only beside one with a lease. */
export function listProviderPaths(state: AgentState, now: Instant): readonly ResourceId[] {
  if (listAddresses(viewOf(state, now)).length === 0) return [];
  return listPathResources(state, now).flatMap(({ id, path }) => (path === "api" ? id : []));
}

/** Empty on a plain segment. */
export function listTendedPaths(state: AgentState, now: Instant): readonly TendedPath[] {
  const view = viewOf(state, now);
  const named = listAddresses(view).filter(({ parameters }) => {
    return !PATHS[findNamedPath(parameters) ?? "segment"].isArpEvidence;
  });
  const ids = [...named.map(({ id }) => id), ...listProviderPaths(state, now)];
  const unmanaged = ids.length === 0 ? new Set() : listUnmanaged(state, now);
  return ids.flatMap((id) => {
    const order = planOperationOn(view, id, "start");
    if (order === null) return [];
    const role = findRole(state, id);
    const path = isAddressAgent(order.agent) ? findNamedPath(order.parameters) : null;
    const { ranksOwners } = PATHS[path ?? "api"];
    return { order, role: role === "owner" && unmanaged.has(id) ? "unmanaged" : role, ranksOwners };
  });
}

function findRole(state: AgentState, id: ResourceId): PathRole {
  if (state.survey !== "done" || state.isDropping) return "moving";
  const here = lastOf(state.localHistory, id);
  const there = hasPeer(state) ? lastOf(state.peerHistory, id) : null;
  if (here === null) return "standby";
  if (!hasSucceeded(here)) return "moving";
  if (here.operation !== "migrate_to") return there === null ? "owner" : "moving";
  return there?.operation === "migrate_from" && hasSucceeded(there) ? "leaving" : "moving";
}

/** The newest operation of a resource that may be active. */
function lastOf({ resources }: NodeHistory, id: ResourceId) {
  const entry = resources.find(({ resource }) => resource === id);
  return entry !== undefined && isActive(entry) ? newestRecord(entry) : null;
}
