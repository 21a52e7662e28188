/** Reads corosync.conf of corosync 1, 2 and 3 (corosync.conf(5), votequorum(5)). */
import type { Problem, Transport } from "../../agent/core/model/index.ts";
import {
  badOldConfig,
  type FileReading,
  LINKS_MAX,
  NO_EQUIVALENT,
  type OldCluster,
  type OldNode,
  readCount,
  readPort,
  showPair,
  UNKNOWN,
} from "./old-cluster.ts";

/** Names of a node's address on each link. */
const RING_ADDRESS = /^ring(\d)_addr$/;

/** Reads the file. Each setting gets a report line, and each invalid value a problem. */
export function readCorosync(reading: FileReading, root: CorosyncSection): OldCluster {
  const totem = merge(root, "totem");
  const transport = readTransport(reading, totem);
  const links = readInterfaces(reading, totem, transport);
  const nodes = merge(root, "nodelist")
    .sections.filter(({ name }) => name === "node")
    .map((node) => readNode(reading, node));
  const settings = readTotem(reading, totem);
  const quorum = readQuorum(reading, merge(root, "quorum"));
  dropSections(reading, root);
  return { ...settings, ...links, transport, nodes, quorum };
}

/** Merges all sections of that name. As in corosync, a later setting overrides an earlier one. */
function merge(parent: CorosyncSection, name: string): CorosyncSection {
  const found = parent.sections.filter((each) => each.name === name);
  return {
    name,
    line: found[0]?.line ?? parent.line,
    entries: found.flatMap(({ entries }) => entries),
    sections: found.flatMap(({ sections }) => sections),
  };
}

/** The last entry of that name, or null. Earlier ones are reported as overridden. */
function last(reading: FileReading, section: CorosyncSection, name: string): CorosyncEntry | null {
  const found = section.entries.filter((each) => each.name === name);
  for (const { value, line } of found.slice(0, -1)) {
    const subject = `${section.name}.${showPair(name, value)}`;
    reading.lines.drop(subject, "is overridden further down", line);
  }
  return found.at(-1) ?? null;
}

/** Returns a function that reports a setting of the section as carried over, if it is set. */
function carrier({ lines }: FileReading, section: CorosyncSection) {
  return (entry: CorosyncEntry | null, text: string): void => {
    if (entry === null) return;
    lines.carry(`${section.name}.${showPair(entry.name, entry.value)}`, text, entry.line);
  };
}

function readTotem(reading: FileReading, totem: CorosyncSection) {
  const { lines } = reading;
  const clusterName = last(reading, totem, "cluster_name");
  const token = last(reading, totem, "token");
  const carry = carrier(reading, totem);
  carry(clusterName, "name");
  carry(token, "token_timeout_ms");
  const crypto = new Set(["crypto_cipher", "crypto_hash", "secauth"]);
  for (const { name, value, line } of totem.entries) {
    if (["cluster_name", "token", "transport"].includes(name)) continue;
    const subject = `totem.${showPair(name, value)}`;
    if (crypto.has(name)) lines.change(subject, ALWAYS_SEALED, line);
    else lines.drop(subject, reasonOf("totem", name), line);
  }
  return {
    clusterName: clusterName === null || clusterName.value === "" ? null : clusterName.value,
    tokenTimeoutMs: token === null ? null : readCount(reading, token, "totem.token"),
  };
}

/** The transport. If none is written, corosync 3 uses knet, and earlier versions use multicast. */
function readTransport(reading: FileReading, totem: CorosyncSection): Transport {
  const { lines } = reading;
  const given = last(reading, totem, "transport");
  const subject = `totem.transport${given === null ? "" : `="${given.value}"`}`;
  const line = given?.line ?? null;
  const transport = given?.value.toLowerCase();
  switch (transport) {
    case "udp":
    case "udpu":
      lines.carry(subject, "transport", line);
      return transport;
    case "knet":
      lines.change(subject, "transport udpu: unicast on each link at the same time", line);
      return "udpu";
    case undefined: {
      const isOld = totem.sections.some((each) =>
        each.entries.some(({ name }) => name === "mcastaddr" || name === "bindnetaddr"),
      );
      if (isOld) lines.carry(subject, MULTICAST_DEFAULT, line);
      else lines.change(subject, "not given: knet of corosync 3 becomes transport udpu", line);
      return isOld ? "udp" : "udpu";
    }
    default:
      lines.change(subject, UNKNOWN_TRANSPORT, line);
      return "udpu";
  }
}

function readInterfaces(reading: FileReading, totem: CorosyncSection, transport: Transport) {
  const interfaces = totem.sections.filter(({ name }) => name === "interface");
  for (const { name, line } of totem.sections) {
    if (name !== "interface") reading.lines.drop(`totem.${name}`, UNKNOWN, line);
  }
  const read = interfaces.map((each, index) => readInterface(reading, each, index));
  const first = read.find(({ link }) => link === 0);
  const group = first?.multicastGroup ?? null;
  if (group !== null) {
    const subject = `totem.interface.${showPair("mcastaddr", group.value)}`;
    if (transport === "udp") reading.lines.carry(subject, "multicast_group", group.line);
    else reading.lines.drop(subject, NO_GROUP, group.line);
  }
  return {
    multicastGroup: transport === "udp" ? (group?.value ?? null) : null,
    port: first?.port ?? null,
  };
}

function readInterface(reading: FileReading, section: CorosyncSection, index: number) {
  const { lines } = reading;
  const numbered = section.entries.find(({ name }) => /^(?:ring|link)number$/.test(name));
  const link = numbered === undefined ? index : (readCount(reading, numbered, "number") ?? index);
  let multicastGroup: CorosyncEntry | null = null;
  let port: number | null = null;
  for (const entry of [...section.entries, ...section.sections.flatMap(({ entries }) => entries)]) {
    const { name, value, line } = entry;
    const subject = `totem.interface.${showPair(name, value)}`;
    if (name === "ringnumber" || name === "linknumber") {
      lines.carry(subject, link < LINKS_MAX ? `link ${link}` : "", line);
    } else if (name === "mcastaddr" && link === 0) {
      multicastGroup = entry;
    } else if (name === "mcastport" && link === 0) {
      port = readPort(reading, entry, "mcastport");
      lines.change(subject, renderPort(value), line);
    } else if (name === "mcastaddr" || name === "mcastport") {
      lines.drop(subject, "is the same on all links, as for link 0", line);
    } else if (name === "broadcast" && value === "yes") {
      lines.change(subject, "there is no broadcast: multicast or udpu, as transport says", line);
    } else lines.drop(subject, reasonOf("interface", name), line);
  }
  return { link, multicastGroup, port };
}

function readNode(reading: FileReading, section: CorosyncSection): OldNode {
  const { lines } = reading;
  const addresses: string[] = [];
  const name = last(reading, section, "name");
  const number = last(reading, section, "nodeid");
  const shown = name?.value ?? number?.value ?? `of line ${section.line}`;
  for (const { name: setting, value, line } of section.entries) {
    const subject = `nodelist.node ${shown} ${showPair(setting, value)}`;
    const link = RING_ADDRESS.exec(setting)?.[1];
    if (link !== undefined && Number(link) < LINKS_MAX) {
      addresses[Number(link)] = value;
      lines.carry(subject, `link ${link}`, line);
    } else if (link !== undefined) {
      lines.drop(subject, `there are at most ${LINKS_MAX} links`, line);
    } else if (setting === "name") lines.carry(subject, "name of the node", line);
    else if (setting === "quorum_votes" && value === "1") lines.carry(subject, "its vote", line);
    else if (setting === "quorum_votes") lines.change(subject, ONE_VOTE, line);
    else if (setting !== "nodeid") lines.drop(subject, UNKNOWN, line);
  }
  if (addresses.length > 0 && addresses[0] === undefined) {
    const path = `line ${section.line}: node ${name?.value ?? ""}`.trim();
    reading.problems.push(badOldConfig(path, "ring1_addr alone", "needs ring0_addr too"));
  }
  return {
    id: number === null ? null : readCount(reading, number, "nodeid"),
    name: name === null || name.value === "" ? null : name.value,
    addresses: addresses.filter((address) => address !== undefined && address !== ""),
  };
}

/** `two_node` also switches `wait_for_all` on unless that is set to off (votequorum(5)). */
function readQuorum(reading: FileReading, quorum: CorosyncSection): OldCluster["quorum"] {
  const { lines } = reading;
  const read = (name: string): CorosyncEntry | null => last(reading, quorum, name);
  const provider = read("provider");
  const [twoNode, votes, wait] = [read("two_node"), read("expected_votes"), read("wait_for_all")];
  const known = new Set(["provider", "two_node", "expected_votes", "wait_for_all"]);
  for (const { name, value, line } of quorum.entries) {
    const subject = `quorum.${showPair(name, value)}`;
    if (!known.has(name)) lines.drop(subject, reasonOf("quorum", name), line);
  }
  for (const { name, line } of quorum.sections) {
    const text = "the quorum device is not imported: a node asks the service network who answers";
    lines.drop(`quorum.${name}`, name === "device" ? text : UNKNOWN, line);
  }
  if (provider === null) {
    lines.change("quorum", "no provider: two_node 1, a node continues alone", null);
    return { isTwoNode: true, votesExpected: null, waitsForAll: false };
  }
  const carry = carrier(reading, quorum);
  carry(provider, "votes are counted");
  const isTwoNode = readFlag(reading, twoNode) ?? false;
  const waitsForAll = readFlag(reading, wait) ?? isTwoNode;
  carry(twoNode, "quorum.two_node");
  if (!isTwoNode) lines.carry("quorum", NO_TWO_NODE, null);
  carry(wait, "quorum.wait_for_all");
  if (wait === null && isTwoNode) {
    lines.carry("quorum.wait_for_all", "1, which comes with two_node", null);
  }
  carry(votes, "quorum.expected_votes");
  return {
    isTwoNode,
    votesExpected: votes === null ? null : readCount(reading, votes, "quorum.expected_votes"),
    waitsForAll,
  };
}

function readFlag({ problems }: FileReading, entry: CorosyncEntry | null): boolean | null {
  if (entry === null) return null;
  if (["1", "yes", "on"].includes(entry.value)) return true;
  if (["0", "no", "off"].includes(entry.value)) return false;
  problems.push(badOldConfig(`line ${entry.line}: ${entry.name}`, entry.value, "must be 0 or 1"));
  return null;
}

/** One line for each setting in sections that are left out as a whole. */
function dropSections({ lines }: FileReading, root: CorosyncSection): void {
  const read = new Set(["totem", "nodelist", "quorum"]);
  const drop = (section: CorosyncSection, path: string, reason: string): void => {
    for (const { name, value, line } of section.entries) {
      lines.drop(`${path}.${showPair(name, value)}`, reason, line);
    }
    for (const each of section.sections) drop(each, `${path}.${each.name}`, reason);
  };
  for (const { name, value, line } of root.entries) {
    lines.drop(showPair(name, value), UNKNOWN, line);
  }
  for (const each of root.sections) {
    if (!read.has(each.name)) drop(each, each.name, reasonOf("section", each.name));
  }
}

// Parses the text of corosync.conf into sections with their lines (corosync.conf(5)).

/** Longest text that is read, in UTF-16 units, and longest line of it. */
export const COROSYNC_LENGTH_MAX = 1024 * 1024;
const LINE_LENGTH_MAX = 1024;
/** Deepest nesting of sections and most lines; a real file needs 2 and some dozens. */
const DEPTH_MAX = 8;
const LINES_MAX = 20_000;
/** Sections of which every corosync.conf has at least one. */
const SECTIONS: ReadonlySet<string> = new Set(["totem", "nodelist", "quorum"]);

/** One `name: value`. */
interface CorosyncEntry {
  readonly name: string;
  readonly value: string;
  readonly line: number;
}

/** One `name { ... }`, or the whole file, whose name is empty. */
export interface CorosyncSection {
  readonly name: string;
  readonly line: number;
  readonly entries: readonly CorosyncEntry[];
  readonly sections: readonly CorosyncSection[];
}

export type ParsedCorosync =
  | { readonly kind: "sections"; readonly root: CorosyncSection }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

interface OpenSection extends CorosyncSection {
  readonly entries: CorosyncEntry[];
  readonly sections: OpenSection[];
}

/**
 * Parses the whole text. As in corosync itself, a brace must end its line and a comment needs a
 * line of its own. Corosync 1 has a setting outside any section, `compatibility`.
 */
export function parseCorosync(text: string): ParsedCorosync {
  if (text.length > COROSYNC_LENGTH_MAX) {
    return refuse("file", `${text.length} characters`, `at most ${COROSYNC_LENGTH_MAX}`);
  }
  const lines = text.split("\n", LINES_MAX + 1);
  if (lines.length > LINES_MAX) return refuse("file", "too many lines", `at most ${LINES_MAX}`);
  const root = section("", 1);
  const open: OpenSection[] = [root];
  for (const [index, given] of lines.entries()) {
    const problem = readLine(open, given.trim(), index + 1);
    if (problem !== null) return { kind: "refused", problems: [problem] };
  }
  const unclosed = open.at(-1);
  if (unclosed !== undefined && unclosed !== root) {
    return refuse(`line ${unclosed.line}`, `${unclosed.name} {`, "has no closing brace");
  }
  if (!root.sections.some(({ name }) => SECTIONS.has(name))) {
    return refuse("file", "no totem { }", "must be cluster.conf, corosync.conf or a CIB");
  }
  return { kind: "sections", root };
}

/** Adds a line to the innermost open section; returns its problem, or null. */
function readLine(open: OpenSection[], text: string, line: number): Problem | null {
  if (text === "" || text.startsWith("#")) return null;
  const wrong = (expected: string): Problem => badOldConfig(`line ${line}`, cut(text), expected);
  if (text.length > LINE_LENGTH_MAX) return wrong(`is longer than ${LINE_LENGTH_MAX} characters`);
  const inside = open.at(-1);
  if (inside === undefined) return wrong("closes nothing");
  if (text.endsWith("{")) {
    const name = text.slice(0, -1).trim();
    if (!/^[\w.-]+$/.test(name)) return wrong("must be NAME { to open a section");
    if (open.length > DEPTH_MAX) return wrong(`is nested deeper than ${DEPTH_MAX} sections`);
    const opened = section(name, line);
    inside.sections.push(opened);
    open.push(opened);
    return null;
  }
  if (text === "}") {
    if (open.length === 1) return wrong("closes a section that is not open");
    open.pop();
    return null;
  }
  const [, name = "", value = ""] = /^([^\s:{}]+)\s*:\s*(\S.*)?$/.exec(text) ?? [];
  if (!/^[\w.-]+$/.test(name)) return wrong("must be NAME {, NAME: VALUE, } or a comment");
  inside.entries.push({ name, value, line });
  return null;
}

function section(name: string, line: number): OpenSection {
  return { name, line, entries: [], sections: [] };
}

function refuse(path: string, found: string, expected: string): ParsedCorosync {
  return { kind: "refused", problems: [badOldConfig(path, found, expected)] };
}

/** Enough of a line to find it in the file. The value is cut off, because it may be a key. */
function cut(text: string): string {
  const shown = text.replace(/:.*/, ":").slice(0, 40);
  return `"${shown}"`;
}

// Reasons why settings of corosync.conf are left out, by section and name (corosync.conf(5)), and
// the texts that are shared with the reader of cman's cluster.conf.

/** Text for settings that say whether and how messages are encrypted. */
export const ALWAYS_SEALED =
  "always sealed here: encrypted and authenticated, with a key of its own (authkey)";
/** Text for a cluster in which a node cannot continue alone. */
export const NO_TWO_NODE =
  "without two_node a node alone has no quorum: it takes nothing over unless no-quorum-policy is " +
  "ignore";
/** Text for an unknown transport. */
export const UNKNOWN_TRANSPORT = `${UNKNOWN}: transport udpu, which works on every network`;
/** Text for a transport that is not given. */
export const MULTICAST_DEFAULT = "not given: multicast, transport udp";
/** Text for a multicast group where another transport is used. */
export const NO_GROUP = "only multicast has a group";
/** Text for the votes of a node. */
export const ONE_VOTE = "each node has one vote";

/** Text for the port of the tokens. */
export function renderPort(port: string): string {
  return `port ${port}; lb-cluster uses the next port as well, not the one before`;
}

const TIMER = "there is no such timer: tokens go both ways at a tenth of the token timeout";
const SIZE = "lb-cluster's packets fit an MTU of 1280, and its ring queues nothing";
const KNET = "links are plain UDP, and all of them carry every token";
const ADDRESS = "nodes have addresses here, from the list of nodes or by their names";
const SEAL = "everything between the nodes is sealed here with a key of its own (authkey)";
const VOTES = "there are two nodes with a vote each";
const LOG = "lb-agent has its own log settings";

const TOTEM: ReadonlyMap<string, string> = new Map([
  ["version", "only describes the file itself"],
  ["config_version", "only describes the file itself"],
  ["cluster_uuid", "a cluster is known by its name and key"],
  ["clear_node_high_bit", "lb-cluster numbers its nodes 1 and 2"],
  ["nodeid", "lb-cluster numbers its nodes 1 and 2"],
  ["vsftype", "there are no such filters"],
  ["threads", "not needed"],
  ["autojoin", "the list of nodes is fixed"],
  ["block_unlisted_ips", "a packet that is not sealed with the key is dropped anyway"],
  ["ip_version", "the address family follows from the addresses"],
  ["token_coefficient", "matters only with three nodes or more"],
  ["token_warning", "lbctl status says when a node was not heard"],
  ["crypto_model", SEAL],
  ["keyfile", SEAL],
  ["key", SEAL],
  ["rrp_mode", KNET],
  ["link_mode", KNET],
  ["rrp_problem_count_timeout", KNET],
  ["rrp_problem_count_threshold", KNET],
  ["rrp_token_expired_timeout", KNET],
  ["netmtu", SIZE],
  ["window_size", SIZE],
  ["max_messages", SIZE],
  ["miss_count_const", SIZE],
  ["token_retransmit", TIMER],
  ["token_retransmits_before_loss_const", TIMER],
  ["hold", TIMER],
  ["join", TIMER],
  ["send_join", TIMER],
  ["consensus", TIMER],
  ["merge", TIMER],
  ["downcheck", TIMER],
  ["fail_recv_const", TIMER],
  ["seqno_unchanged_const", TIMER],
  ["heartbeat_failures_allowed", TIMER],
  ["max_network_delay", TIMER],
  ["cancel_token_hold_on_retransmit", TIMER],
]);

const INTERFACE: ReadonlyMap<string, string> = new Map([
  ["bindnetaddr", ADDRESS],
  ["memberaddr", ADDRESS],
  ["ttl", "the nodes are on one link"],
]);

const QUORUM: ReadonlyMap<string, string> = new Map([
  ["last_man_standing", VOTES],
  ["last_man_standing_window", VOTES],
  ["auto_tie_breaker", VOTES],
  ["auto_tie_breaker_node", VOTES],
  ["allow_downscale", VOTES],
  ["expected_votes_tracking", VOTES],
]);

/** Sections that are left out as a whole; `aisexec`, `amf`, `service` are those of corosync 1. */
const SECTION_REASONS: ReadonlyMap<string, string> = new Map([
  ["logging", LOG],
  ["service", "loads services into corosync 1; lb-agent manages the resources itself"],
  ["aisexec", "lb-agent runs as root"],
  ["amf", NO_EQUIVALENT],
  ["system", "lb-heartbeat requests realtime scheduling itself"],
  ["resources", "the lb-agent unit has its own watchdog"],
  ["nozzle", "there are no such network devices"],
  ["uidgid", "root and the groups haclient and haadmin may use lbctl"],
  ["event", NO_EQUIVALENT],
]);

const REASONS = { totem: TOTEM, interface: INTERFACE, quorum: QUORUM, section: SECTION_REASONS };

/** The reason why a setting of `totem`, `quorum` or an `interface`, or a section, is left out. */
export function reasonOf(place: keyof typeof REASONS, name: string): string {
  const isOfKnet = name.startsWith("knet_") && (place === "totem" || place === "interface");
  return isOfKnet ? KNET : (REASONS[place].get(name) ?? UNKNOWN);
}
