import { parseBoolean } from "../../../../base/index.ts";
import type { DeployedServer } from "../../deployment/index.ts";
import { type ResourceId, splitDriftEntries, withoutNumber } from "../../model/index.ts";
import { listPrimitivesFor, metaAt, planOperationOn } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isActive } from "./active.ts";
import { cloneOf, expandResource } from "./clone-instances.ts";
import { propertiesOf, viewAt } from "./effective-values.ts";
import { isWorkUnderWay } from "./inspected.ts";
import { hasPeer, isMeetingOver } from "./ring-members.ts";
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
  const hello = hasPeer(state) ? state.meeting.peerHello : null;
  return {
    order: { ...order, resource: id },
    peerIs: hello === null ? "away" : hello.deploys === true ? "member" : "older",
    isSettled: state.survey === "done" && state.dc !== null && isMeetingOver(state),
    isBusy: isWorkUnderWay(state),
    isCloned: cloneOf(cib, id) !== null,
    runsOn: nodesOf(id),
    addresses: addresses.map(({ parameters }) => parameters["ip"] ?? ""),
    holders: addresses.flatMap((one) => nodesOf(one.id)),
    handsOver: addresses.every((one) =>
      parseBoolean(metaAt(cib, one.id, wallMs)["allow-migrate"] ?? ""),
    ),
    paths: (properties["service-watch-paths"] ?? "").split(/\s+/).filter((one) => /^\//.test(one)),
    ignored: splitDriftEntries(properties["drift-ignore"] ?? ""),
  };
}
