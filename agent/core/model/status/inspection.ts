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

/** A node's findings about everything that one resource needs there. */
export interface ResourceInspection {
  readonly resource: ResourceId;
  readonly findings: readonly Obstacle[];
  readonly facts: readonly ComparedFact[];
  /** True when it runs there although the cluster has not started it there; else left out. */
  readonly isStray?: boolean;
}

/** The problem when cluster.yaml is valid but differs from the one that the agent started with. */
export const CLUSTER_FILE_CHANGED =
  "cluster.yaml was changed; to use it, restart both agents with the same file";

/** The same for a valid authkey, as after each step of a key replacement. */
export const AUTHKEY_CHANGED = "authkey was changed; to use it, restart lb-agent";

/** A node's findings about its host, independent of resources. */
export interface HostInspection {
  /** Problem with the folder that holds the configuration; "": none. */
  readonly stateFolder: string;
  /** Problem with the folder for the agent's own log; "": none. */
  readonly logFolder: string;
  /** Problem with cluster.yaml or the key, as they are now; "": none. Absent: an older release. */
  readonly clusterFiles?: string;
  /** Problem with the file of the configuration; likewise. */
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
  /** Server ports that the other node blocks for this one. Absent: not tested. */
  readonly closedPorts?: readonly number[];
}

/** The facts that a node needs to test the clients' path to the other one. */
export interface ClientsWay {
  readonly peerAddresses: readonly string[];
  /** Addresses of the cluster's resources. */
  readonly serviceAddresses: readonly string[];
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
