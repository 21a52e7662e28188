/** Warnings about a standby that could take an address, and could not answer its clients. */

import { groupBy, rememberRecent } from "../../../../base/index.ts";
import { findMissingWay, type RoutedPair, routesNameOf } from "../../inspection/index.ts";
import {
  type Cib,
  type Finding,
  findingOfObstacle,
  fitsDriftEntry,
  isAddressAgent,
  listPrimitives,
  type ReadinessStatus,
  type ResourceStatus,
  readProperty,
  splitDriftEntries,
} from "../../model/index.ts";
import { isStoppedHere } from "../queries/inspected.ts";
import type { AgentState } from "../state/agent-state.ts";

/** The readiness of a node, with a warning for each route or rule that it lacks. */
export function withMissingWays(
  state: AgentState,
  readiness: ReadinessStatus,
  resources: readonly ResourceStatus[],
): ReadinessStatus {
  // The service watch has found the same fault, or a worse one.
  if (readiness.findings.some(({ code }) => code === "standby-cannot-serve")) return readiness;
  const missing = resources.filter(
    ({ nodes }) => nodes.length > 0 && !nodes.includes(readiness.node),
  );
  const found = findMissingWays(state, readiness.node, missing);
  return found.length === 0
    ? readiness
    : { ...readiness, findings: [...readiness.findings, ...found] };
}

/** True while this node lacks a way back from an address that it does not have. */
export function lacksWayBack(state: AgentState): boolean {
  const missing = listPrimitives(state.cib)
    .filter(({ id, agent }) => isAddressAgent(agent) && isStoppedHere(state, id))
    .map(({ id, parameters }) => ({ id, address: parameters["ip"] ?? "" }));
  return findMissingWays(state, state.identity.local.name, missing).length > 0;
}

function findMissingWays(
  { inspections, identity, cib }: AgentState,
  node: string,
  missing: readonly Pick<ResourceStatus, "id" | "address">[],
): readonly Finding[] {
  const isHere = node === identity.local.name;
  const [own, other] = [inspections.here, inspections.there].map((one) => one?.inspection.routing);
  const [standby, active] = isHere ? [own, other] : [other, own];
  if (!standby || !active || mayAddRoutes(cib)) return [];
  const activeName = (isHere ? identity.peer : identity.local).name;
  const ignored = splitDriftEntries(readProperty(cib.properties, "drift-ignore"));
  const findOnce = openComparison({ activeName, active, standby });
  const found = missing.flatMap(({ id, address }) => {
    const fact = { kind: "sysctl", name: routesNameOf(id) } as const;
    if (!address || ignored.some((one) => fitsDriftEntry(one, fact))) return [];
    const obstacle = findOnce.find(address);
    return obstacle === null ? [] : { id, obstacle };
  });
  // Addresses that lack the same route need one warning.
  return [...groupBy(found, ({ obstacle }) => obstacle.remedy).values()].flatMap(([first]) =>
    first === undefined ? [] : findingOfObstacle(node, first.id, first.obstacle),
  );
}

/** True if a resource moves with the service that may add routes or rules of its own. */
function mayAddRoutes(cib: Cib): boolean {
  const resources = cib.resources.filter(({ kind }) => kind !== "clone");
  return listPrimitives({ ...cib, resources }).some(
    ({ agent }) => agent.type === "Route" || agent.type === "notify",
  );
}

/** Each status asks for the comparison, which changes only with an inspection. */
const openComparison = rememberRecent(
  2,
  (pair: RoutedPair) => {
    const known = new Map<string, ReturnType<typeof findMissingWay>>();
    const find = (address: string) => {
      if (!known.has(address)) known.set(address, findMissingWay(pair, address));
      return known.get(address) ?? null;
    };
    return { pair, find };
  },
  ({ pair }, asked) => pair.active === asked.active && pair.standby === asked.standby,
);
