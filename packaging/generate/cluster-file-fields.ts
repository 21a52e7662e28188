/**
 * The fields of cluster.yaml with their limits and defaults, for the manual page and for
 * docs/reference/settings.md. A field without a text does not compile.
 */
import { PROFILE_TOKEN_MS } from "../../agent/core/model/index.ts";
import {
  CLUSTER_FILE_FIELDS,
  CLUSTER_LIMITS,
  encodeClusterFile,
  parseClusterFile,
} from "../../agent/wire/index.ts";

type Fields = typeof CLUSTER_FILE_FIELDS;
type Texts<Names extends readonly string[]> = Readonly<Record<Names[number], string>>;

/** The fields of the file itself, or of a part of it. */
export interface FieldsOfPart {
  /** The part, such as `a node` or `quorum`; null for the top level. */
  readonly of: string | null;
  readonly fields: readonly { readonly name: string; readonly text: string }[];
}

export function listClusterFileFields(): readonly FieldsOfPart[] {
  const { file, node, quorum, device, watchdog } = CLUSTER_FILE_FIELDS;
  return [
    { of: null, fields: inOrder(file, fileTexts()) },
    { of: "a node", fields: inOrder(node, NODE_TEXTS) },
    { of: "quorum", fields: inOrder(quorum, quorumTexts()) },
    { of: "device", fields: inOrder(device, DEVICE_TEXTS) },
    { of: "watchdog", fields: inOrder(watchdog, WATCHDOG_TEXTS) },
  ];
}

function inOrder<Names extends readonly string[]>(
  names: Names,
  texts: Texts<Names>,
): FieldsOfPart["fields"] {
  return Object.entries<string>(texts)
    .toSorted(([a], [b]) => names.indexOf(a) - names.indexOf(b))
    .map(([name, text]) => ({ name, text }));
}

function fileTexts(): Texts<Fields["file"]> {
  const { port, tokenMinMs, tokenMaxMs } = CLUSTER_LIMITS;
  const profiles = Object.entries(PROFILE_TOKEN_MS).map(([name, ms]) => `${name} (${ms} ms)`);
  return {
    name: "Name of the cluster: letters, digits, '.', '_' and '-'. Required.",
    nodes: "A list of exactly two nodes. Required.",
    transport: "How tokens are sent: udpu (unicast, the default) or udp (multicast).",
    multicast_group: "Multicast group for transport udp; by default derived from the name.",
    port: `UDP port of the tokens, ${port} by default; messages use the next one.`,
    profile:
      `Sets the token timeout: ${profiles.join(", ")}; lan by default. ` +
      "With instant a crash is noticed long before it.",
    token_timeout_ms:
      "A node that is silent for this many milliseconds counts as lost: from " +
      `${tokenMinMs} to ${tokenMaxMs}, by default the value of the profile.`,
    quorum: "How votes are counted. Optional.",
    watchdog:
      "The watchdog that resets a host that cannot stop its resources; used if the property " +
      "stonith-watchdog-timeout is set. Optional.",
  };
}

const NODE_TEXTS: Texts<Fields["node"]> = {
  id: "1 or 2.",
  name: "Name of the node, such as its host name.",
  addresses:
    `One address for each link, at most ${CLUSTER_LIMITS.linksMax}, in the same order on both ` +
    "nodes; IPv4 or IPv6, the same on both ends of a link.",
};

function quorumTexts(): Texts<Fields["quorum"]> {
  return {
    two_node: "1 (the default): one vote is enough, so the surviving node carries on. 0: off.",
    expected_votes: "Total votes expected; by default 1 with two_node, otherwise 2.",
    wait_for_all: "1: a node that starts waits for its peer indefinitely. 0 by default.",
    quorum_timeout_ms:
      "With wait_for_all 0: how many milliseconds a node that starts alone waits for its peer, " +
      `up to ${CLUSTER_LIMITS.quorumTimeoutMaxMs}; 0: not at all. By default ` +
      `${exampleConfig().quorum.aloneAfterMs} with a token timeout of ` +
      `${exampleConfig().tokenTimeoutMs}.`,
    device:
      "The witness, which decides between nodes that cannot hear each other. Without one, a " +
      "node only checks whether the service addresses answer. Its files are read on each host.",
  };
}

const DEVICE_TEXTS: Texts<Fields["device"]> = {
  model: "etcd, or the weaker gateway: a node serves while it reaches the gateway. Required.",
  host:
    "Addresses of one etcd cluster, such as https://192.0.2.30:2379, tried in turn; or " +
    "addresses of gateways, such as 192.0.2.1. Required.",
  cafile: "CA certificates for verifying etcd; by default those of Node.js.",
  certfile: "The client certificate of the host; needs keyfile.",
  keyfile: "The private key of that certificate.",
  user: "The etcd user, if etcd requires one; needs passwordfile.",
  passwordfile: "A file with that user's password and nothing else.",
};

const WATCHDOG_TEXTS: Texts<Fields["watchdog"]> = {
  device:
    "A device of the host, such as /dev/watchdog, or the pipe of lb-watchdog.service, " +
    "/run/lb-watchdog/feed. Required.",
  timeout_s:
    "Seconds without feeding after which it resets the host; set when lb-agent starts. By " +
    "default the device keeps its own timeout.",
};

/** A whole file with the defaults of all fields that it needs. */
export function exampleClusterFile(): string {
  return encodeClusterFile(exampleConfig());
}

function exampleConfig() {
  const file = parseClusterFile({
    name: "webcluster",
    nodes: [
      { id: 1, name: "lb1", addresses: ["192.0.2.18"] },
      { id: 2, name: "lb2", addresses: ["192.0.2.19"] },
    ],
  });
  if (file.kind === "refused") throw new Error("the example of cluster.yaml is refused");
  return file.config;
}
