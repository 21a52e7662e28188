/** Sentences for the faults that the service watch finds. */
import {
  BODY_ONLY,
  parseCountsDetail,
  type ServiceCause,
  UNKNOWN_SHARE,
  type WatchTarget,
} from "../service-evidence.ts";
import { type Finding, findingOf, inSentences } from "./finding.ts";

/** Says what is wrong on `host`, which may be a name or "both hosts". No full stop. */
export function describeServiceCause(cause: ServiceCause, host: string): string {
  const { subject, outcome, detail } = cause;
  const { resource, name, port } = subject;
  switch (subject.kind) {
    case "link":
      return `link ${name} of ${host} ${outcome === "noCarrier" ? "is down" : "keeps going down"}`;
    case "gateway":
      if (outcome === "noRoute") return `the default route for ${name} is missing on ${host}`;
      return outcome === "lossy"
        ? `packets are lost between ${host} and gateway ${detail}`
        : `gateway ${detail} does not answer ${host}`;
    case "largePackets":
      if (resource !== "")
        return `large packets are lost between ${host} and backends of ${name} (MTU)`;
      return `large packets do not get through on ${host}, but small ones do (MTU)`;
    case "members":
      return describeMembers(cause, host);
    case "workers":
      if (outcome === "frozen") return `a worker of ${resource} is frozen on ${host}`;
      if (outcome === "missing") return `document root ${name} is missing or empty on ${host}`;
      if (outcome === "unwritable") return `${name} is full or not writable on ${host}`;
      return `the workers of ${resource} keep crashing on ${host}`;
    case "page":
      return describePage(cause, host);
    case "deepCheck":
      return `the deep checks of ${resource} fail only on ${host}`;
    case "clients":
      return `connections of clients to port ${port} are dropped on ${host}`;
    case "answers":
      return describeAnswers(cause, host);
    default:
      return describeWay(cause, host);
  }
}

/** The warning for virtual IPs that do not answer on a node which itself does. */
export function explainNeverAnswered(node: string, addresses: readonly string[]): Finding {
  const named = addresses.length > 2 ? `${addresses.length} addresses` : addresses.join(" and ");
  const never = `${named} ${addresses.length === 1 ? "has" : "have"} never answered`;
  return findingOf("address-never-answered", {
    ...{ node, severity: "warns", summary: `${never} on ${node}` },
    text: inSentences(
      `${never} the standby, although ${node} answers at its own address. No client was counted`,
      "The usual cause is a platform that filters unknown addresses, such as OpenStack",
      `Allow ${named} on the ports of both hosts`,
    ),
    lookAt: "docs/recipes/networks.md",
  });
}

/** Names what is watched. The ways to a port have one name, whichever host has the address. */
export function describeSubject({ kind, resource, name, port }: WatchTarget): string {
  return {
    link: `link ${name}`,
    gateway: `${name} gateway`,
    largePackets: resource === "" ? "large packets" : `large packets to ${name}`,
    members: `backends of ${name}`,
    workers: name === "" ? `workers of ${resource}` : `folder ${name}`,
    page: `${name} on port ${port}`,
    deepCheck: `deep checks of ${resource}`,
    clients: `clients on port ${port}`,
    wayIn: `access to port ${port}`,
    wayBack: `access to port ${port}`,
    answers: `answers of ${name === "" || name === "*" ? resource : name}`,
  }[kind];
}

/** A command that shows more on the host with the fault. */
export function lookAtServiceCause({ subject, outcome }: ServiceCause): string {
  if (subject.kind === "gateway" && outcome === "noAnswer") return "ip -s link; ip neighbour";
  if (subject.kind === "gateway") return outcome === "noRoute" ? "ip route" : "ip -s link";
  if (subject.kind === "link" || subject.kind === "largePackets") return "ip -s link";
  if (outcome === "noName") return "/etc/hosts and /etc/resolv.conf";
  if (isSocket(subject)) return "systemctl --failed; ss -lx";
  if (subject.kind === "members" || subject.kind === "clients") return "ip route; nft list ruleset";
  // A server that refuses its own host has probably stopped listening.
  const isFiltered =
    isPortClosed({ subject, outcome }) && `${subject.kind} ${outcome}` !== "page refused";
  return isFiltered ? "nft list ruleset" : `the log of ${subject.resource}`;
}

/** True for a fault that keeps clients from the server, as a firewall does. */
export function isPortClosed({ subject, outcome }: Omit<ServiceCause, "detail">): boolean {
  if (subject.kind === "page") return outcome === "noAnswer" || outcome === "refused";
  if (subject.kind === "answers") return outcome === "refused" || outcome === "dropped";
  return subject.kind === "clients" || subject.kind === "wayIn" || subject.kind === "wayBack";
}

function describeAnswers({ subject, outcome, detail }: ServiceCause, host: string): string {
  const { resource, name, port } = subject;
  if (outcome === "refused") return `no client gets through to port ${port} on ${host}`;
  if (outcome === "dropped") return `no client has ever got through to port ${port} on ${host}`;
  if (outcome === "noAnswer") {
    const isWhole = name === "" || name === "*";
    return isWhole ? `requests to ${resource} hang on ${host}` : `${name} hangs on ${host}`;
  }
  const counts = parseCountsDetail(detail);
  if (counts !== null) {
    const { failed, good, seconds } = counts;
    return `${failed} proxied requests failed on ${host} in ${seconds} s, and ${good} succeeded`;
  }
  if (name === "") return `${resource} answers its clients with errors on ${host}`;
  if (outcome === "failing" && detail === "100" && name !== "*") return `${name} fails on ${host}`;
  const share = detail === UNKNOWN_SHARE ? "some" : `about ${detail} %`;
  return `${share} of the requests ${name === "*" ? "" : `for ${name} `}fail on ${host}`;
}

function describeMembers({ subject, outcome, detail }: ServiceCause, host: string): string {
  if (outcome === "lossy")
    return `packets are lost between ${host} and backends of ${subject.name}`;
  if (outcome === "maintenance")
    return `the backends of ${subject.name} are in maintenance on ${host}`;
  if (isSocket(subject)) return `no application listens at ${subject.name} on ${host}`;
  const verbs: Partial<Record<string, string>> = {
    noName: "resolves on",
    failing: "passes its checks on",
  };
  const verb = verbs[outcome] ?? "accepts connections from";
  const some = Number(detail) > 1 ? `none of the ${detail} backends` : "no backend";
  return `${some} of ${subject.name} ${verb} ${host}`;
}

function isSocket({ kind, name }: WatchTarget): boolean {
  return kind === "members" && name.startsWith("/");
}

function describePage({ subject, outcome, detail }: ServiceCause, host: string): string {
  const { name, port } = subject;
  if (detail === BODY_ONLY) return `the body of ${name} on port ${port} does not arrive on ${host}`;
  switch (outcome) {
    case "serverError":
    case "notFound":
      return `${name} on port ${port} answers ${detail} on ${host}`;
    case "expired":
      return `the certificate of port ${port} on ${host} expired on ${detail}`;
    case "wrongName":
      return `the certificate of port ${port} on ${host} is not for ${detail}`;
    case "waiting":
    case "stalled":
      return `${name} on port ${port} is slow or hangs on ${host}`;
    case "maintenance":
      return `${name} on port ${port} is in maintenance on ${host}`;
    case "busy":
      return `requests for ${name} on port ${port} wait in a queue on ${host}`;
    case "cut":
      return `port ${port} of ${host} closes connections without an answer`;
    case "refused":
      return `${subject.resource} refuses connections to port ${port} on ${host}`;
    default:
      return `port ${port} of ${host} is closed`;
  }
}

function describeWay({ subject, outcome }: ServiceCause, host: string): string {
  const { kind, name, port } = subject;
  if (outcome === "noNeighbour") {
    return `${name.includes(":") ? "NDP" : "ARP"} requests for ${name} get no answer from ${host}`;
  }
  if (outcome === "stalled") return `port ${port} of ${host} connects, and then gives no answer`;
  return `port ${port} of ${host} is closed${kind === "wayIn" ? ` at ${name}` : ""}`;
}
