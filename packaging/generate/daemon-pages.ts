/** lb-agent(8), lb-cluster.yaml(5) and lb-properties(7). */
import { PROFILE_TOKEN_MS, PROPERTIES } from "../../agent/core/model/index.ts";
import {
  CLUSTER_FILE_FIELDS,
  CLUSTER_LIMITS,
  encodeClusterFile,
  parseClusterFile,
} from "../../agent/wire/index.ts";
import {
  type Edition,
  entry,
  escapeText,
  pageHead,
  section,
  seeAlso,
  termSection,
  textSection,
  verbatim,
} from "./roff.ts";

/** lb-agent(8). */
export function renderAgentDaemonPage(about: Edition): string {
  const summary = "failover manager of one node of an lb-cluster";
  return [
    ...pageHead({ name: "lb-agent", section: 8, summary, ...about }),
    ...section("SYNOPSIS", [
      ".B lb-agent",
      escapeText("[--version]"),
      ".br",
      ".B lb-agent replay",
      ".I FILE",
    ]),
    ...textSection(
      "DESCRIPTION",
      "lb-agent runs on both nodes of a cluster. It decides with the other node which of " +
        "them holds the virtual address and the server, supervises both through resource " +
        "agents, and answers lbctl. It starts lb-heartbeat, a process that does nothing but " +
        "send and receive tokens. It must run as root.",
      "Usually systemd runs it, as lb-agent.service. Stopping the unit is a planned stop: " +
        "resources move to the other node first. If the agent exits otherwise, it leaves its " +
        "servers running; after a restart it finds them by probes and carries on.",
    ),
    ...termSection("OPTIONS", {
      "--version": "Print the release and exit.",
      "replay FILE":
        "Repeat all decisions of a recording with this release, and name the first that differs. " +
        "Status 0: none does. 1: one does, or the file is cut, damaged or of another release. " +
        "Needs no root.",
    }),
    ...termSection("SIGNALS", {
      "SIGTERM, SIGINT":
        "Move the resources, leave the cluster and exit. If systemd restarts it, nothing moves.",
    }),
    ...termSection('"EXIT STATUS"', {
      "0": "Left cleanly.",
      "1": "Failed; systemd starts it again.",
      "2": "The files of the cluster were refused; each line names one problem.",
      "3": "Not root, or the host cannot be used: a port is taken, another agent runs.",
    }),
    ...termSection("ENVIRONMENT", {
      "NOTIFY_SOCKET, WATCHDOG_USEC": "Set by systemd: the agent tells it that it is well.",
      "LB_CLUSTER_ETC, LB_CLUSTER_LIB, LB_CLUSTER_RUN, LB_CLUSTER_LOG":
        "Folders to use in place of those below FILES.",
    }),
    ...termSection("FILES", {
      "/etc/lb-cluster/": "cluster.yaml and the secret, authkey (mode 0400).",
      "/var/lib/lb-cluster/": "The configuration with older generations.",
      "/run/lb-cluster/": "The socket, the process id, state files of resources.",
      "/var/log/lb-cluster/agent.log":
        "One line of JSON per event. The agent rotates it at 8 MiB, and keeps four. Under " +
        "systemd the same lines are in the journal.",
      "/var/log/lb-cluster/recording-*.rec":
        "What the agent was told and decided, without passwords, for lb-agent replay.",
    }),
    ...seeAlso(["lbctl", 8], ["lb-cluster.yaml", 5], ["systemctl", 1]),
    "",
  ].join("\n");
}

/** lb-cluster.yaml(5). */
export function renderClusterFilePage(about: Edition): string {
  const summary = "nodes, addresses and timing of an lb-cluster";
  return [
    ...pageHead({ name: "lb-cluster.yaml", section: 5, summary, ...about }),
    ...section("SYNOPSIS", [".I /etc/lb-cluster/cluster.yaml"]),
    ...textSection(
      "DESCRIPTION",
      "The settings that two nodes need to talk to each other. lbctl cluster setup and lbctl " +
        "cluster join write the file; it must be identical, byte for byte, on both hosts. " +
        "lbctl cluster config update changes the timing on both. After any other edit, copy it " +
        "to the other host and restart lb-agent on both. Resources and properties are not in " +
        "this file: configure them with lbctl.",
    ),
    ...listClusterFileFields().flatMap(({ of, fields }) =>
      section(
        of === null ? "FIELDS" : `"FIELDS OF ${of.toUpperCase()}"`,
        fields.flatMap(({ name, text }) => entry(name, text)),
      ),
    ),
    ...section("EXAMPLE", verbatim(exampleClusterFile())),
    ...seeAlso(["lbctl", 8], ["lb-agent", 8]),
    "",
  ].join("\n");
}

/** The page: every property with its default. */
export function renderPropertiesPage(about: Edition): string {
  const summary = "settings of a whole lb-cluster";
  return [
    ...pageHead({ name: "lb-properties", section: 7, summary, ...about }),
    ...section("SYNOPSIS", ["\\fBlbctl property set\\fR \\fINAME\\fR=[\\fIVALUE\\fR]..."]),
    ...textSection(
      "DESCRIPTION",
      "Properties apply to both nodes and all resources. Those that Pacemaker also has keep its " +
        "names, types and defaults. An empty value removes one, so that its default applies again.",
    ),
    ...section(
      "PROPERTIES",
      PROPERTIES.flatMap(({ name, default: value, description }) => {
        const text = `${description.charAt(0).toUpperCase()}${description.slice(1)}.`;
        const usual = value === "" ? "" : ` Default: ${value}.`;
        return entry(name, `${text}${usual}`);
      }),
    ),
    ...seeAlso(["lbctl", 8], ["lb-cluster.yaml", 5]),
    "",
  ].join("\n");
}

// The fields of cluster.yaml with their limits and defaults, for the manual page and for
// docs/reference/settings.md. A field without a text does not compile.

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
    transport: "How heartbeats are sent: udpu (unicast, the default) or udp (multicast).",
    multicast_group: "Multicast group for transport udp; by default derived from the name.",
    port: `UDP port of the tokens, ${port} by default; messages use the next one.`,
    profile:
      `Sets the token timeout: ${profiles.join(", ")}; lan by default. ` +
      "With instant a crash is noticed long before it. lbctl writes guest as " +
      "token_timeout_ms and quorum_timeout_ms.",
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
function exampleClusterFile(): string {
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
