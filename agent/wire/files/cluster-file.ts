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
  canonicalJson,
  digestText,
  isHostAddress,
  isMulticast,
} from "../../../base/index.ts";
import {
  type ClusterConfig,
  type ClusterNode,
  GUEST_MS,
  isGuest,
  PROFILE_TOKEN_MS,
  PROFILES,
  type Problem,
  profileOf,
  type QuorumConfig,
  TOKEN_TIMEOUT_MIN_MS,
  type WatchdogConfig,
  type WitnessConfig,
} from "../../core/model/index.ts";

// The watchdogs in `cluster.yaml`: `watchdog`, in the words of `lbctl stonith watchdog enable`.

const WATCHDOG_FIELDS = ["device", "timeout_s"] as const;

/** Bounds of the timeout, in seconds: an agent that is restarted has to be back before it ends. */
const TIMEOUT_BOUNDS_S = [5, 600] as const;

/** Checks the fields of a watchdog that were given on a command line. */
export function checkWatchdog(
  fields: Readonly<Record<string, unknown>>,
): WatchdogConfig | readonly Problem[] {
  const check = new FileCheck();
  const watchdog = parseWatchdog(check, fields);
  return watchdog === null || check.problems.length > 0 ? check.problems : watchdog;
}

/** Reads `watchdog`; null when it is absent. Problems are recorded in `check`. */
function parseWatchdog(check: FileCheck, value: unknown): WatchdogConfig | null {
  if (value === undefined) return null;
  const fields = check.fields("watchdog", value, WATCHDOG_FIELDS);
  const device = check.text("watchdog.device", fields["device"]);
  if (device !== "" && !device.startsWith("/")) {
    check.refuse("watchdog.device", device, "must be an absolute path such as /dev/watchdog");
  }
  const given = fields["timeout_s"];
  const timeoutS =
    given === undefined ? null : check.integer("watchdog.timeout_s", given, TIMEOUT_BOUNDS_S);
  return { device, timeoutMs: timeoutS === null ? null : timeoutS * 1000 };
}

function renderWatchdog({ device, timeoutMs }: WatchdogConfig): readonly string[] {
  return [
    "# What resets a host that cannot stop its resources, where stonith-watchdog-timeout is set.",
    "watchdog:",
    `  device: ${JSON.stringify(device)}`,
    ...(timeoutMs === null ? [] : [`  timeout_s: ${timeoutMs / 1000}`]),
  ];
}

// The witness in `cluster.yaml`: `quorum.device`, in the words of `lbctl quorum device add`.

/** The allowed fields of `quorum.device`. */
export const DEVICE_FIELDS = [
  "model",
  "host",
  "cafile",
  "certfile",
  "keyfile",
  "user",
  "passwordfile",
] as const;

const MODELS = ["etcd", "gateway"] as const;
const ETCD_PORT = "2379";
const HOSTS_MAX = 9;
const PAIR_DIGITS = 8;

/** An id that distinguishes a pair from others of the same name in the same store. */
export function witnessPair({ clusterName, nodes }: ClusterConfig): string {
  const digest = digestText(canonicalJson([clusterName, nodes]));
  return `${clusterName}-${digest.slice(0, PAIR_DIGITS)}`;
}

/** Checks the fields of a witness that were given on a command line. */
export function checkDevice(
  fields: Readonly<Record<string, unknown>>,
): WitnessConfig | readonly Problem[] {
  const check = new FileCheck();
  const witness = parseDevice(check, fields);
  return witness === null || check.problems.length > 0 ? check.problems : witness;
}

/** Reads `quorum.device`; null when it is absent. Problems are recorded in `check`. */
function parseDevice(check: FileCheck, value: unknown): WitnessConfig | null {
  if (value === undefined) return null;
  const path = "quorum.device";
  const fields = check.fields(path, value, DEVICE_FIELDS);
  const model = check.choice(`${path}.model`, fields["model"], MODELS);
  const hosts = parseHosts(check, fields["host"], model);
  const file = (name: string): string | null => parseFile(check, `${path}.${name}`, fields[name]);
  const witness = {
    model,
    hosts,
    caFile: file("cafile"),
    certFile: file("certfile"),
    keyFile: file("keyfile"),
    user: fields["user"] === undefined ? null : check.text(`${path}.user`, fields["user"]),
    passwordFile: file("passwordfile"),
  };
  checkPairs(check, path, witness);
  if (model === "gateway") refuseMore(check, fields);
  return witness;
}

function parseHosts(
  check: FileCheck,
  host: unknown,
  model: WitnessConfig["model"],
): readonly string[] {
  const path = "quorum.device.host";
  const example = model === "gateway" ? "192.0.2.1" : "https://192.0.2.30:2379";
  const given: readonly unknown[] = Array.isArray(host) ? host : host === undefined ? [] : [host];
  if (given.length < 1 || given.length > HOSTS_MAX) {
    const expected = `must name 1 to ${HOSTS_MAX} addresses, such as ${example}`;
    check.refuse(path, given.length === 0 ? "nothing" : `${given.length}`, expected);
  }
  if (model === "etcd") return given.map((each) => parseHost(check, path, each));
  for (const each of given) {
    if (addressFamily(String(each)) !== null) continue;
    check.refuse(path, String(each), `must be an IPv4 or IPv6 address, such as ${example}`);
  }
  return given.map(String);
}

/** Refuses all other fields for a gateway, which is only pinged. */
function refuseMore(check: FileCheck, fields: Readonly<Record<string, unknown>>): void {
  for (const name of Object.keys(fields)) {
    if (name === "model" || name === "host") continue;
    check.refuse(`quorum.device.${name}`, "a value", "is only for model etcd");
  }
}

/** The device's lines below `quorum:`. */
function renderDevice(witness: WitnessConfig): readonly string[] {
  const { model, hosts, caFile, certFile, keyFile, user, passwordFile } = witness;
  const more = {
    cafile: caFile,
    certfile: certFile,
    keyfile: keyFile,
    user,
    passwordfile: passwordFile,
  };
  return [
    "  # The witness: it decides which node may serve when they hear nothing of each other. The",
    "  # files are read on each host; no secret stands here.",
    "  device:",
    `    model: ${model}`,
    `    host: [${hosts.map((host) => JSON.stringify(host)).join(", ")}]`,
    ...Object.entries(more).flatMap(([name, value]) =>
      value === null ? [] : [`    ${name}: ${JSON.stringify(value)}`],
    ),
  ];
}

function parseHost(check: FileCheck, path: string, value: unknown): string {
  const text = String(value);
  const url = URL.canParse(text) ? new URL(text) : null;
  const isPlain =
    url?.protocol === "https:" && [url.username, url.search, url.hash].every((part) => part === "");
  if (url === null || !isPlain || url.pathname !== "/") {
    // A password in it must not be repeated.
    const shown = text.includes("@") ? "an address with a user" : text;
    check.refuse(path, shown, "must be an address such as https://192.0.2.30:2379, with TLS");
    return text;
  }
  // `URL` drops the port 443, because it is the default of https.
  const fallback = /:443\/?$/.test(text) ? "443" : ETCD_PORT;
  return `https://${url.hostname}:${url.port || fallback}`;
}

function parseFile(check: FileCheck, path: string, value: unknown): string | null {
  if (value === undefined) return null;
  const text = check.text(path, value);
  if (text !== "" && !text.startsWith("/")) check.refuse(path, text, "must be an absolute path");
  return text;
}

/** Refuses a setting that is of no use without another one. */
function checkPairs(check: FileCheck, path: string, witness: WitnessConfig): void {
  const { certFile, keyFile, user, passwordFile } = witness;
  const rows = [
    ["certfile", certFile, "keyfile", keyFile],
    ["user", user, "passwordfile", passwordFile],
  ] as const;
  for (const [first, one, second, other] of rows) {
    if ((one === null) === (other === null)) continue;
    const [lacks, has] = one === null ? [first, second] : [second, first];
    check.refuse(`${path}.${lacks}`, "nothing", `is needed with ${has}`);
  }
}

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
const TRANSPORTS = ["udpu", "udp"] as const;

/**
 * Default for the longest time that a node which starts alone waits for its peer. `profile` is the
 * one that was asked for by name, if any.
 */
export function quorumTimeoutDefaultMs(tokenTimeoutMs: number, profile?: string): number {
  if (profile === "guest" && isGuest(tokenTimeoutMs)) return GUEST_MS.aloneAfter;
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
  // The file names no format until a release has to change the meaning of its fields.
  const { format } = asObject(document);
  if (typeof format === "number" && format > 1) {
    const expected = "this release reads up to format 1; upgrade lb-cluster on this host";
    check.refuse("format", String(format), expected);
    return { kind: "refused", problems: check.problems };
  }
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
  const aloneDefaultMs = quorumTimeoutDefaultMs(tokenTimeoutMs, profile);
  const quorum = parseQuorum(check, root["quorum"] ?? {}, aloneDefaultMs);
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
  // `guest` is written as its token timeout: both hosts must generate the same bytes.
  if (tokenTimeoutMs !== PROFILE_TOKEN_MS[profile] || profile === "guest") {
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

function parseQuorum(check: FileCheck, value: unknown, aloneDefaultMs: number): QuorumConfig {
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
  const aloneAfterMs = check.integer("quorum.quorum_timeout_ms", timeout ?? aloneDefaultMs, [
    0,
    CLUSTER_LIMITS.quorumTimeoutMaxMs,
  ]);
  return { isTwoNode, votesExpected, waitsForAll, aloneAfterMs };
}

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

/** Reads values of an unknown document and collects what is wrong with them. */
class FileCheck {
  readonly problems: Problem[] = [];

  /** Records a problem at a path in the file. */
  refuse(path: string, found: string, expected: string): void {
    this.problems.push({ code: "bad-cluster-file", path, found, expected });
  }

  /**
   * The members of an object, of which only the `known` ones are allowed; none for a non-object.
   */
  fields(
    path: string,
    value: unknown,
    known: readonly string[],
  ): Readonly<Record<string, unknown>> {
    if (typeof value !== "object" || value === null || Array.isArray(value)) {
      this.refuse(path, showFound(value), `must have the fields ${known.join(", ")}`);
      return {};
    }
    for (const name of Object.keys(value).filter((each) => !known.includes(each))) {
      this.refuse(path, name, `unknown field; known: ${known.join(", ")}`);
    }
    return Object.fromEntries(Object.entries(value));
  }

  /** A text that is not empty. */
  text(path: string, value: unknown): string {
    if (typeof value === "string" && value !== "") return value;
    // A name of digits alone is a number to YAML.
    if (typeof value === "number") return String(value);
    this.refuse(path, showFound(value), "must be a string");
    return "";
  }

  /** A whole number within bounds, both included. */
  integer(path: string, value: unknown, [min, max]: readonly [number, number]): number {
    if (typeof value === "number" && Number.isInteger(value) && value >= min && value <= max) {
      return value;
    }
    this.refuse(path, showFound(value), `must be a whole number from ${min} to ${max}`);
    return min;
  }

  /** A flag: 0, 1, or a YAML boolean. */
  flag(path: string, value: unknown): boolean {
    if (value === 1 || value === true) return true;
    if (value !== 0 && value !== false) this.refuse(path, showFound(value), "must be 0 or 1");
    return false;
  }

  /** One of several words. */
  choice<Choice extends string>(
    path: string,
    value: unknown,
    choices: readonly [Choice, ...Choice[]],
  ): Choice {
    const found = choices.find((choice) => choice === value);
    if (found === undefined)
      this.refuse(path, showFound(value), `must be one of ${choices.join(", ")}`);
    return found ?? choices[0];
  }
}

/** A value of the file as messages show it, cut at 80 characters. */
function showFound(value: unknown): string {
  return value === undefined ? "nothing" : (JSON.stringify(value) ?? "nothing").slice(0, 80);
}
