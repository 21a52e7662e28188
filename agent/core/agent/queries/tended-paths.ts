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

/** Empty on a plain segment. An agent of a provider counts only beside an address with a lease. */
export function listTendedPaths(state: AgentState, now: Instant): readonly TendedPath[] {
  const view = viewOf(state, now);
  const addresses = listAddresses(view);
  const named = addresses.filter(({ parameters }) => {
    return !PATHS[findNamedPath(parameters) ?? "segment"].isArpEvidence;
  });
  const others = addresses.length === 0 ? [] : listPathResources(state, now);
  const ids = [...named, ...others.filter(({ path }) => path === "api")].map(({ id }) => id);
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
