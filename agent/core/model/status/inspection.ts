import type { Obstacle } from "../../../../base/index.ts";
import type { NodeName, ResourceId } from "../names.ts";

/** The kinds of things that are compared between the nodes. */
export const COMPARED_KINDS = [
  "file",
  "link",
  "certificate",
  "key",
  "modules",
  "version",
  "sysctl",
  "unit",
  "hosts",
] as const;

/**
 * Something that should be the same on both nodes. `name` means the same on both: a path, a
 * setting. `value` is what is compared: a digest, or a short text; never a secret.
 */
export interface ComparedFact {
  readonly kind: (typeof COMPARED_KINDS)[number];
  readonly name: string;
  readonly value: string;
}

/** The expiry of what is served for a certificate file, in wall-clock milliseconds. */
export interface ServedCertificate {
  readonly file: string;
  readonly untilMs: number;
}

/** Something that a person has left on a server, and that does not keep it from starting. */
export interface ResourceNote {
  readonly kind: "edit-refused" | "edit-taken-back" | "backend-maintenance";
  readonly text: string;
  readonly fix: string;
}

/** A node's findings about everything that one resource needs there. */
export interface ResourceInspection {
  readonly resource: ResourceId;
  readonly findings: readonly Obstacle[];
  readonly facts: readonly ComparedFact[];
  /** Certificate files in whose place the server still serves one that expires sooner. */
  readonly servedUntil?: readonly ServedCertificate[];
  readonly notes?: readonly ResourceNote[];
  /** True when it runs there although the cluster has not started it there; else left out. */
  readonly isStray?: boolean;
}

/** A node's findings about its host, independent of resources. */
export interface HostInspection {
  /** Problem with the folder that holds the configuration; "": none. */
  readonly stateFolder: string;
  /** Problem with the folder for the agent's own log; "": none. */
  readonly logFolder: string;
  /** Problem with cluster.yaml or the key, as they are now; "": none. Absent: an older release. */
  readonly clusterFiles?: string;
  /** The files that this problem is about; `changed`: they are valid, but not yet in use. */
  readonly filesAmiss?: {
    readonly how: "changed" | "damaged";
    readonly names: readonly ("cluster.yaml" | "authkey")[];
  };
  /** Problem with the file of the configuration; "" and absent as above. */
  readonly cibFile?: string;
  /** Addresses that its hosts file gives to the nodes that it names. */
  readonly names: readonly { readonly node: NodeName; readonly ip: string }[];
  /** Addresses of its interfaces, sorted. */
  readonly addresses: readonly string[];
}

/** Findings of a node for all resources; ordered by resource, facts by kind and name. */
export interface Inspection {
  readonly resources: readonly ResourceInspection[];
  /** Hardware addresses of the node, in lower case; an older release does not send them. */
  readonly macs?: readonly string[];
  /** Left out by releases that do not inspect the host. */
  readonly host?: HostInspection;
}

/** A difference between the nodes; "" stands for a value that a node does not have. */
export interface Difference {
  readonly kind: ComparedFact["kind"];
  readonly name: string;
  readonly resources: readonly ResourceId[];
  readonly here: string;
  readonly there: string;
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

/** A question to a node: which deep checks of this resource fail, seen from there? */
export interface DeepQuestion {
  readonly resource: ResourceId;
  readonly checkLevel: number;
  /** An answer that comes later is of no use. */
  readonly withinMs: number;
}
