/** Reads the `rm` section of cluster.conf (RHEL 6): rgmanager's services become groups. */
import {
  type Cib,
  emptyCib,
  type Group,
  type OperationDefinition,
  type Primitive,
  renderResourceAgentName,
} from "../../agent/core/model/index.ts";
import { attributeOf, childOf, childrenOf, idPool, type XmlElement } from "../cib-xml/index.ts";
import { NO_EQUIVALENT, showPair } from "./old-cluster.ts";
import { readDomain, readPolicy, readSeconds, type ServicePolicy } from "./rgmanager-policy.ts";
import { type OldResource, translateResource } from "./rgmanager-resources.ts";
import { nameAttributeOf, nameOf, type ServiceReading } from "./service-reading.ts";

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
