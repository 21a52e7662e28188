import type { ClusterStatus, ResourceStatus } from "./status.ts";

/** The nodes on which a resource runs. A start under way is left out: it may still fail. */
export function listStartedNodes({ nodes, places }: ResourceStatus): readonly string[] {
  const starting = places.filter(({ role }) => role === "Starting");
  return nodes.filter((node) => starting.every((place) => place.node !== node));
}

/** The nodes that have an address, and run the server that clients ask for there; sorted. */
export function listServingNodes({
  resources,
  findings,
}: Pick<ClusterStatus, "resources" | "findings">): readonly string[] {
  const holders = resources.flatMap((one) => (one.address ? listStartedNodes(one) : []));
  return [...new Set(holders)].filter((name) => !lacksServer({ findings }, name)).sort();
}

/** True for a node that has an address without the server that clients ask for there. */
export function lacksServer({ findings }: Pick<ClusterStatus, "findings">, name: string): boolean {
  return findings.some(
    ({ code, node }) => node === name && (code === "address-unserved" || code === "address-alone"),
  );
}
