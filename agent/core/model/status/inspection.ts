import {
  coversPath,
  fitsPattern,
  type HostRouting,
  type MechanismResult,
  type Obstacle,
  type RuntimeItem,
  type SiteDifference,
} from "../../../../base/index.ts";
import type { AddressLink, ForwardingTrial } from "../drain.ts";
import type { NodeName, ResourceId } from "../names.ts";

/** The kinds of things that are compared between the nodes. */
const COMPARED_KINDS = [
  "file",
  "link",
  "certificate",
  "key",
  "modules",
  "version",
  "sysctl",
  "unit",
  "hosts",
  "runtime",
  "folder",
  "page",
  "application",
  "data",
] as const;

/**
 * Something that should be the same on both nodes. `name` means the same on both: a path, a
 * setting. `value` is what is compared: a digest, or a short text; never a secret.
 */
export interface ComparedFact {
  readonly kind: (typeof COMPARED_KINDS)[number];
  readonly name: string;
  readonly value: string;
  /** For a certificate: its names and dates. */
  readonly about?: string;
  /** For the stock certificate and key of a distribution: whether they still name only the host. */
  readonly isPlaceholder?: boolean;
  /** For a key: who can read it, and the modes that keep others out. Absent: not known. */
  readonly readers?: { readonly who: string; readonly why: string };
}

/** The expiry of what is served for a certificate file, in wall-clock milliseconds. */
export interface ServedCertificate {
  readonly file: string;
  readonly untilMs: number;
}

/**
 * For each host name that was asked for, the certificate that the server has presented: its
 * fingerprint and dates, or "" for one of the server's files.
 */
export type PresentedCertificates = Readonly<Record<string, string>>;

/** Something that a person has left on a server, and that does not keep it from starting. */
export interface ResourceNote {
  readonly kind:
    | "edit-refused"
    | "edit-taken-back"
    | "backend-maintenance"
    | "backend-refused"
    | "backend-down"
    | "renewal-broken"
    | "certificate-pending"
    | "certificate-notice";
  /** For `backend-down`: the first of their names. */
  readonly backends?: readonly string[];
  readonly text: string;
  readonly fix: string;
}

/** A page that both hosts produce themselves, and answer differently. */
export interface DifferingPage {
  readonly url: string;
  /** The answers of the node that reports it, and of its peer, in a few words. */
  readonly own: string;
  readonly other: string;
  /** The file that has the page as it is served; "": none was found, so a program makes it. */
  readonly source: string;
}

/** A node's findings about everything that one resource needs there. */
export interface ResourceInspection {
  readonly resource: ResourceId;
  readonly findings: readonly Obstacle[];
  readonly facts: readonly ComparedFact[];
  /** The number of facts that were left out, because the message to the peer has a limit. */
  readonly cutCount?: number;
  /** True for a server whose files this node compares by their inventory. */
  readonly hasSite?: boolean;
  /** See `ServedParts`. `hasSocket` is absent unless it has a socket that each host needs. */
  readonly applications?: readonly { readonly name: string; readonly hasSocket?: boolean }[];
  /**
   * The backends, as `HOST:PORT`, of the groups that are on the other node alone. `areAll`: the
   * server has no other backend or application.
   */
  readonly peerBackends?: { readonly places: readonly string[]; readonly areAll: boolean };
  /** Paths of the configuration that begin with a variable. */
  readonly unresolved?: readonly string[];
  readonly pages?: readonly DifferingPage[];
  /** Where a server's configuration listens; `host` as in `ServedListener`. Absent: not known. */
  readonly listeners?: readonly { readonly host: string; readonly port: number }[];
  /** True for a server that connects to backends from its clients' addresses. */
  readonly isTransparent?: boolean;
  /** True for a server that listens for UDP. */
  readonly hasUdp?: boolean;
  /** For an address on a shared segment, if the interface has a hardware address of its own. */
  readonly link?: AddressLink;
  /** Certificate files in whose place the server still serves one that expires sooner. */
  readonly servedUntil?: readonly ServedCertificate[];
  readonly presented?: PresentedCertificates;
  /** Empty: the server does not run there. Absent: it has no such state. */
  readonly runtime?: readonly RuntimeItem[];
  readonly notes?: readonly ResourceNote[];
  /** True when it runs there although the cluster has not started it there; else left out. */
  readonly isStray?: boolean;
}

/** A recent failure in an agent that no operation and no other finding reports. */
export interface Malfunction {
  /** "": none in particular. */
  readonly resource: string;
  readonly text: string;
  /** The time of day on its host. */
  readonly at: string;
}

/** A problem that the periodic check of an etcd witness has found. */
export interface WitnessFault {
  /** `member`: a new connection or a write fails. `stores`: the members are separate stores. */
  readonly kind: "member" | "certificate" | "stores";
  /** The member, the certificate, or the members that are not used. */
  readonly subject: string;
  /** The error, the time of expiry, or the members that are used. */
  readonly detail: string;
}

/** A node's findings about its host, independent of resources. */
export interface HostInspection {
  /** Problem with the folder that holds the configuration; "": none. */
  readonly stateFolder: string;
  /** Problem with the folder for the agent's own log; "": none. */
  readonly logFolder: string;
  /** Problem with cluster.yaml or the key, as they are now; "": none. */
  readonly clusterFiles?: string;
  /** The files that this problem is about; `changed`: they are valid, but not yet in use. */
  readonly filesAmiss?: {
    readonly how: "changed" | "damaged";
    readonly names: readonly ("cluster.yaml" | "authkey")[];
  };
  /** When cluster.yaml was last written. */
  readonly configWrittenAtWallMs?: number;
  /** True: the agent accepts a second key. */
  readonly hasSecondKey?: boolean;
  /** Problem with the file of the configuration; "": none. */
  readonly cibFile?: string;
  /** Results for the mechanisms that the configuration needs. */
  readonly selfTest?: readonly MechanismResult[];
  readonly malfunctions?: readonly Malfunction[];
  readonly witnessFaults?: readonly WitnessFault[];
  /** The state of lb-agent's unit, if systemd would not start it at boot. */
  readonly bootGap?: "disabled" | "masked" | "absent";
  /** True: a later edit of cluster.conf asks for something that the cluster does not do. */
  readonly isOldFileEdited?: boolean;
  /** Addresses that its hosts file gives to the nodes that it names. */
  readonly names: readonly { readonly node: NodeName; readonly ip: string }[];
  /** Addresses of its interfaces, sorted. */
  readonly addresses: readonly string[];
}

/** A TCP port at an address. For a socket that may be `0.0.0.0` or `::`. */
export interface HostPort {
  readonly ip: string;
  readonly port: number;
}

/** The process that listens on a port. "": not visible, or in no unit. */
export interface PortOwner {
  readonly program: string;
  readonly unit: string;
  /** True if that unit is enabled, so that the host starts it without the cluster. */
  readonly startsAtBoot: boolean;
}

/** The ports at which a host takes the clients of the service, whichever programs have them. */
export interface HostPorts {
  /** Its sockets on all addresses, or on one of the service. */
  readonly listening: readonly HostPort[];
  /** The resources other than addresses that did not run there at that time. */
  readonly stopped: readonly ResourceId[];
  /** The ports at which it has served clients, and which its peer would lack after a takeover. */
  readonly used: readonly (HostPort & Pick<PortOwner, "program">)[];
  /** True if those together have most of its traffic. */
  readonly haveMostClients: boolean;
}

/** Findings of a node for all resources; ordered by resource, facts by kind and name. */
export interface Inspection {
  readonly resources: readonly ResourceInspection[];
  /** Hardware addresses of the node, in lower case. */
  readonly macs?: readonly string[];
  /** Absent: there is no address, or the tables are too large. */
  readonly routing?: HostRouting;
  /** Absent: there is no address, or there are too many sockets. */
  readonly ports?: HostPorts;
  /** Absent: forwarding has not been tried. */
  readonly trials?: readonly ForwardingTrial[];
  readonly host?: HostInspection;
}

/** A difference between the nodes; "" stands for a value that a node does not have. */
export interface Difference {
  readonly kind: ComparedFact["kind"];
  readonly name: string;
  readonly resources: readonly ResourceId[];
  readonly here: string;
  readonly there: string;
  /** The paths that cause it, if the comparison of the sites has found them. */
  readonly files?: readonly SiteDifference[];
  /** True: only that comparison has found it. */
  readonly isOfSite?: true;
}

/** A text file as one node has it, to be shown beside that of the other. */
export interface ShownFile {
  readonly name: string;
  readonly text: string;
  /** Reason why it is not shown; "": it is. */
  readonly problem: string;
}

/**
 * Load, memory, disks and interfaces of a host. Sizes are in bytes; a node sends them to its peer
 * once a minute.
 */
export interface HostFacts {
  /** `availableBytes`: memory that programs could still get, including reclaimable caches. */
  readonly memory: { readonly totalBytes: number; readonly availableBytes: number };
  /** The load average of the last minute, times 100. */
  readonly loadHundredths: number;
  readonly processorCount: number;
  /** One entry for each relevant, writable file system. */
  readonly disks: readonly DiskFacts[];
  /** The interfaces that carry heartbeats and the addresses of resources, by name. */
  readonly nics: readonly NicFacts[];
}

/** Purpose that a file system serves. */
export type DiskUse = "root" | "state" | "log";

/** A file system of a host. */
export interface DiskFacts {
  /** A folder on it, by which people know it. */
  readonly folder: string;
  readonly uses: readonly DiskUse[];
  readonly totalBytes: number;
  /** Bytes that programs may still write. */
  readonly freeBytes: number;
  /** Most files that it can have, and the number still free; both 0: it does not count them. */
  readonly fileCountMax: number;
  readonly freeFileCount: number;
}

/** A network interface of a host. */
export interface NicFacts {
  readonly name: string;
  readonly isUp: boolean;
  /** In megabits a second; 0: unknown, as for most virtual interfaces. */
  readonly speedMbps: number;
}

/**
 * Deep checks of a server that fail, as one node sees it; names mean the same on both nodes. The
 * server itself works: the members that it passes requests on to may not.
 */
export interface DeepFinding {
  /** Checks that fail when this node's server makes them; null: no server here can make them. */
  readonly checks: readonly string[] | null;
  /** Groups in which no member accepts a connection from this node; null: not known. */
  readonly groups: readonly string[] | null;
}

/** A query to a node: which deep checks of this resource fail, seen from there? */
export interface DeepQuery {
  readonly resource: ResourceId;
  readonly checkLevel: number;
  /** An answer that comes later is of no use. */
  readonly withinMs: number;
}

// Entries of the property `drift-ignore`: separated by blanks, each a name or `KIND:NAME`.

/** Kinds whose names are paths, mostly. */
const KINDS_OF_PATHS: ReadonlySet<string> = new Set([
  "file",
  "link",
  "certificate",
  "key",
  "folder",
  "data",
]);

const FORM = "expected names or KIND:NAME, separated by blanks; * stands for any characters";

/** The entries of the property, each once, in the order in which they were written. */
export function splitDriftEntries(text: string): readonly string[] {
  return [...new Set(text.split(/\s+/).filter((entry) => entry !== ""))];
}

/** Reason why an entry can never match a compared fact; null: it may match one. */
export function explainDriftEntry(entry: string): string | null {
  if (/,(?:$|[/*]|[a-z]+:)|;$/.test(entry)) return `commas are not separators: ${FORM}`;
  const [, prefix, rest = ""] = /^([A-Za-z]+):(.*)$/.exec(entry) ?? [];
  const kind = COMPARED_KINDS.find((one) => one === prefix);
  if (prefix !== undefined && kind === undefined) {
    return `no kind "${prefix}": kinds are ${COMPARED_KINDS.join(", ")}`;
  }
  const name = kind === undefined ? entry : rest;
  if (name === "") return `names nothing: ${FORM}`;
  if (name.endsWith("/") && kind !== "page")
    return `is a folder: expected the names of files, such as ${name}*`;
  const isPath = kind === undefined ? name.includes("/") : KINDS_OF_PATHS.has(kind);
  if (isPath && !/^[/*]/.test(name) && !/\.so$/.test(name)) {
    return `"${name}" is not a full path: expected it to begin with / or *`;
  }
  return null;
}

/** True when an entry matches the fact or a folder above it; `*` stands for any characters. */
export function fitsDriftEntry(
  entry: string,
  { kind, name }: Pick<ComparedFact, "kind" | "name">,
): boolean {
  const isInFolder = /^(?:folder:)?\//.test(entry) && coversPath(entry, name);
  return isInFolder || fitsPattern(entry, name) || fitsPattern(entry, `${kind}:${name}`);
}

/** True if the entry accepts that the hosts have different data at this path. Backups keep it. */
export function acceptsData(entry: string, path: string): boolean {
  return entry.startsWith("data:") && coversPath(entry.slice("data:".length), path);
}

const KIB = 1024;
const UNITS = ["KiB", "MiB", "GiB", "TiB", "PiB"] as const;

/** A size as people read it, rounded down: `512 KiB`, `7.8 GiB`, `210 MiB`. */
export function renderBytes(bytes: number): string {
  let unitBytes = KIB;
  let unit: string = UNITS[0];
  for (const next of UNITS.slice(1)) {
    if (bytes < unitBytes * KIB) break;
    unitBytes *= KIB;
    unit = next;
  }
  const tenths = Math.floor((bytes * 10) / unitBytes);
  const isShort = tenths < 100 && tenths % 10 !== 0;
  const digits = isShort ? `${Math.floor(tenths / 10)}.${tenths % 10}` : Math.floor(tenths / 10);
  return `${digits} ${unit}`;
}
