import {
  type Cib,
  type ClusterStatus,
  isAddressAgent,
  listPrimitives,
  primitivesOf,
  type ResourceId,
} from "../model/index.ts";
import type { OutageFacts, TopLevel } from "./find-outages.ts";

/** Facts about outages that come from the status and the configuration, not from events. */
export function outageFacts(cib: Cib, resources: ClusterStatus["resources"]): OutageFacts {
  const tops = topLevels(cib);
  const address = listPrimitives(cib).find(({ agent }) => isAddressAgent(agent));
  return {
    address: address && tops.get(address.id)?.id,
    topLevelOf: (resource) => tops.get(resource) ?? null,
    // Clients do not miss a fence device.
    activeNow: new Map(
      resources
        .filter(({ agent }) => !agent.startsWith("stonith:"))
        .map(({ id, nodes }) => [id, nodes]),
    ),
  };
}

/** The top-level resource of each primitive; a top-level resource maps to itself. */
function topLevels(cib: Cib): ReadonlyMap<ResourceId, TopLevel> {
  return new Map(
    cib.resources.flatMap((resource) => {
      const top = { id: resource.id, isClone: resource.kind === "clone" };
      const ids = [resource.id, ...primitivesOf(resource).map(({ id }) => id)];
      return ids.map((id) => [id, top] as const);
    }),
  );
}
