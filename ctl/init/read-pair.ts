/** An existing cluster, in the terms of `init` and `join`. */
import {
  type Cib,
  type ClusterConfig,
  listPrimitives,
  primitivesOf,
  renderResourceAgentName,
} from "../../agent/core/model/index.ts";
import { assert, identifyServer, isAddressName, serverNamed } from "../../base/index.ts";
import type { PeerLink } from "../doctor/find-ways.ts";
import { readClusterConfig, requireLocalNode } from "../host/cluster-texts.ts";
import type { Paths } from "../paths.ts";
import type { NamedServer } from "./look-at-servers.ts";
import { type AddressRecipe, SERVER_NAMES } from "./recipe.ts";

export type Pair = ReturnType<typeof pairOf>;

/** The nodes and links as this host sees them. Throws if it is neither node. */
export function pairOf(config: ClusterConfig) {
  const local = requireLocalNode(config);
  const peer = config.nodes.find(({ name }) => name !== local.name);
  assert(peer !== undefined, "a cluster has two nodes");
  const links: readonly PeerLink[] = local.addresses.map((own, at) => ({
    local: own,
    peer: peer.addresses[at] ?? "",
  }));
  return { config, local, peer, links };
}

export async function readPair({ etc }: Paths): Promise<Pair> {
  return pairOf(await readClusterConfig(etc));
}

/** The servers, each with the id of its clone; "": it runs on one host only. */
export function listServers(cib: Cib | null): readonly (NamedServer & { clone: string })[] {
  return (cib?.resources ?? []).flatMap((resource) =>
    primitivesOf(resource).flatMap(({ id, agent, parameters }) => {
      const type = renderResourceAgentName(agent);
      const server = identifyServer({ agent, parameters });
      const name =
        server?.kind === "unit"
          ? server.name
          : SERVER_NAMES.find((one) => serverNamed(one).agent === type);
      const clone = resource.kind === "clone" ? resource.id : "";
      return name === undefined ? [] : [{ id, name, parameters, clone }];
    }),
  );
}

export function listAddresses(cib: Cib | null): readonly AddressRecipe[] {
  return (cib === null ? [] : listPrimitives(cib))
    .filter(({ agent }) => isAddressName(agent.type))
    .map(({ id, parameters }) => ({
      id,
      ip: parameters["ip"] ?? "",
      nic: parameters["nic"] ?? "",
    }));
}
