/**
 * `cluster.yaml`, the settings that the nodes need before they can talk, as document and as text.
 * The caller parses the YAML, so that programs which never read the file do not load the parser.
 */

import { createHash } from "node:crypto";
import {
  addressFamily,
  asList,
  asObject,
  canonicalAddress,
  isHostAddress,
  isMulticast,
} from "../../../base/index.ts";
import {
  type ClusterConfig,
  type ClusterNode,
  PROFILE_TOKEN_MS,
  type Problem,
  profileOf,
  type QuorumConfig,
  TOKEN_TIMEOUT_MIN_MS,
} from "../../core/model/index.ts";
import { FileCheck, showFound } from "./file-check.ts";
import { DEVICE_FIELDS, parseDevice, renderDevice } from "./quorum-device.ts";
import { parseWatchdog, renderWatchdog, WATCHDOG_FIELDS } from "./watchdog-section.ts";

/** The two files that both hosts have, with the same bytes. */
export const CLUSTER_FILE_NAMES = { config: "cluster.yaml", authkey: "authkey" } as const;

/** Bounds and defaults of the settings. Times are in milliseconds. */
export const CLUSTER_LIMITS = {
  port: 5405,
  /** The port after it is used, too. */
  portMax: 65_534,
  tokenMinMs: TOKEN_TIMEOUT_MIN_MS,
  tokenMaxMs: 60_000,
  quorumTimeoutMaxMs: 3_600_000,
  linksMax: 2,
} as const;

/** A checked configuration, or everything that is wrong with it. */
export type ClusterFile =
  | { readonly kind: "config"; readonly config: ClusterConfig }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

/** The allowed fields: at the top level, of each node, of `quorum`, and so on. */
export const CLUSTER_FILE_FIELDS = {
  file: [
    "name",
    "nodes",
    "transport",
    "multicast_group",
    "port",
    "profile",
    "token_timeout_ms",
    "quorum",
    "watchdog",
  ],
  node: ["id", "name", "addresses"],
  quorum: ["two_node", "expected_votes", "wait_for_all", "quorum_timeout_ms", "device"],
  device: DEVICE_FIELDS,
  watchdog: WATCHDOG_FIELDS,
} as const;
const PROFILES = ["instant", "fast", "lan", "vm"] as const;
const TRANSPORTS = ["udpu", "udp"] as const;

/** Default for the longest time that a node which starts alone waits for its peer. */
export function quorumTimeoutDefaultMs(tokenTimeoutMs: number): number {
  return 3 * tokenTimeoutMs + 2000;
}

/** The multicast group of a cluster of this name, by the family of its first link. */
export function multicastGroupOf(clusterName: string, family: 4 | 6): string {
  const hash = createHash("sha256").update(clusterName).digest();
  const [high = 0, low = 0] = hash;
  if (family === 4) return `239.192.${high}.${low}`;
  return `ff15::4c42:${((high << 8) | low).toString(16)}`;
}

/**
 * Checks the document of a `cluster.yaml`. Every problem is returned, with its path in the file.
 */
export function parseClusterFile(document: unknown): ClusterFile {
  const check = new FileCheck();
  const root = check.fields("cluster.yaml", document, CLUSTER_FILE_FIELDS.file);
  const clusterName = check.text("name", root["name"]);
  if (clusterName !== "" && !isClusterName(clusterName)) {
    check.refuse("name", clusterName, NAME_RULE);
  }
  const nodes = parseNodes(check, root["nodes"]);
  const transport = check.choice("transport", root["transport"] ?? "udpu", TRANSPORTS);
  const profile = check.choice("profile", root["profile"] ?? "lan", PROFILES);
  const isNamed = root["profile"] !== undefined;
  const tokenTimeoutMs = check.integer(
    "token_timeout_ms",
    root["token_timeout_ms"] ?? PROFILE_TOKEN_MS[profile],
    [CLUSTER_LIMITS.tokenMinMs, CLUSTER_LIMITS.tokenMaxMs],
  );
  const { port: portDefault, portMax } = CLUSTER_LIMITS;
  const port = check.integer("port", root["port"] ?? portDefault, [1, portMax]);
  const quorum = parseQuorum(check, root["quorum"] ?? {}, tokenTimeoutMs);
  const witness = parseDevice(check, asObject(root["quorum"])["device"]);
  const watchdog = parseWatchdog(check, root["watchdog"]);
  const family = addressFamily(nodes[0]?.addresses[0] ?? "") ?? 4;
  const about = { transport, family, clusterName };
  const multicastGroup = parseGroup(check, root["multicast_group"], about);
  if (check.problems.length > 0) return { kind: "refused", problems: check.problems };
  return {
    kind: "config",
    config: {
      clusterName,
      nodes,
      transport,
      multicastGroup,
      port,
      profile: isNamed ? profile : profileOf(tokenTimeoutMs),
      ...(isNamed && tokenTimeoutMs !== PROFILE_TOKEN_MS[profile] && { isProfileOverruled: true }),
      tokenTimeoutMs,
      quorum,
      ...(witness === null ? {} : { witness }),
      ...(watchdog === null ? {} : { watchdog }),
    },
  };
}

export interface YamlDocument {
  readonly errors: readonly { readonly message: string }[];
  /** Throws a ReferenceError for an alias that names nothing. */
  toJS(): unknown;
}

/** The content of a document, or the first thing that is wrong with it, in one line. */
export function readYaml(
  document: YamlDocument,
):
  | { readonly kind: "content"; readonly content: unknown }
  | { readonly kind: "bad"; found: string } {
  const [error] = document.errors;
  if (error !== undefined) return { kind: "bad", found: firstLine(error) };
  try {
    return { kind: "content", content: document.toJS() };
  } catch (thrown) {
    if (thrown instanceof ReferenceError) return { kind: "bad", found: firstLine(thrown) };
    throw thrown;
  }
}

function firstLine({ message }: { readonly message: string }): string {
  return (message.split("\n")[0] ?? "").replace(/:$/, "");
}

/** The text of `cluster.yaml`: the same configuration gives the same bytes on every host. */
export function encodeClusterFile(config: ClusterConfig): string {
  const { quorum, multicastGroup } = config;
  const nodes = config.nodes.flatMap(({ id, name, addresses }) => [
    `  - id: ${id}`,
    `    name: ${JSON.stringify(name)}`,
    `    addresses: [${addresses.map((address) => JSON.stringify(address)).join(", ")}]`,
  ]);
  const group =
    multicastGroup === null
      ? []
      : [
          "# The multicast group of the tokens.",
          `multicast_group: ${JSON.stringify(multicastGroup)}`,
        ];
  return [
    "# What the two nodes of this cluster need before they can talk. The same bytes have to be on",
    "# both hosts: nodes with different files do not take over from each other. After an edit,",
    "# copy the file to the other host and restart lb-agent on both.",
    `name: ${JSON.stringify(config.clusterName)}`,
    "# One address for each link, in the same order on both nodes; at most two links.",
    "nodes:",
    ...nodes,
    "# udpu: unicast, passes everywhere; udp: multicast.",
    `transport: ${config.transport}`,
    ...group,
    "# UDP port of the tokens; messages use the next one. Both have to be open between the nodes.",
    `port: ${config.port}`,
    ...renderToken(config),
    "quorum:",
    "  # With two_node one vote is enough, so that the node that is left goes on.",
    `  two_node: ${quorum.isTwoNode ? 1 : 0}`,
    `  expected_votes: ${quorum.votesExpected}`,
    "  # 1: a node that starts waits for its peer, for ever or until `lbctl quorum unblock`.",
    `  wait_for_all: ${quorum.waitsForAll ? 1 : 0}`,
    ...renderAlone(config),
    ...(config.witness === undefined ? [] : renderDevice(config.witness)),
    ...(config.watchdog === undefined ? [] : renderWatchdog(config.watchdog)),
    "",
  ].join("\n");
}

/** One line or the other: with both, an edit of the profile would have no effect. */
function renderToken({ profile, tokenTimeoutMs }: ClusterConfig): readonly string[] {
  if (tokenTimeoutMs !== PROFILE_TOKEN_MS[profile]) {
    return [
      "# A node that was not heard for this long is lost.",
      `token_timeout_ms: ${tokenTimeoutMs}`,
    ];
  }
  return [
    "# fast (token 200 ms), lan (1000 ms) or vm (5000 ms: survives snapshots and live migration).",
    ...(profile === "instant" ? ["# instant is fast with more tokens, for one quiet switch."] : []),
    `profile: ${profile}`,
  ];
}

/** The default is left out, so that it follows the token timeout. */
function renderAlone({
  quorum: { aloneAfterMs },
  tokenTimeoutMs,
}: ClusterConfig): readonly string[] {
  if (aloneAfterMs === null || aloneAfterMs === quorumTimeoutDefaultMs(tokenTimeoutMs)) return [];
  return [
    "  # With wait_for_all 0: how long a node that starts alone waits for its peer before it",
    "  # starts resources alone. 0: not at all (CMAN_QUORUM_TIMEOUT=0), which risks two active",
    "  # nodes when both start while the network between them is down.",
    `  quorum_timeout_ms: ${aloneAfterMs}`,
  ];
}

const NAME_RULE = "must be letters, digits, '.', '_' and '-', at most 64, letter or digit first";

/** True for a valid name of a cluster or a node. */
export function isClusterName(text: string): boolean {
  return /^[A-Za-z0-9][A-Za-z0-9._-]{0,63}$/.test(text);
}

function parseNodes(check: FileCheck, value: unknown): readonly ClusterNode[] {
  const list = asList(value);
  if (list.length !== 2) {
    check.refuse("nodes", showList(value), "must be a list of exactly two nodes");
    return [];
  }
  const nodes = list.map((entry, index) => parseNode(check, entry, `nodes[${index}]`));
  const [first, second] = nodes;
  if (first === undefined || second === undefined) return nodes;
  if (first.name === second.name) {
    check.refuse("nodes", first.name, "two nodes must have different names");
  }
  if (first.id === second.id) check.refuse("nodes", `${first.id}`, "ids must be 1 and 2");
  const isCounted = nodes.every(({ addresses }) => isLinkCount(addresses.length));
  if (isCounted && first.addresses.length !== second.addresses.length) {
    const counts = `${first.addresses.length} and ${second.addresses.length} addresses`;
    check.refuse("nodes", counts, "both nodes need one address for each link");
  }
  checkAddresses(check, first, second);
  return nodes.toSorted((a, b) => a.id - b.id);
}

function isLinkCount(count: number): boolean {
  return count >= 1 && count <= CLUSTER_LIMITS.linksMax;
}

/** Describes the value that was found where a list of another length is expected. */
function showList(value: unknown): string {
  return Array.isArray(value) ? `${value.length} entries` : showFound(value);
}

function parseNode(check: FileCheck, value: unknown, path: string): ClusterNode {
  const fields = check.fields(path, value, CLUSTER_FILE_FIELDS.node);
  const id = check.integer(`${path}.id`, fields["id"], [1, 2]);
  const name = check.text(`${path}.name`, fields["name"]);
  if (name !== "" && !isClusterName(name)) check.refuse(`${path}.name`, name, NAME_RULE);
  const list = asList(fields["addresses"]);
  if (!isLinkCount(list.length)) {
    const found = showList(fields["addresses"]);
    check.refuse(`${path}.addresses`, found, 'must be a list of one or two, as ["192.0.2.18"]');
  }
  return { id, name, addresses: list.map((address) => String(address)) };
}

function checkAddresses(check: FileCheck, first: ClusterNode, second: ClusterNode): void {
  const all = [first, second].flatMap(({ name, addresses }) =>
    addresses.map((address) => ({ name, address })),
  );
  for (const { name, address } of all) {
    if (!isHostAddress(address)) {
      const expected = "must be the IPv4 or IPv6 address at which the other host reaches it";
      check.refuse(`node ${name}`, address, expected);
    }
  }
  const seen = new Set<string>();
  for (const { name, address } of all) {
    const canonical = canonicalAddress(address);
    if (seen.has(canonical)) {
      check.refuse(`node ${name}`, address, "is used twice; each link needs one of its own");
    }
    seen.add(canonical);
  }
  first.addresses.forEach((address, link) => {
    const other = second.addresses[link];
    if (other === undefined || addressFamily(address) === addressFamily(other)) return;
    const found = `${address} and ${other}`;
    check.refuse(`link ${link}`, found, "both ends of a link must be of one address family");
  });
}

type GroupFacts = Pick<ClusterConfig, "transport" | "clusterName"> & { readonly family: 4 | 6 };

function parseGroup(check: FileCheck, value: unknown, about: GroupFacts): string | null {
  if (about.transport === "udpu") {
    if (value !== undefined) {
      check.refuse("multicast_group", String(value), "is only for transport udp");
    }
    return null;
  }
  const group = String(value ?? multicastGroupOf(about.clusterName, about.family));
  if (!isMulticast(group) || addressFamily(group) !== about.family) {
    const example = about.family === 4 ? "239.192.1.1" : "ff15::1";
    check.refuse("multicast_group", group, `must be a multicast group such as ${example}`);
  }
  return group;
}

function parseQuorum(check: FileCheck, value: unknown, tokenTimeoutMs: number): QuorumConfig {
  const fields = check.fields("quorum", value, CLUSTER_FILE_FIELDS.quorum);
  const isTwoNode = check.flag("quorum.two_node", fields["two_node"] ?? 1);
  const votesExpected = check.integer(
    "quorum.expected_votes",
    fields["expected_votes"] ?? (isTwoNode ? 1 : 2),
    [1, 2],
  );
  const waitsForAll = check.flag("quorum.wait_for_all", fields["wait_for_all"] ?? 0);
  const timeout = fields["quorum_timeout_ms"];
  if (waitsForAll) {
    if (timeout !== undefined) {
      check.refuse("quorum.quorum_timeout_ms", String(timeout), "is only for wait_for_all 0");
    }
    return { isTwoNode, votesExpected, waitsForAll, aloneAfterMs: null };
  }
  const aloneAfterMs = check.integer(
    "quorum.quorum_timeout_ms",
    timeout ?? quorumTimeoutDefaultMs(tokenTimeoutMs),
    [0, CLUSTER_LIMITS.quorumTimeoutMaxMs],
  );
  return { isTwoNode, votesExpected, waitsForAll, aloneAfterMs };
}
