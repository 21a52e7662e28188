/** Reads cman's cluster.conf (RHEL 6; cluster.conf(5), cman(5)), except for its resources. */

import type { Transport } from "../../agent/core/model/index.ts";
import { attributeOf, childOf, childrenOf, type XmlElement } from "../cib-xml/index.ts";
import {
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
import {
  ALWAYS_SEALED,
  MULTICAST_DEFAULT,
  NO_GROUP,
  NO_TWO_NODE,
  ONE_VOTE,
  reasonOf,
  renderPort,
  UNKNOWN_TRANSPORT,
} from "./read-corosync.ts";

/** The agent that hands fencing to Pacemaker. */
const REDIRECTION = "fence_pcmk";
const REDIRECTED =
  "hands fencing to Pacemaker, so its CIB decides: stonith-enabled and its devices";
const FENCED =
  'cman\'s fence devices are not imported: recreate them with "lbctl stonith create"; without ' +
  "fencing a node takes over only if no host answers for the address";

/** Sections that are left out as a whole. */
const SECTIONS: ReadonlyMap<string, string> = new Map([
  ["fence_daemon", "lb-cluster has no fenced"],
  ["fence_xvmd", FENCED],
  ["quorumd", "lb-cluster has no quorum disk: a node asks the service network who answers"],
  ["logging", "lb-agent has its own log settings"],
  ["dlm", "lb-cluster has no lock manager"],
  ["gfs_controld", "lb-cluster has no cluster file systems"],
  ["group", "lb-cluster has no groupd"],
  ["uidgid", "root and the groups haclient and haadmin may use lbctl"],
  ["clvmd", "lb-cluster has no cluster file systems"],
]);

/** Reads nodes, links, timings and votes, with a report line for each item. */
export function readClusterConf(reading: FileReading, root: XmlElement): OldCluster {
  const clusterName = attributeOf(root, "name");
  if (clusterName !== null) {
    reading.lines.carry(`cluster ${showPair("name", clusterName)}`, "name", root.line);
  }
  dropOthers(reading, root, ["name"], "only concerns the file itself");
  const nodes = childrenOf(childOf(root, "clusternodes"), "clusternode").map((element) =>
    readNode(reading, element),
  );
  const cman = readCman(reading, childOf(root, "cman"));
  const tokenTimeoutMs = readTotem(reading, childOf(root, "totem"));
  dropFenceDevices(reading, childOf(root, "fencedevices"));
  dropSections(reading, root);
  return { clusterName, nodes, tokenTimeoutMs, ...cman };
}

/** Reports every attribute of the element as dropped, except the `known` ones. */
function dropOthers(
  { lines }: FileReading,
  element: XmlElement,
  known: readonly string[],
  reason: string,
): void {
  for (const [name, value] of Object.entries(element.attributes)) {
    if (known.includes(name) || name.startsWith("xmlns")) continue;
    lines.drop(`${element.name} ${showPair(name, value)}`, reason, element.line);
  }
}

function readNode(reading: FileReading, element: XmlElement): OldNode {
  const { lines } = reading;
  const name = attributeOf(element, "name");
  const id = attributeOf(element, "nodeid");
  const subject = `clusternode ${name ?? ""}`;
  lines.carry(subject, "link 0 is the address of its name", element.line);
  const votes = attributeOf(element, "votes");
  if (votes === "1") lines.carry(`${subject} votes="1"`, "its vote", element.line);
  else if (votes !== null) {
    lines.change(`${subject} votes="${votes}"`, ONE_VOTE, element.line);
  }
  dropOthers(reading, element, ["name", "nodeid", "votes"], NO_EQUIVALENT);
  const addresses = name === null ? [] : [name];
  for (const child of element.children) {
    const altname = child.name === "altname" ? attributeOf(child, "name") : null;
    if (altname !== null && addresses.length < LINKS_MAX) {
      addresses.push(altname);
      lines.carry(`${subject} altname="${altname}"`, "link 1", child.line);
      dropOthers(reading, child, ["name"], "is the same on all links, as for link 0");
    } else if (child.name === "fence") dropFencing(reading, child, subject);
    else lines.drop(`${subject} ${child.name}`, NO_EQUIVALENT, child.line);
  }
  return {
    id: id === null ? null : readCount(reading, { value: id, line: element.line }, "nodeid"),
    name,
    addresses,
  };
}

/** Reports each fence device of a node as dropped. */
function dropFencing({ lines }: FileReading, fence: XmlElement, subject: string): void {
  for (const method of childrenOf(fence, "method")) {
    const methodName = attributeOf(method, "name") ?? "";
    for (const device of childrenOf(method, "device")) {
      const deviceName = attributeOf(device, "name") ?? "";
      const text = "is not imported, see fencedevices";
      lines.drop(`${subject} fence ${methodName} device ${deviceName}`, text, device.line);
    }
  }
}

/** Devices hold passwords and addresses of management boards: only their names are shown. */
function dropFenceDevices({ lines }: FileReading, section: XmlElement | null): void {
  for (const device of childrenOf(section, "fencedevice")) {
    const agent = attributeOf(device, "agent") ?? "";
    const subject = `fencedevice ${attributeOf(device, "name") ?? ""} agent="${agent}"`;
    lines.drop(subject, agent === REDIRECTION ? REDIRECTED : FENCED, device.line);
  }
}

function readCman(reading: FileReading, cman: XmlElement | null) {
  const { lines } = reading;
  const line = cman?.line ?? null;
  const twoNode = attributeOf(cman, "two_node");
  const votes = attributeOf(cman, "expected_votes");
  const port = attributeOf(cman, "port");
  const isTwoNode = twoNode === "1";
  if (twoNode !== null) lines.carry(`cman two_node="${twoNode}"`, "quorum.two_node", line);
  if (!isTwoNode) lines.carry("cman", NO_TWO_NODE, line);
  if (votes !== null) lines.carry(`cman expected_votes="${votes}"`, "quorum.expected_votes", line);
  if (cman !== null) {
    const known = ["two_node", "expected_votes", "transport", "broadcast", "port"];
    dropOthers(reading, cman, known, NO_EQUIVALENT);
  }
  const place = (text: string) => ({ value: text, line: line ?? 1 });
  if (port !== null) lines.change(`cman port="${port}"`, renderPort(port), line);
  const transport = readTransport(reading, cman);
  return {
    transport,
    multicastGroup: readGroup(reading, cman, transport),
    port: port === null ? null : readPort(reading, place(port), "cman port"),
    quorum: {
      isTwoNode,
      votesExpected: votes === null ? null : readCount(reading, place(votes), "expected_votes"),
      waitsForAll: false,
    },
  };
}

function readTransport({ lines }: FileReading, cman: XmlElement | null): Transport {
  const given = attributeOf(cman, "transport");
  const isBroadcast = attributeOf(cman, "broadcast") === "yes";
  const line = cman?.line ?? null;
  if (isBroadcast || given === "udpb") {
    const subject = isBroadcast ? 'cman broadcast="yes"' : 'cman transport="udpb"';
    lines.change(subject, "there is no broadcast: transport udpu", line);
    return "udpu";
  }
  if (given === null) {
    lines.carry("cman transport", MULTICAST_DEFAULT, line);
    return "udp";
  }
  const subject = `cman transport="${given}"`;
  if (given === "udp" || given === "udpu") {
    lines.carry(subject, "transport", line);
    return given;
  }
  lines.change(subject, UNKNOWN_TRANSPORT, line);
  return "udpu";
}

function readGroup(
  { lines }: FileReading,
  cman: XmlElement | null,
  transport: Transport,
): string | null {
  const multicast = childOf(cman, "multicast");
  for (const child of cman?.children ?? []) {
    if (child === multicast) continue;
    lines.drop(`cman ${child.name}`, NO_EQUIVALENT, child.line);
  }
  const group = attributeOf(multicast, "addr");
  if (multicast === null || group === null) return null;
  const subject = `multicast addr="${group}"`;
  if (transport === "udp") lines.carry(subject, "multicast_group", multicast.line);
  else lines.drop(subject, NO_GROUP, multicast.line);
  const ttl = attributeOf(multicast, "ttl");
  if (ttl !== null) {
    lines.drop(`multicast ttl="${ttl}"`, "the nodes are on one link", multicast.line);
  }
  return transport === "udp" ? group : null;
}

function readTotem(reading: FileReading, totem: XmlElement | null): number | null {
  const { lines } = reading;
  if (totem === null) return null;
  for (const [name, value] of Object.entries(totem.attributes)) {
    const subject = `totem ${showPair(name, value)}`;
    if (name === "token") lines.carry(subject, "token_timeout_ms", totem.line);
    else if (name === "secauth") lines.change(subject, ALWAYS_SEALED, totem.line);
    else lines.drop(subject, reasonOf("totem", name), totem.line);
  }
  for (const child of totem.children) {
    lines.drop(`totem ${child.name}`, "links are those of the nodes' addresses", child.line);
  }
  const token = attributeOf(totem, "token");
  return token === null
    ? null
    : readCount(reading, { value: token, line: totem.line }, "totem token");
}

function dropSections({ lines }: FileReading, root: XmlElement): void {
  const read = new Set(["cman", "totem", "clusternodes", "fencedevices", "rm"]);
  const seen = new Set<string>();
  for (const { name, line } of root.children) {
    if (read.has(name) && !seen.has(name)) seen.add(name);
    else if (read.has(name)) lines.drop(name, "is a duplicate and is ignored", line);
    else lines.drop(name, SECTIONS.get(name) ?? UNKNOWN, line);
  }
}
