/** The servers among the resources, for deployments and for systemd. */

import { type Instant, parseBoolean } from "../../../../base/index.ts";
import { readBoolean } from "../../configuration/index.ts";
import type { DeployedServer } from "../../deployment/index.ts";
import {
  listClusterMounts,
  type ResourceId,
  readProperty,
  splitDriftEntries,
  withoutNumber,
} from "../../model/index.ts";
import {
  describePresent,
  listPrimitivesFor,
  metaAt,
  planOperationOn,
} from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isActive } from "./active.ts";
import { schedulerInput } from "./ask-scheduler.ts";
import {
  cloneOf,
  expandResource,
  metaOf,
  propertiesOf,
  runsEverywhere,
  viewAt,
} from "./effective-values.ts";
import { isWorkUnderWay } from "./inspected.ts";
import { hasMetPeer, hasPeer, isMeetingOver } from "./ring-members.ts";
import { hasData } from "./stateful-units.ts";
import { listWatchedIds } from "./watched-service.ts";

/** The facts that a deployment needs of a primitive or its clone; null: it is not one resource. */
export function describeDeployed(
  state: AgentState,
  resource: ResourceId,
  wallMs: number,
): DeployedServer | null {
  const { cib, localHistory, peerHistory } = state;
  const [id, other] = new Set(expandResource(cib, resource).map(withoutNumber));
  const view = viewAt(state, wallMs);
  const order = id === undefined || other !== undefined ? null : planOperationOn(view, id, "probe");
  if (id === undefined || order === null) return null;
  const nodesOf = (wanted: ResourceId) =>
    (hasPeer(state) ? [localHistory, peerHistory] : [localHistory])
      .filter(({ resources }) =>
        resources.some((one) => withoutNumber(one.resource) === wanted && isActive(one)),
      )
      .map(({ node }) => node);
  const ids = listWatchedIds(state);
  const addresses = listPrimitivesFor(view).filter((one) => ids.has(one.id));
  const properties = propertiesOf(state, wallMs - state.wallAheadMs);
  return {
    order: { ...order, resource: id },
    peerIs: hasMetPeer(state) ? "member" : "away",
    isSettled: state.survey === "done" && state.dc !== null && isMeetingOver(state),
    isBusy: isWorkUnderWay(state),
    isCloned: cloneOf(cib, id) !== null,
    ...(hasData(state, id) && { hasData: true }),
    runsOn: nodesOf(id),
    addresses: addresses.map(({ parameters }) => parameters["ip"] ?? ""),
    holders: addresses.flatMap((one) => nodesOf(one.id)),
    handsOver: addresses.every((one) =>
      parseBoolean(metaAt(cib, one.id, wallMs)["allow-migrate"] ?? ""),
    ),
    paths: readProperty(properties, "service-watch-paths"),
    protectsEdits: readBoolean(
      metaAt(cib, id, wallMs),
      "protect-edits",
      readProperty(properties, "protect-edits"),
    ),
    peerCannotRenew: (state.inspections.there?.inspection.resources ?? []).some(({ notes }) =>
      notes?.some(({ kind }) => kind === "renewal-broken"),
    ),
    clusterMounts: listClusterMounts(listPrimitivesFor(view)),
    ignored: splitDriftEntries(readProperty(properties, "drift-ignore")),
  };
}

// Which servers run in systemd units, and what a stop of such a unit by others means.

/** True when the resource's server belongs in a systemd unit, on a host that has systemd. */
export function belongsInUnit(state: AgentState, id: ResourceId, now: Instant): boolean {
  const byDefault = readProperty(propertiesOf(state, now), "server-units");
  return readBoolean(metaOf(state, id, now), "server-unit", byDefault);
}

/**
 * `aside`: the other host has a copy, and gets the addresses first. `inPlace`: a move would
 * interrupt clients for longer than the restart. Null: the cluster leaves the resource alone.
 */
export function planUnitStop(
  state: AgentState,
  id: ResourceId,
  now: Instant,
): "aside" | "inPlace" | null {
  const { name } = state.identity.local;
  const found = describePresent(schedulerInput(state, now)).find(
    ({ resource, activeOn }) => resource === id && activeOn.includes(name),
  );
  if (found === undefined || found.unmanagedOn.includes(name)) return null;
  return runsEverywhere(state.cib, withoutNumber(id)) ? "aside" : "inPlace";
}
