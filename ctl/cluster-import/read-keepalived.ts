/**
 * Reads the keepalived.conf of a pair. An instance or sync group becomes its addresses, and a check
 * that looks for a server becomes a clone of that server, which the addresses need.
 */
import { firstCib } from "../../agent/core/configuration/index.ts";
import type { Cib, Constraint, NodeName, Resource } from "../../agent/core/model/index.ts";
import { INFINITY_SCORE } from "../../agent/core/model/index.ts";
import { addressFamily } from "../../base/index.ts";
import { idPool } from "../cib-xml/index.ts";
import { dropOthers } from "./keepalived-reasons.ts";
import { makePrimitive, readAddress, serverOf } from "./keepalived-resources.ts";
import { badOldConfig, type FileReading, type OldNode } from "./old-cluster.ts";
import { allOf, entriesOf, type Statement, valueIn } from "./parse-keepalived.ts";

/** The file of this host, and that of the other host if it was given. */
export interface KeepalivedFiles {
  readonly file: string;
  readonly own: Statement;
  readonly other: Statement | undefined;
}

interface Reading extends FileReading, KeepalivedFiles {
  /** This host first; empty while the nodes are unknown. */
  readonly nodes: readonly NodeName[];
  readonly takeId: (...parts: readonly string[]) => string;
  readonly addresses: Set<string | undefined>;
  readonly resources: Resource[];
  readonly constraints: Constraint[];
}

const IPADDR2 = { standard: "ocf", provider: "heartbeat", type: "IPaddr2" } as const;
const PREFERENCE = 100;
const PRIORITY_DEFAULT = "100";
const ADDRESSES = ["virtual_ipaddress", "virtual_ipaddress_excluded"];
const CHECKS = ["vrrp_script", "vrrp_track_process"];
const TRACKS = ["track_script", "track_process"];
const UNICAST = ["unicast_src_ip", "unicast_peer"];
const ELECTION = ["state", "priority", "nopreempt", "preempt"];

/** The hosts by their unicast addresses. The files have no names for them. */
export function readUnicastNodes({ own, other }: KeepalivedFiles): readonly OldNode[] {
  // Further instances may use other networks of the same two hosts.
  const instance = allOf(own, "vrrp_instance").find((each) => unicastOf(each).length > 0);
  const found = new Set([instance, twinOf(instance, other)].flatMap(unicastOf));
  const addresses = [...found].filter((each) => addressFamily(each) !== null).toSorted();
  if (addresses.length < 2) return [];
  return addresses.map((each, at) => ({ id: null, name: `node${at + 1}`, addresses: [each] }));
}

/** The configuration, with a report line for each setting. `nodes` has this host first. */
export function readKeepalived(given: FileReading & KeepalivedFiles & Pick<Reading, "nodes">): Cib {
  const { own, lines, problems, nodes } = given;
  const first = firstCib(nodes.toSorted());
  const takeId = idPool(first).take;
  const reading: Reading = {
    ...given,
    takeId,
    addresses: new Set(),
    resources: [],
    constraints: [],
  };
  dropOthers(lines, own, ["global_defs", "vrrp_instance", "vrrp_sync_group", ...CHECKS]);
  for (const block of allOf(own, "global_defs")) dropOthers(lines, block, []);
  const left = new Set(allOf(own, "vrrp_instance"));
  for (const group of allOf(own, "vrrp_sync_group")) {
    const members = entriesOf(group, "group").flatMap(({ keyword, values, place }) =>
      [keyword, ...values].flatMap((name) => {
        const found = [...left].find((each) => each.values[0] === name);
        if (found !== undefined && left.delete(found)) return [found];
        problems.push(badOldConfig(place, name, "must be a vrrp_instance, in one group only"));
        return [];
      }),
    );
    dropOthers(lines, group, ["group", ...TRACKS]);
    readService(reading, group, members);
  }
  for (const instance of left) readService(reading, instance, [instance]);
  const { resources, constraints } = reading;
  reportChecks(reading);
  if (resources.length === 0) {
    problems.push(badOldConfig("vrrp_instance", "none with an address", "nothing to import"));
  }
  lines.change("property stonith-enabled", "false: keepalived has no fencing", null);
  const alone = { "stonith-enabled": "false", "no-quorum-policy": "ignore" };
  return { ...first, properties: { ...first.properties, ...alone }, resources, constraints };
}

function unicastOf(instance: Statement | undefined): readonly string[] {
  const peers = entriesOf(instance, "unicast_peer").map(({ keyword }) => keyword);
  const own = allOf(instance, "unicast_src_ip").flatMap(({ values }) => values);
  return [...own, ...peers].map((each) => each.replace(/\/\d+$/, ""));
}

/** The same instance in the file of the other host, where its name may differ. */
function twinOf(instance: Statement | undefined, other: Statement | undefined) {
  const addressOf = (each: Statement | undefined) =>
    entriesOf(each, "virtual_ipaddress")[0]?.keyword;
  return allOf(other, "vrrp_instance").find((each) => addressOf(each) === addressOf(instance));
}

/** The addresses that move together: those of a sync group, or of an instance outside of one. */
function readService(reading: Reading, head: Statement, instances: readonly Statement[]): void {
  const { lines, takeId, resources, constraints } = reading;
  const subject = `${head.keyword} ${head.values[0] ?? ""}`;
  const entries = instances.flatMap((instance) => {
    dropOthers(lines, instance, ["interface", ...ADDRESSES, ...TRACKS, ...UNICAST, ...ELECTION]);
    for (const { keyword, line } of UNICAST.flatMap((each) => allOf(instance, each))) {
      lines.change(keyword, "the hosts use the addresses of the nodes in cluster.yaml", line);
    }
    return readAddresses(reading, instance);
  });
  const id = takeId(head.values[0] ?? "address");
  const members = entries.map(({ entry, parameters }) => {
    const own = entries.length === 1 ? id : takeId("ip", parameters["ip"] ?? "");
    const words = Object.entries(parameters).map((pair) => pair.join("="));
    lines.carry(`address ${entry.keyword}`, `${own}: IPaddr2 ${words.join(" ")}`, entry.line);
    return { ...makePrimitive(own, IPADDR2, parameters), meta: { "allow-migrate": "true" } };
  });
  const [only, second] = members;
  if (only === undefined) {
    lines.drop(subject, "has no address of its own", head.line);
    return;
  }
  resources.push(second === undefined ? only : { kind: "group", id, meta: {}, members });
  lines.carry(subject, `is the ${second === undefined ? "resource" : "group"} ${id}`, head.line);
  const [node] = instances.flatMap((instance) => readElection(reading, instance));
  if (node !== undefined) {
    const place = { resource: id, node, score: PREFERENCE * members.length };
    constraints.push({ kind: "location", id: takeId("location", id, node), ...place });
  }
  const tracks = [...new Set([head, ...instances])].flatMap((each) =>
    TRACKS.flatMap((keyword) => entriesOf(each, keyword)),
  );
  const clones = new Set(tracks.flatMap((track) => readTrack(reading, track)));
  for (const clone of clones) constraints.push(...tieTo(reading, id, clone));
}

/** Two resources for one address would take it from each other. */
function readAddresses(reading: Reading, instance: Statement) {
  const entries = ADDRESSES.flatMap((each) => entriesOf(instance, each));
  return entries.flatMap((entry) => {
    const parameters = readAddress(reading, instance, entry);
    if (reading.addresses.has(parameters["ip"])) {
      reading.lines.drop(`address ${entry.keyword}`, "is listed twice", entry.line);
      return [];
    }
    reading.addresses.add(parameters["ip"]);
    return [{ entry, parameters }];
  });
}

/** The node that the instance goes back to, if there is one and it is known. */
function readElection({ lines, other, nodes }: Reading, instance: Statement): readonly NodeName[] {
  const twin = twinOf(instance, other);
  const priorityOf = (each: Statement) => Number(valueIn(each, "priority") ?? PRIORITY_DEFAULT);
  const isMaster = (each: Statement) => valueIn(each, "state")?.toUpperCase() === "MASTER";
  const lead =
    twin === undefined ? Number(isMaster(instance)) : priorityOf(instance) - priorityOf(twin);
  const winner = lead < 0 && twin !== undefined ? twin : instance;
  const settings = instance.children.filter(({ keyword }) => ELECTION.includes(keyword));
  const words = settings.flatMap(({ keyword, values }) => [keyword, ...values]);
  const subject = [instance.values[0], ...words].join(" ");
  const line = settings[0]?.line ?? instance.line;
  const stays = "resource-stickiness keeps the address where it is";
  // keepalived ignores nopreempt in an instance that starts as master.
  if (allOf(winner, "nopreempt").length > 0 && !isMaster(winner)) lines.carry(subject, stays, line);
  else if (lead !== 0) {
    const node = nodes[lead > 0 ? 0 : 1];
    const host = `${lead > 0 ? "this" : "the other"} host${node === undefined ? "" : `, ${node}`}`;
    lines.carry(subject, `a location constraint brings the address back to ${host}`, line);
    return node === undefined ? [] : [node];
  } else if (twin !== undefined) lines.carry(subject, `equal priorities: ${stays}`, line);
  else lines.change(subject, `${stays}; to compare priorities, add the other host's file`, line);
  return [];
}

/** The id of the clone that replaces a tracked check, if any. One clone serves all instances. */
function readTrack(reading: Reading, { keyword, line }: Statement): readonly string[] {
  const { lines, resources, takeId } = reading;
  const check = checksOf(reading).find(({ values }) => values[0] === keyword);
  const agent = check === undefined ? null : serverOf(check);
  if (agent === null) {
    if (check === undefined) lines.drop(`track ${keyword}`, "is not defined", line);
    return [];
  }
  let clone = resources.find(
    (each) =>
      each.kind === "clone" &&
      each.child.kind === "primitive" &&
      each.child.agent.type === agent.type,
  );
  if (clone === undefined) {
    const child = makePrimitive(takeId(agent.type), agent);
    clone = { kind: "clone", id: takeId(child.id, "clone"), meta: { interleave: "true" }, child };
    resources.push(clone);
  }
  lines.carry(`track ${keyword}`, `a colocation and an order with ${clone.id}`, line);
  return [clone.id];
}

function checksOf({ own }: Reading): readonly Statement[] {
  return CHECKS.flatMap((keyword) => allOf(own, keyword));
}

function reportChecks(reading: Reading): void {
  const { lines, own } = reading;
  const tracks = own.children.flatMap((each) => TRACKS.flatMap((name) => entriesOf(each, name)));
  for (const check of checksOf(reading)) {
    const { keyword, values, line } = check;
    const [subject, server] = [`${keyword} ${values[0] ?? ""}`, serverOf(check)?.type];
    if (!tracks.some((track) => track.keyword === values[0])) {
      lines.drop(subject, "no instance tracks it", line);
    } else if (server === undefined) {
      lines.drop(
        subject,
        'names no server; add yours with "lbctl resource create ... clone"',
        line,
      );
    } else {
      lines.change(
        subject,
        `is not run: the cluster runs and watches ${server} on both hosts`,
        line,
      );
      dropOthers(lines, check, ["script", "process"]);
    }
  }
}

function tieTo({ takeId }: Reading, resource: string, clone: string): readonly Constraint[] {
  const together = { resource, withResource: clone, score: INFINITY_SCORE };
  const order = {
    first: clone,
    firstAction: "start",
    // biome-ignore lint/suspicious/noThenProperty: the word of the constraint; never awaited.
    then: resource,
    thenAction: "start",
  } as const;
  const strict = { strength: "Mandatory", isSymmetrical: true } as const;
  return [
    { kind: "colocation", id: takeId("colocation", resource, clone), ...together },
    { kind: "order", id: takeId("order", clone, resource), ...order, ...strict },
  ];
}
