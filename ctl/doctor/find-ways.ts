/** Finds the ways between the hosts: by cluster.yaml, or by the addresses that were typed. */

import { existsSync, readFileSync } from "node:fs";
import { isIPv6 } from "node:net";
import { hostname, networkInterfaces } from "node:os";
import { join } from "node:path";
import { parseCib } from "../../agent/core/configuration/index.ts";
import type { Finding } from "../../agent/core/model/index.ts";
import { type ClusterConfig, listPrimitives, renderProblem } from "../../agent/core/model/index.ts";
import { CLUSTER_LIMITS, findLocalNode } from "../../agent/wire/index.ts";
import {
  addressFamily,
  asObject,
  canonicalAddress,
  digestText,
  findAgentPath,
  findBuiltInServer,
  findNamedPath,
  isAddressName,
  isMulticast,
  PATHS,
  parseJson,
} from "../../base/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import { refused } from "../ctl-error.ts";
import { clusterFilePaths, parseConfigText, readHost } from "../host/cluster-texts.ts";
import { resolveNodes } from "../host/resolve-nodes.ts";
import type { Paths } from "../paths.ts";
import type { NicLook } from "./doctor-facts.ts";
import { doctorFinding } from "./doctor-finding.ts";
import { localAddressTo, type Way } from "./meet-peer.ts";

/** Bytes of an IP header and a UDP header. */
const HEADER_BYTES = { ipv4: 28, ipv6: 48 } as const;

export interface PeerLink {
  readonly local: string;
  readonly peer: string;
}

/** The cluster as this host's files describe it. */
export interface KnownCluster {
  readonly config: ClusterConfig;
  readonly digest: string;
  /** The addresses of its resources; empty if the stored configuration cannot be read. */
  readonly virtualAddresses: readonly string[];
  /** Those of them that ARP can ask for. */
  readonly askedAddresses: readonly string[];
  /** Those whose connections pass a tunnel in a planned move. */
  readonly tunnelled: readonly string[];
  /** The `statusurl` of each httpd resource that has one; likewise. */
  readonly statusUrls: readonly URL[];
  /** The types of the agents of its resources; likewise. */
  readonly agentTypes: readonly string[];
}

/** Reads the files of the cluster; null: there is none yet. Throws for a damaged cluster.yaml. */
export async function readCluster({ etc, lib }: Paths): Promise<KnownCluster | null> {
  const path = clusterFilePaths(etc).config;
  if (!existsSync(path)) return null;
  const text = readFileSync(path, "utf8");
  const config = await parseConfigText(text);
  return { config, digest: digestText(text), ...readResources(lib) };
}

export function readResources(lib: string): Omit<KnownCluster, "config" | "digest"> {
  // The file is unreadable if no agent has run yet, or for a user other than root.
  const record = parseJson(readText(join(lib, "cib.json")));
  const parsed = parseCib(asObject(record)["content"] ?? null);
  const primitives = parsed.kind === "cib" ? listPrimitives(parsed.cib) : [];
  const valuesOf = (is: (type: string) => unknown, name: string): readonly string[] =>
    primitives.flatMap(({ agent, parameters }) => (is(agent.type) ? (parameters[name] ?? []) : []));
  const addresses = valuesOf(isAddressName, "ip").filter((each) => addressFamily(each) !== null);
  const hasPath = primitives.some(({ agent, parameters }) => {
    return !PATHS[findNamedPath(parameters) ?? findAgentPath(agent.type) ?? "segment"]
      .isArpEvidence;
  });
  return {
    virtualAddresses: addresses,
    tunnelled: primitives.flatMap(({ agent, parameters }) => {
      const path = isAddressName(agent.type) ? findNamedPath(parameters) : null;
      return path === "api" || path === "routed" ? (parameters["ip"] ?? []) : [];
    }),
    askedAddresses: hasPath ? [] : addresses,
    statusUrls: valuesOf(findBuiltInServer, "statusurl")
      .filter((each) => /^https?:/i.test(each) && URL.canParse(each))
      .map((each) => new URL(each)),
    agentTypes: primitives.map(({ agent }) => agent.type),
  };
}

/** The links as this host sees them; a finding if this host is not one of the nodes. */
export function linksOf(config: ClusterConfig): readonly PeerLink[] | Finding {
  const own = findLocalNode(config, readHost());
  if ("code" in own) {
    const given = { node: hostname(), text: renderProblem(own), fix: "lbctl cluster join -" };
    return doctorFinding("not-a-node", given);
  }
  const other = config.nodes.find(({ name }) => name !== own.name);
  return own.addresses.flatMap((local, link) => {
    const peer = other?.addresses[link];
    return peer === undefined ? [] : [{ local, peer }];
  });
}

/** The links to addresses or names that a person typed. Throws for any that is not another host. */
export async function linksTo(peers: readonly string[]): Promise<readonly PeerLink[]> {
  const { linksMax } = CLUSTER_LIMITS;
  if (peers.length > linksMax) {
    throw refused(`--peer: ${peers.length} addresses; expected one per link, at most ${linksMax}`);
  }
  const [node] = await resolveNodes(
    [{ name: peers[0] ?? "", addresses: peers }],
    "type its address",
  );
  const own = Object.values(networkInterfaces()).flatMap((all = []) => all);
  const links: PeerLink[] = [];
  for (const peer of node?.addresses ?? []) {
    const wanted = canonicalAddress(peer);
    const isOwn = own.some(({ address }) => canonicalAddress(address) === wanted);
    const isNoHost = isMulticast(peer) || /^(?:0\.|127\.|255\.)/.test(peer) || /^::1?$/.test(peer);
    if (isOwn || isNoHost) {
      const what = isOwn ? "is an address of this host" : "is not a host address";
      throw refused(`--peer ${peer}: ${what}; expected an address of the other host`);
    }
    if (links.some((link) => canonicalAddress(link.peer) === wanted)) {
      throw refused(`--peer ${peer}: given twice; expected a different address for each link`);
    }
    links.push({ local: await localAddressTo(peer), peer });
  }
  return links;
}

/** Two ways per link: tokens, by multicast where that is configured, and messages. */
export function waysOf(
  links: readonly PeerLink[],
  { port, group }: { readonly port: number; readonly group: string | null },
  nics: readonly NicLook[],
): readonly Way[] {
  return links.flatMap(({ local, peer }) => {
    const nic = nics.find(({ addresses }) => addresses.some(({ ip }) => ip === local));
    const header = isIPv6(local) ? HEADER_BYTES.ipv6 : HEADER_BYTES.ipv4;
    const common = { local, peer, bytesMax: nic === undefined ? 0 : nic.mtu - header };
    return [
      { ...common, port, group },
      { ...common, port: port + 1, group: null },
    ];
  });
}
