/** Policies of rgmanager's services: where they may run, and what happens when they fail. */
import {
  INFINITY_SCORE,
  type LocationConstraint,
  type NameValues,
} from "../../agent/core/model/index.ts";
import { attributeOf, childOf, childrenOf, type XmlElement } from "../cib-xml/index.ts";
import { type ImportLines, showPair, UNKNOWN } from "./old-cluster.ts";
import { nameOf, type ServiceReading } from "./service-reading.ts";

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

export interface ServicePolicy {
  readonly meta: NameValues;
  /** The `on-fail` of the monitors; null: the default. */
  readonly onFail: string | null;
}

/** A service's settings for starts and failures, as meta attributes of its group. */
export function readPolicy(service: XmlElement, lines: ImportLines): ServicePolicy {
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
export function readSeconds(text: string | null): number | null {
  const [, digits, unit = "s"] = /^(\d{1,7})([smhd]?)$/.exec(text ?? "") ?? [];
  const factors: Readonly<Record<string, number>> = { s: 1, m: 60, h: 3600, d: 86_400 };
  const seconds = Number(digits ?? "0") * (factors[unit] ?? 1);
  return seconds > 0 ? seconds : null;
}

/** Constraints for the service's failover domain, and the stickiness for its failback. */
export function readDomain(reading: ServiceReading, service: XmlElement, groupId: string) {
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
