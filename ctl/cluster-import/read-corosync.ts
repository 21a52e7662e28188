/** Reads corosync.conf of corosync 1, 2 and 3 (corosync.conf(5), votequorum(5)). */

import type { Transport } from "../../agent/core/model/index.ts";
import {
  ALWAYS_SEALED,
  MULTICAST_DEFAULT,
  NO_GROUP,
  NO_TWO_NODE,
  ONE_VOTE,
  reasonOf,
  renderPort,
  UNKNOWN_TRANSPORT,
} from "./corosync-reasons.ts";
import {
  badOldConfig,
  type FileReading,
  type OldCluster,
  type OldNode,
  showPair,
  UNKNOWN,
} from "./old-cluster.ts";
import type { CorosyncEntry, CorosyncSection } from "./parse-corosync.ts";
import { LINKS_MAX, readCount, readPort } from "./read-numbers.ts";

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

/** The transport. If none is written, corosync 3 uses knet, and earlier releases use multicast. */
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
