import { canonicalAddress } from "../../../base/index.ts";
import type { ClusterConfig, ClusterNode, Problem } from "../../core/model/index.ts";

/** The name and the addresses of a host. */
export interface HostIdentity {
  readonly hostName: string;
  /** Addresses of its interfaces. */
  readonly addresses: readonly string[];
}

/**
 * Finds this host among the configured nodes: by its addresses, or else by its host name, with or
 * without the domain. Returns a problem when no node matches, or when name and addresses disagree.
 */
export function findLocalNode(config: ClusterConfig, host: HostIdentity): ClusterNode | Problem {
  const local = new Set(host.addresses.map(canonicalAddress));
  const byAddress = config.nodes.filter(({ addresses }) =>
    addresses.some((address) => local.has(canonicalAddress(address))),
  );
  const names = [host.hostName, host.hostName.split(".")[0]];
  const byName = config.nodes.filter(({ name }) => names.includes(name));
  const [named] = byName;
  const [addressed] = byAddress;
  if (byAddress.length === 1 && addressed !== undefined) {
    if (named === undefined || named.name === addressed.name) return addressed;
    const found = `host name ${host.hostName}, addresses of ${addressed.name}`;
    return problem(found, "host name and addresses must be those of the same node");
  }
  if (named !== undefined) return named;
  if (byAddress.length > 1) {
    return problem("addresses of both nodes", "each node must be a separate host");
  }
  const known = config.nodes.map(({ name, addresses }) => `${name} (${addresses.join(", ")})`);
  const expected = `must be one of the nodes ${known.join(" and ")}, by host name or address`;
  return problem(`host ${host.hostName}`, expected);
}

function problem(found: string, expected: string): Problem {
  return { code: "not-a-node", path: "this host", found, expected };
}
