/**
 * Reads the keepalived.conf of a pair. An instance or sync group becomes its addresses and routes.
 * Priorities and tracked checks become positive scores: a negative sum would forbid a host, and the
 * addresses must always have one.
 */

import { firstCib } from "../../agent/core/configuration/index.ts";
import type { Cib, NodeName, Primitive, Rule } from "../../agent/core/model/index.ts";
import { INFINITY_SCORE } from "../../agent/core/model/index.ts";
import { addressFamily, isLinkLocal } from "../../base/index.ts";
import { idPool } from "../cib-xml/index.ts";
import {
  compare,
  dropOthers,
  type KeepalivedFiles,
  makePrimitive,
  needClone,
  orderAfter,
  type Reading,
  readNumber,
  ruleOf,
} from "./keepalived-reading.ts";
import {
  CHECKS,
  GARPS,
  MAIL,
  MAIL_SWITCHES,
  NOTIFIES,
  readAddress,
  readAnnouncements,
  readMail,
  readNotifies,
  readRoutes,
  readTrack,
  readTracks,
  reportChecks,
  TRACKS,
  type Track,
  type Tracking,
} from "./keepalived-resources.ts";
import { badOldConfig, type FileReading, ImportLines, type OldNode } from "./old-cluster.ts";
import { allOf, entriesOf, type Statement, valueIn } from "./parse-keepalived.ts";

type Given = FileReading & KeepalivedFiles & Pick<Reading, "nodes" | "host">;

/** How an instance chooses its host. */
interface Election {
  /** This host's priority less the other's; 0: the address stays where it is. */
  readonly lead: number;
  /** False: priorities move nothing. */
  readonly preempts: boolean;
  readonly delaySeconds: number;
}

interface Service extends Pick<Tracking, "delay"> {
  readonly id: string;
  /** The score of one step of priority. */
  readonly step: number;
  readonly tracks: readonly Track[];
}

/** Above all priorities, and below the preference of the service watch. */
const NO_FAULT_SCORE = 50_000;
const PRIORITY_DEFAULT = 100;
const ADDRESSES = ["virtual_ipaddress", "virtual_ipaddress_excluded"];
const UNICAST = ["unicast_src_ip", "unicast_peer"];
const ELECTION = ["state", "priority", "nopreempt", "preempt", "preempt_delay"];
const GROUP_WEIGHTS = ["sync_group_tracking_weight", "global_tracking"];
const OF_BOTH = [...TRACKS, ...NOTIFIES, "smtp_alert"];
const OF_INSTANCE = [
  "interface",
  "virtual_routes",
  ...ADDRESSES,
  ...UNICAST,
  ...ELECTION,
  ...GARPS,
];
const OF_GLOBALS = [
  ...[...GARPS, "garp_interval"].map((keyword) => `vrrp_${keyword}`),
  ...[...MAIL, ...MAIL_SWITCHES, "script_user", "enable_script_security"],
];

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
export function readKeepalived(given: Given): Cib {
  const { own, other, lines, problems, nodes } = given;
  const aside = {
    lines: new ImportLines(),
    problems: [],
    nodes: [],
    host: { ...given.host, isMissing: undefined },
  };
  const there = other && readFile({ ...given, ...aside, own: other, other: own }, null);
  const reading = readFile(given, there?.made ?? null);
  const { resources, constraints, made } = reading;
  problems.push(
    ...(there?.problems ?? []).map((one) => ({ ...one, path: `other host: ${one.path}` })),
  );
  for (const key of there === undefined ? [] : new Set([...made.keys(), ...there.made.keys()])) {
    if (!made.has(key)) lines.drop(key, "only the other host's file has it", null);
    else if (!there?.made.has(key)) lines.change(key, "the other host gets it too", null);
  }
  if (given.ids !== undefined) {
    const [here, peer] = given.ids.map((id) => (id === "" ? "none of them" : `@${id}`));
    lines.carry("@ lines", `this host is ${here}, the other ${peer}; --config-id changes it`, null);
  }
  const alerts = readMail(reading);
  if (resources.length === 0) {
    problems.push(
      badOldConfig(
        "vrrp_instance",
        "none with an address",
        "nothing to import; if a script moves an address at a provider, use ocf:lb:api-address " +
          "(lbctl init ADDRESS --network api), and ocf:lb:track for the checks",
      ),
    );
  }
  lines.change("property stonith-enabled", "false: keepalived has no fencing", null);
  const first = firstCib(nodes.toSorted());
  const properties = { "stonith-enabled": "false", "no-quorum-policy": "ignore" };
  return { ...first, properties, resources, constraints, ...(alerts.length > 0 ? { alerts } : {}) };
}

/** The node that an imported resource goes back to; null: none. */
export function preferredNode(cib: Cib, resource: string): NodeName | null {
  for (const one of cib.constraints) {
    if (one.kind === "location" && one.resource === resource) return one.node;
    if (one.kind !== "locationRules" || one.nodes.kind !== "rules") continue;
    if (one.target.kind !== "resource" || one.target.resource !== headOf(cib, resource)) continue;
    const [first] = one.nodes.rules[0]?.rule.conditions ?? [];
    if (first?.kind === "attribute" && first.attribute === "#uname") return first.value;
  }
  return null;
}

function readFile(given: Given, madeByOther: Reading["madeByOther"]): Reading {
  const { own, lines, problems, nodes } = given;
  const takeId = idPool(firstCib(nodes.toSorted())).take;
  const empty = { made: new Map(), resources: [], constraints: [] };
  const reading: Reading = { ...given, takeId, madeByOther, ...empty };
  dropOthers(lines, own, ["global_defs", "vrrp_instance", "vrrp_sync_group", ...CHECKS]);
  for (const block of allOf(own, "global_defs")) dropOthers(lines, block, OF_GLOBALS);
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
    dropOthers(lines, group, ["group", ...OF_BOTH, ...GROUP_WEIGHTS]);
    readService(reading, group, members);
  }
  for (const instance of left) readService(reading, instance, [instance]);
  reportChecks(reading);
  return reading;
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
  const { lines, takeId } = reading;
  const subject = `${head.keyword} ${head.values[0] ?? ""}`;
  for (const instance of instances) {
    dropOthers(lines, instance, [...OF_INSTANCE, ...OF_BOTH]);
    for (const { keyword, line } of UNICAST.flatMap((each) => allOf(instance, each))) {
      lines.change(keyword, "the hosts use the addresses of the nodes in cluster.yaml", line);
    }
  }
  const id = takeId(head.values[0] ?? "address");
  const { addresses, firstOf } = readAddresses(reading, instances, id);
  const [first] = addresses;
  if (first === undefined) {
    lines.drop(subject, "has no address of its own", head.line);
    return;
  }
  const members = [...addresses, ...instances.flatMap((one) => readRoutes(reading, one))];
  const isAlone = first.id === id;
  reading.resources.push(isAlone ? first : { kind: "group", id, meta: {}, members });
  lines.carry(subject, `is the ${isAlone ? "resource" : "group"} ${id}`, head.line);
  const elections = instances.map((instance) => readElection(reading, instance));
  const {
    lead = 0,
    preempts = true,
    delaySeconds = 0,
  } = elections.find((one) => one.lead !== 0) ?? elections[0] ?? {};
  const nics = addresses.flatMap(({ parameters }) => parameters["nic"] ?? []);
  const { ip = "" } = first.parameters;
  const delay = delaySeconds > 0 ? { delay: `${delaySeconds}s`, ip } : {};
  const tracks = readAllTracks(reading, { head, instances }, { nics, delay });
  // A step of priority has to outweigh the stickiness of all members.
  place(reading, { id, step: 2 * members.length, tracks, delay }, { lead, preempts });
  const faults = [...new Set(tracks.filter(({ weight }) => weight === 0).map((one) => one.id))];
  for (const block of new Set([head, ...instances])) {
    const own = (firstOf.get(block) ?? first).parameters;
    readNotifies(reading, block, {
      resource: id,
      ip: own["ip"] ?? ip,
      nic: own["nic"],
      tracks: faults,
    });
  }
}

/** A lone address without routes gets the `id` of its service. */
function readAddresses(reading: Reading, instances: readonly Statement[], id: string) {
  const { lines, takeId } = reading;
  const seen = new Set(reading.made.keys());
  const entries = instances.flatMap((instance) => {
    const announced = readAnnouncements(reading, instance);
    return ADDRESSES.flatMap((each) => entriesOf(instance, each)).flatMap((entry) => {
      const placed = readAddress(reading, instance, entry);
      const parameters = { ...placed, ...announced.parameters };
      const [ip = ""] = entry.keyword.split("/");
      const key = `address ${ip}${isLinkLocal(ip) ? `%${placed["nic"] ?? ""}` : ""}`;
      // Two resources for one address would take it from each other.
      if (seen.has(key)) {
        lines.drop(`address ${entry.keyword}`, "is listed twice", entry.line);
        return [];
      }
      seen.add(key);
      return [{ instance, entry, wanted: { ...announced, key, type: "IPaddr2", parameters } }];
    });
  });
  const hasRoutes = instances.some((one) => entriesOf(one, "virtual_routes").length > 0);
  const firstOf = new Map<Statement, Primitive>();
  const addresses = entries.map(({ instance, entry, wanted }) => {
    const isAlone = entries.length === 1 && !hasRoutes;
    const own = isAlone ? id : takeId("ip", entry.keyword.split("/")[0] ?? "");
    const words = Object.entries(wanted.parameters).map((pair) => pair.join("="));
    lines.carry(`address ${entry.keyword}`, `${own}: IPaddr2 ${words.join(" ")}`, entry.line);
    const made = makePrimitive(reading, { ...wanted, id: own });
    if (!firstOf.has(instance)) firstOf.set(instance, made);
    return { ...made, meta: { "allow-migrate": "true" } };
  });
  return { addresses, firstOf };
}

function readElection(reading: Reading, instance: Statement): Election {
  const { lines, other, nodes } = reading;
  const twin = twinOf(instance, other);
  const numberOf = (each: Statement, name: string) => readNumber(reading, allOf(each, name).at(-1));
  const priorityOf = (each: Statement) => numberOf(each, "priority") ?? PRIORITY_DEFAULT;
  const isMaster = (each: Statement) => valueIn(each, "state")?.toUpperCase() === "MASTER";
  const own = priorityOf(instance);
  const lead = twin === undefined ? Number(isMaster(instance)) : Math.trunc(own - priorityOf(twin));
  const winner = lead < 0 && twin !== undefined ? twin : instance;
  const settings = instance.children.filter(({ keyword }) => ELECTION.includes(keyword));
  const words = settings.flatMap(({ keyword, values }) => [keyword, ...values]);
  const subject = [instance.values[0], ...words].join(" ");
  const line = settings[0]?.line ?? instance.line;
  const stays = "resource-stickiness keeps the address where it is";
  // keepalived ignores nopreempt and preempt_delay in an instance that starts as master.
  const preempts = isMaster(winner) || allOf(winner, "nopreempt").length === 0;
  if (!preempts) lines.carry(subject, stays, line);
  else if (lead !== 0) {
    const node = nodes[lead > 0 ? 0 : 1];
    const host = `${lead > 0 ? "this" : "the other"} host${node === undefined ? "" : `, ${node}`}`;
    const delaySeconds = isMaster(winner) ? 0 : Math.ceil(numberOf(winner, "preempt_delay") ?? 0);
    const after = delaySeconds > 0 ? `, after ${delaySeconds} s` : "";
    lines.carry(subject, `a location constraint brings the address back to ${host}${after}`, line);
    return { lead, preempts, delaySeconds };
  } else if (twin !== undefined) lines.carry(subject, `equal priorities: ${stays}`, line);
  else lines.change(subject, `${stays}; to compare priorities, add the other host's file`, line);
  return { lead: 0, preempts, delaySeconds: 0 };
}

function readAllTracks(
  reading: Reading,
  { head, instances }: { readonly head: Statement; readonly instances: readonly Statement[] },
  service: Omit<Tracking, "allowsWeights">,
): readonly Track[] {
  const hasWeights = instances.length < 2 || GROUP_WEIGHTS.some((one) => allOf(head, one).length);
  const all = [...new Set([head, ...instances])].flatMap((block) => {
    const tracking = { ...service, allowsWeights: hasWeights || block === head };
    // keepalived also tracks the interface of its advertisements.
    const isTracked = allOf(block, "dont_track_primary").length === 0;
    const primary = allOf(block, "interface")
      .slice(-1)
      .flatMap(({ values: [keyword = ""], ...rest }) =>
        isTracked && !service.nics.includes(keyword)
          ? readTrack(reading, { ...rest, keyword, values: [] }, undefined, tracking)
          : [],
      );
    return [...primary, ...readTracks(reading, block, tracking)];
  });
  return [...new Map(all.map((one) => [`${one.id} ${one.weight}`, one])).values()];
}

/** Adds the constraints that choose the host of a service. */
function place(
  reading: Reading,
  service: Service,
  election: Pick<Election, "lead" | "preempts">,
): void {
  const { id, step, tracks } = service;
  const { lines, takeId, constraints } = reading;
  const passes = (track: Track) => compare(`track-${track.id}`, "ne", "failed");
  prefer(reading, service, election.lead);
  const faults = tracks.filter(({ weight }) => weight === 0);
  if (faults.length > 0) {
    // One rule for all, so that two hosts with faults are equal.
    const rule = ruleOf(takeId("no-fault", id, "rule"), faults.map(passes));
    addRule(reading, { id: takeId("no-fault", id), resource: id, rule, score: NO_FAULT_SCORE });
  }
  for (const track of tracks) {
    const { weight, line } = track;
    const subject = `track ${track.id}${weight === 0 ? "" : ` weight ${weight}`}`;
    if (weight === 0) lines.carry(subject, `${id} avoids a host where it fails`, line);
    else if (!election.preempts) lines.carry(subject, "moves nothing, because of nopreempt", line);
    else {
      const own = takeId("weight", id, track.id);
      const rule = ruleOf(takeId(own, "rule"), [passes(track)]);
      addRule(reading, { id: own, resource: id, rule, score: weight * step });
      const alone = "any failure moves the address; to weigh it, add the other host's file";
      if (reading.other === undefined) lines.change(subject, alone, line);
      else lines.carry(subject, "counts against the priority of a host where it fails", line);
    }
  }
  for (const clone of new Set(tracks.flatMap(({ server }) => server ?? []))) {
    const together = { resource: id, withResource: clone, score: INFINITY_SCORE };
    constraints.push({ kind: "colocation", id: takeId("colocation", id, clone), ...together });
    constraints.push(orderAfter(reading, { resource: id, clone }, "Mandatory"));
  }
}

/** A host that has just come up is preferred only once its checks have run, and after the delay. */
function prefer(
  reading: Reading,
  { id: resource, step, tracks, delay }: Service,
  lead: number,
): void {
  const node = reading.nodes[lead > 0 ? 0 : 1];
  const awaited = new Set(tracks.map(({ id }) => id));
  const isDelayed = delay["delay"] !== undefined;
  const hasDelay = [...reading.made.values()].some(
    ({ id, parameters }) => awaited.has(id) && parameters["ip"] === delay["ip"],
  );
  if (isDelayed && !hasDelay) {
    const wanted = { key: `preempt_delay ${delay["ip"]}`, id: "preempt-delay", type: "track" };
    awaited.add(needClone(reading, { ...wanted, parameters: delay, intervalMs: 1000 }).id);
  }
  if (lead === 0 || node === undefined) return;
  const [id, score] = [reading.takeId("location", resource, node), Math.abs(lead) * step];
  if (awaited.size === 0) {
    reading.constraints.push({ kind: "location", id, resource, node, score });
    return;
  }
  const ready = [...awaited].flatMap((track) => [
    compare(`track-${track}`, "defined"),
    ...(isDelayed ? [compare(`track-${track}`, "ne", "waiting")] : []),
  ]);
  const rule = ruleOf(reading.takeId(id, "rule"), [compare("#uname", "eq", node), ...ready]);
  addRule(reading, { id, resource, rule, score });
}

function addRule(
  reading: Reading,
  { id, resource, rule, score }: { id: string; resource: string; rule: Rule; score: number },
): void {
  const nodes = { kind: "rules", rules: [{ rule, score, role: null }] } as const;
  const target = { kind: "resource", resource: headOf(reading, resource) } as const;
  reading.constraints.push({ kind: "locationRules", id, target, nodes });
}

/** The first member of a group. A score for the group would count once for each member. */
function headOf({ resources }: Pick<Cib, "resources">, id: string): string {
  const whole = resources.find((each) => each.id === id);
  return (whole?.kind === "group" && whole.members[0]?.id) || id;
}
