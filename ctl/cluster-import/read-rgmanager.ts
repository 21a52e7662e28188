/** Reads the `rm` section of cluster.conf (RHEL 6): rgmanager's services become groups. */
import {
  type Cib,
  emptyCib,
  type Group,
  INFINITY_SCORE,
  type LocationConstraint,
  type NameValues,
  type NodeName,
  type OperationDefinition,
  type Primitive,
  type ResourceAgentName,
  renderResourceAgentName,
} from "../../agent/core/model/index.ts";
import { addressFamily } from "../../base/index.ts";
import { attributeOf, childOf, childrenOf, idPool, type XmlElement } from "../cib-xml/index.ts";
import { type ImportLines, NO_EQUIVALENT, showPair, UNKNOWN } from "./old-cluster.ts";

/** Order in which rgmanager starts the children of a service; the other types follow as written. */
const START_LEVELS = [
  "lvm",
  "fs",
  "clusterfs",
  "netfs",
  "nfsexport",
  "nfsclient",
  "ip",
  "smb",
  "script",
];

/** Most elements of the section that are read; a configuration has room for fewer resources. */
export const SERVICE_ELEMENTS_MAX = 5000;

/** Number of elements below this one, at any depth. */
export function countElements({ children }: XmlElement): number {
  return children.reduce((sum, child) => sum + 1 + countElements(child), 0);
}

/** Converts the services to a configuration, with a report line for each item. */
export function readServices(given: Omit<ServiceReading, "takeId" | "shared">): Cib {
  const empty = emptyCib(given.nodes);
  const pool = idPool(empty);
  const reading: ServiceReading = {
    ...given,
    shared: new Map(
      (childOf(given.rm, "resources")?.children ?? []).map((each) => [
        `${each.name} ${nameOf(each)}`,
        each,
      ]),
    ),
    takeId: (...parts) => pool.take(...parts),
  };
  const { rm, lines } = reading;
  for (const [name, value] of Object.entries(rm.attributes)) {
    lines.drop(`rm ${showPair(name, value)}`, "only concerns rgmanager itself", rm.line);
  }
  dropUnused(reading);
  const read = childrenOf(rm, "service").map((service) => readService(reading, service));
  const resources = read.flatMap(({ group }) => (group === null ? [] : [group]));
  const constraints = read.flatMap(({ constraints: own }) => own);
  if (resources.length > 0) {
    lines.change("property stonith-enabled", "false: no fence device is imported", null);
  }
  const properties = { "stonith-enabled": "false" };
  return { ...empty, properties, resources, constraints };
}

function dropUnused({ rm, lines }: ServiceReading): void {
  const known = new Set(["failoverdomains", "resources", "service"]);
  for (const each of rm.children) {
    if (known.has(each.name)) continue;
    const name = attributeOf(each, "name") ?? "";
    lines.drop(`rm ${each.name} ${name}`.trim(), NO_EQUIVALENT, each.line);
  }
  const domains = new Set(childrenOf(rm, "service").map((each) => attributeOf(each, "domain")));
  for (const each of childrenOf(childOf(rm, "failoverdomains"), "failoverdomain")) {
    const name = nameOf(each);
    if (!domains.has(name)) {
      lines.drop(`failoverdomain ${name}`, "is not used by any service", each.line);
    }
  }
  const used = new Set(childrenOf(rm, "service").flatMap(referencesIn));
  for (const each of childOf(rm, "resources")?.children ?? []) {
    const name = nameOf(each);
    if (!used.has(`${each.name} ${name}`)) {
      lines.drop(`${each.name} ${name}`, "is not part of any service", each.line);
    }
  }
}

function referencesIn(element: XmlElement): readonly string[] {
  return element.children.flatMap((child) => {
    const reference = attributeOf(child, "ref");
    const own = reference === null ? [] : [`${child.name} ${reference}`];
    return [...own, ...referencesIn(child)];
  });
}

function readService(reading: ServiceReading, service: XmlElement) {
  const { lines, takeId } = reading;
  const name = nameOf(service);
  const subject = `service ${name}`;
  const found = flatten(reading, service);
  const groupId = takeId(name === "" ? "service" : name);
  const policy = readPolicy(service, lines);
  const members = found.flatMap(({ resource, element }) => {
    const member = readMember(reading, { resource, element }, name, policy);
    return member === null ? [] : [member];
  });
  if (members.length === 0) {
    lines.drop(subject, "nothing in it has an equivalent here", service.line);
    return { group: null, constraints: [] };
  }
  lines.change(subject, `is the group ${groupId}`, service.line);
  const isWhole = members.length === found.length;
  if (!isWhole) {
    const text = `lacks what was left out; it starts only after "lbctl resource enable ${groupId}"`;
    lines.change(subject, text, service.line);
  }
  const place = readDomain(reading, service, groupId);
  const meta = {
    ...policy.meta,
    ...place.meta,
    ...(isWhole ? {} : { "target-role": "Stopped" }),
  };
  const group: Group = { kind: "group", id: groupId, meta, members };
  return { group, constraints: place.constraints };
}

interface Found {
  readonly resource: OldResource;
  readonly element: XmlElement;
}

/** The resources of a tree in start order: a parent before its children. */
function flatten(reading: ServiceReading, parent: XmlElement, depth = 0): readonly Found[] {
  const level = (name: string): number => {
    const at = START_LEVELS.indexOf(name);
    return at === -1 ? START_LEVELS.length : at;
  };
  const children = parent.children.filter(({ name }) => name !== "action");
  const sorted =
    depth === 0 ? children.toSorted((a, b) => level(a.name) - level(b.name)) : children;
  return sorted.flatMap((element) => [
    { element, resource: lookUp(reading, element) },
    ...flatten(reading, element, depth + 1),
  ]);
}

/** The attributes of the element, and of the shared resource that it refers to. */
function lookUp({ shared }: ServiceReading, element: XmlElement): OldResource {
  const reference = attributeOf(element, "ref");
  const found = reference === null ? undefined : shared.get(`${element.name} ${reference}`);
  const primary = nameAttributeOf(element);
  const { ref: _, ...own } = element.attributes;
  const attributes = {
    ...(reference === null ? {} : { [primary]: reference }),
    ...found?.attributes,
    ...own,
  };
  return { type: element.name, name: attributes[primary] ?? "", attributes, line: element.line };
}

function readMember(
  { lines, takeId }: ServiceReading,
  { resource, element }: Found,
  service: string,
  { onFail }: ServicePolicy,
): Primitive | null {
  const subject = `${resource.type} ${resource.name} of service ${service}`;
  const read = translateResource(resource);
  if (read.kind === "none") {
    lines.drop(subject, read.reason, resource.line);
    return null;
  }
  const id = takeId(read.base);
  const agent = renderResourceAgentName(read.agent);
  const values = Object.entries(read.parameters).map((pair) => pair.join("="));
  lines.carry(subject, `${id}: ${[agent, ...values].join(" ")}`, resource.line);
  for (const text of read.changes) lines.change(subject, text, resource.line);
  for (const [pair, reason] of read.leftOut)
    lines.drop(`${subject} ${pair}`, reason, resource.line);
  const monitor: OperationDefinition = {
    id: takeId(id, "monitor"),
    name: "monitor",
    intervalMs: readInterval(element) ?? read.monitorMs,
    timeoutMs: null,
    options: onFail === null ? {} : { "on-fail": onFail },
  };
  lines.carry(subject, `monitored every ${monitor.intervalMs / 1000} s`, resource.line);
  return {
    kind: "primitive",
    id,
    agent: read.agent,
    parameters: read.parameters,
    meta: {},
    operations: [monitor],
  };
}

/** The interval of the element's plain status check in milliseconds; null: use the default. */
function readInterval(element: XmlElement): number | null {
  const action = childrenOf(element, "action").find(
    (each) =>
      ["status", "monitor"].includes(attributeOf(each, "name") ?? "") &&
      ["0", "*", ""].includes(attributeOf(each, "depth") ?? ""),
  );
  const seconds = readSeconds(attributeOf(action ?? element, "interval"));
  return seconds !== null && seconds < 86_400 ? seconds * 1000 : null;
}

// Policies of rgmanager's services: where they may run, and what happens when they fail.

/** Score of a preferred node. It is below `STAYS`, so a service without failback ignores it. */
const PREFERENCE = 100;
/** Stickiness of a service that stays where it is. */
const STAYS = "1000";

/** Reasons why attributes of a service are left out. */
const REASONS: ReadonlyMap<string, string> = new Map([
  ["exclusive", "a service cannot ask to be alone on its node"],
  ["depend", "see lbctl constraint order and colocation"],
  ["depend_mode", "see lbctl constraint order and colocation"],
  ["nfslock", "lb-cluster has no NFS support"],
  ["hardrecovery", "without fencing, one node never shuts down the other"],
]);

const KNOWN = ["name", "domain", "autostart", "recovery", "max_restarts", "restart_expire_time"];

interface ServicePolicy {
  readonly meta: NameValues;
  /** The `on-fail` of the monitors; null: the default. */
  readonly onFail: string | null;
}

/** A service's settings for starts and failures, as meta attributes of its group. */
function readPolicy(service: XmlElement, lines: ImportLines): ServicePolicy {
  const value = (name: string): string | null => attributeOf(service, name);
  const subject = (name: string): string =>
    `service ${nameOf(service)} ${showPair(name, value(name) ?? "")}`;
  for (const name of Object.keys(service.attributes)) {
    if (KNOWN.includes(name)) continue;
    const isOff = name === "exclusive" && ["0", "no"].includes(value(name) ?? "");
    if (isOff) lines.carry(subject(name), "others may run beside it", service.line);
    else lines.drop(subject(name), REASONS.get(name) ?? UNKNOWN, service.line);
  }
  const starts = !["0", "no"].includes(value("autostart") ?? "1");
  if (value("autostart") !== null) {
    const text = starts ? "starts by itself" : "target-role=Stopped";
    lines.carry(subject("autostart"), text, service.line);
  }
  const stopped = starts ? {} : { "target-role": "Stopped" };
  const recovery = value("recovery");
  switch (recovery) {
    case "relocate": {
      const text = "migration-threshold=1: after a failure it stays off that node until a cleanup";
      lines.change(subject("recovery"), text, service.line);
      return { meta: { ...stopped, "migration-threshold": "1" }, onFail: null };
    }
    case "disable":
      lines.change(subject("recovery"), "monitors have on-fail=stop", service.line);
      return { meta: stopped, onFail: "stop" };
    case "restart-disable": {
      const text = "is restarted; when that fails it goes to the other node and is not disabled";
      lines.change(subject("recovery"), text, service.line);
      return { meta: stopped, onFail: null };
    }
    default:
      if (recovery !== null) {
        lines.carry(subject("recovery"), "restarted where it is", service.line);
      }
      return { meta: { ...stopped, ...readRestarts(service, lines) }, onFail: null };
  }
}

/** Meta attributes for the restarts allowed before the service moves, and for their expiry. */
function readRestarts(service: XmlElement, lines: ImportLines): NameValues {
  const restarts = Number(attributeOf(service, "max_restarts") ?? "0");
  const expiry = attributeOf(service, "restart_expire_time");
  if (!Number.isInteger(restarts) || restarts <= 0 || restarts >= INFINITY_SCORE) {
    const text = "without max_restarts the service is restarted in place, any number of times";
    if (expiry !== null) lines.drop(`service ${nameOf(service)} restarts`, text, service.line);
    return {};
  }
  const seconds = readSeconds(expiry);
  const meta = {
    "migration-threshold": String(restarts + 1),
    ...(seconds === null ? {} : { "failure-timeout": `${seconds}s` }),
  };
  const name = nameOf(service);
  const text = Object.entries(meta).map((pair) => pair.join("="));
  lines.carry(`service ${name} max_restarts="${restarts}"`, text.join(" "), service.line);
  return meta;
}

/** Seconds of a number with an optional unit (s, m, h, d); null if missing, invalid or 0. */
function readSeconds(text: string | null): number | null {
  const [, digits, unit = "s"] = /^(\d{1,7})([smhd]?)$/.exec(text ?? "") ?? [];
  const factors: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 };
  const seconds = Number(digits ?? "0") * (factors[unit] ?? 1);
  return seconds > 0 ? seconds : null;
}

/** Constraints for the service's failover domain, and the stickiness for its failback. */
function readDomain(reading: ServiceReading, service: XmlElement, groupId: string) {
  const { rm, lines } = reading;
  const name = attributeOf(service, "domain");
  const stays = { "resource-stickiness": STAYS };
  if (name === null || name === "") return { constraints: [], meta: stays };
  const domain = childrenOf(childOf(rm, "failoverdomains"), "failoverdomain").find(
    (each) => attributeOf(each, "name") === name,
  );
  const subject = `service ${nameOf(service)} domain="${name}"`;
  if (domain === undefined) {
    lines.drop(subject, "there is no such failoverdomain", service.line);
    return { constraints: [], meta: stays };
  }
  const scores = scoreNodes(reading, domain);
  const constraints = scores.map(({ node, score }): LocationConstraint => {
    const id = reading.takeId("location", groupId, node);
    return { kind: "location", id, resource: groupId, node, score };
  });
  const prefers = scores.some(({ score }) => score > 0);
  const goesBack = prefers && !isOn(domain, "nofailback");
  const shown = scores
    .map(({ node, score }) => `${node} ${score > 0 ? score : "-INFINITY"}`)
    .join(", ");
  const back = goesBack ? "goes back to its node" : "stays where it is";
  lines.carry(subject, `${shown === "" ? "no node is preferred" : shown}; ${back}`, domain.line);
  return { constraints, meta: goesBack ? { "resource-stickiness": "0" } : stays };
}

/** Scores of nodes: above 0 is preferred, -INFINITY is banned. Neutral nodes are left out. */
function scoreNodes({ nodes, rename, lines }: ServiceReading, domain: XmlElement) {
  const members = childrenOf(domain, "failoverdomainnode").flatMap((each) => {
    const node = rename(attributeOf(each, "name") ?? "");
    if (!nodes.includes(node)) {
      const subject = `failoverdomain ${nameOf(domain)} node ${node}`;
      lines.drop(subject, "is not a node of this cluster", each.line);
      return [];
    }
    return [{ node, priority: Number(attributeOf(each, "priority") ?? "0") }];
  });
  const names = members.map(({ node }) => node);
  const outside = nodes.filter((node) => !names.includes(node));
  if (isOn(domain, "restricted") && names.length > 0 && outside.length > 0) {
    return outside.map((node) => ({ node, score: -INFINITY_SCORE }));
  }
  // An unrestricted domain prefers its members; if all nodes are members, priority decides.
  if (outside.length > 0) return names.map((node) => ({ node, score: PREFERENCE }));
  if (!isOn(domain, "ordered")) return [];
  const best = Math.min(...members.map(({ priority }) => priority));
  const first = members.filter(({ priority }) => priority === best);
  return first.length === members.length
    ? []
    : first.map(({ node }) => ({ node, score: PREFERENCE }));
}

function isOn(element: XmlElement, name: string): boolean {
  return ["1", "yes", "on"].includes(attributeOf(element, name) ?? "");
}

// Translates the rgmanager resources (RHEL 6) that have an agent here: ip, script, apache.

/** One resource of a service, with the attributes of both its reference and its definition. */
interface OldResource {
  readonly type: string;
  readonly name: string;
  readonly attributes: NameValues;
  readonly line: number;
}

/** The new form of a resource, or the reason why it has none. */
export type Translation =
  | {
      readonly kind: "resource";
      /** The text from which the id is made. */
      readonly base: string;
      readonly agent: ResourceAgentName;
      readonly parameters: NameValues;
      /** rgmanager's default interval for checking it. */
      readonly monitorMs: number;
      /** Report texts about settings whose meaning changes. */
      readonly changes: readonly string[];
      /** Attributes that have no equivalent, each with the reason. */
      readonly leftOut: readonly (readonly [pair: string, reason: string])[];
    }
  | { readonly kind: "none"; readonly reason: string };

const IP_MONITOR_MS = 20_000;
const SCRIPT_MONITOR_MS = 30_000;

const INIT_FOLDER = /^\/etc\/(?:rc\.d\/)?init\.d\/([A-Za-z0-9][A-Za-z0-9_.@-]*)$/;

/** Reasons why attributes are left out, whatever the resource is. */
const RESOURCE_REASONS: ReadonlyMap<string, string> = new Map([
  ["monitor_link", "IPaddr2 does not watch the link; readiness and ocf:pacemaker:ping do"],
  ["sleeptime", "the address is gone when the stop ends: nothing waits after it"],
  ["family", "follows from the address"],
  ["disable_rdisc", "routes are left alone"],
  ["nfslock", "lb-cluster has no NFS support"],
  ["shutdown_wait", "a stop waits for requests under way: graceful_stop_timeout"],
  ["service_name", "the group is the service"],
]);

/** Agents in the package resource-agents for types that have none here. */
const ELSEWHERE: ReadonlyMap<string, string> = new Map([
  ["fs", "ocf:heartbeat:Filesystem"],
  ["clusterfs", "ocf:heartbeat:Filesystem"],
  ["netfs", "ocf:heartbeat:Filesystem"],
  ["bind-mount", "ocf:heartbeat:Filesystem"],
  ["lvm", "ocf:heartbeat:LVM-activate"],
  ["mysql", "ocf:heartbeat:mysql"],
  ["postgres-8", "ocf:heartbeat:pgsql"],
  ["named", "ocf:heartbeat:named"],
  ["nfsserver", "ocf:heartbeat:nfsserver"],
  ["nfsexport", "ocf:heartbeat:exportfs"],
  ["nfsclient", "ocf:heartbeat:exportfs"],
  ["tomcat-6", "ocf:heartbeat:tomcat"],
  ["samba", "systemd:smb"],
  ["smb", "systemd:smb"],
]);

function translateResource(resource: OldResource): Translation {
  switch (resource.type) {
    case "ip":
      return translateIp(resource);
    case "script":
      return translateScript(resource);
    case "apache":
      return translateApache(resource);
    default: {
      const other = ELSEWHERE.get(resource.type);
      const hint = other === undefined ? "" : `; look at ${other} of the package resource-agents`;
      return { kind: "none", reason: `${NO_EQUIVALENT}${hint}` };
    }
  }
}

function translateIp({ attributes }: OldResource): Translation {
  const [ip = "", mask, more] = (attributes["address"] ?? "").split("/");
  const isMask = mask === undefined || /^\d{1,3}$/.test(mask);
  if (addressFamily(ip) === null || !isMask || more !== undefined) {
    return { kind: "none", reason: "must be ADDRESS or ADDRESS/PREFIX" };
  }
  const nic = attributes["prefer_interface"] ?? "";
  return {
    kind: "resource",
    base: `ip_${ip}`,
    agent: { standard: "ocf", provider: "heartbeat", type: "IPaddr2" },
    parameters: {
      ip,
      ...(mask === undefined ? {} : { cidr_netmask: mask }),
      ...(nic === "" ? {} : { nic }),
    },
    monitorMs: IP_MONITOR_MS,
    changes: nic === "" ? [] : [`prefer_interface is nic=${nic}, no other`],
    leftOut: leftOut(attributes, ["address", "prefer_interface"]),
  };
}

function translateScript({ name, attributes }: OldResource): Translation {
  const type = INIT_FOLDER.exec(attributes["file"] ?? "")?.[1];
  if (type === undefined) {
    const reason = `file="${attributes["file"] ?? ""}" is not an init script in /etc/init.d`;
    return { kind: "none", reason };
  }
  const change =
    `service:${type} is the unit ${type} where systemd has one, else the init script; for a web ` +
    "server an agent of ocf:heartbeat checks more";
  return {
    kind: "resource",
    base: name,
    agent: { standard: "service", provider: null, type },
    parameters: {},
    monitorMs: SCRIPT_MONITOR_MS,
    changes: [change],
    leftOut: leftOut(attributes, ["name", "file"]),
  };
}

function translateApache({ name, attributes }: OldResource): Translation {
  const root = attributes["server_root"] ?? "/etc/httpd";
  const file = attributes["config_file"] ?? "conf/httpd.conf";
  const options = attributes["httpd_options"] ?? "";
  const httpd = attributes["httpd"];
  return {
    kind: "resource",
    base: name,
    agent: { standard: "ocf", provider: "heartbeat", type: "apache" },
    parameters: {
      configfile: file.startsWith("/") ? file : `${root.replace(/\/+$/, "")}/${file}`,
      ...(options === "" ? {} : { options }),
      ...(httpd === undefined ? {} : { httpd }),
    },
    monitorMs: SCRIPT_MONITOR_MS,
    changes: [
      "httpd listens as its own file says (rgmanager put the service's addresses there), and " +
        "its status page is checked",
    ],
    leftOut: leftOut(attributes, ["name", "server_root", "config_file", "httpd_options", "httpd"]),
  };
}

function leftOut(attributes: NameValues, known: readonly string[]) {
  return Object.entries(attributes)
    .filter(([name]) => name !== "ref" && !known.includes(name))
    .map(([name, value]) => [showPair(name, value), reasonOf(name)] as const);
}

function reasonOf(name: string): string {
  const isTree = name.startsWith("__");
  return isTree ? "a group has no such trees" : (RESOURCE_REASONS.get(name) ?? UNKNOWN);
}

// State shared by the parts that read rgmanager's services.

/** Facts that the reading of services needs besides their own elements. */
interface ServiceReading {
  readonly rm: XmlElement;
  readonly lines: ImportLines;
  /** The shared resources by type and name. */
  readonly shared: ReadonlyMap<string, XmlElement>;
  /** Names of this cluster's nodes in order; `rename` maps old names to them. */
  readonly nodes: readonly NodeName[];
  readonly rename: (name: NodeName) => NodeName;
  /** Makes a unique id from the parts. */
  readonly takeId: (...parts: readonly string[]) => string;
}

/** The attribute that names an element: `address` for an `ip`, `name` for all others. */
function nameAttributeOf(element: XmlElement): string {
  return element.name === "ip" ? "address" : "name";
}

/** The name of a service, resource or failover domain; "" when it has none. */
function nameOf(element: XmlElement): string {
  return attributeOf(element, nameAttributeOf(element)) ?? "";
}
