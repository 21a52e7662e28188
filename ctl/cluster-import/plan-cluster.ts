/** Turns the contents of the old files into those of cluster.yaml. */

import { checkCib } from "../../agent/core/configuration/index.ts";
import {
  type Cib,
  type NodeName,
  PROFILE_TOKEN_MS,
  type Problem,
} from "../../agent/core/model/index.ts";
import {
  CLUSTER_LIMITS,
  type ClusterFile,
  isClusterName,
  parseClusterFile,
  quorumTimeoutDefaultMs,
} from "../../agent/wire/index.ts";
import { addressFamily } from "../../base/index.ts";
import { childOf, planImport } from "../cib-xml/index.ts";
import {
  badOldConfig,
  type FileReading,
  ImportLines,
  type OldCluster,
  type OldNode,
} from "./old-cluster.ts";
import { readKeepalived } from "./read-keepalived.ts";
import { type FilePart, inFile, KIND_NAMES, type OldFiles } from "./read-old-files.ts";
import { countElements, readServices, SERVICE_ELEMENTS_MAX } from "./read-rgmanager.ts";

/** A node with its new name, and an address or host name for each link. */
export interface PlannedNode {
  readonly id: number;
  readonly name: string;
  readonly addresses: readonly string[];
}

/** Facts about the nodes from outside the file. */
export interface NodeHints {
  /** The nodes of the CIB; their ids identify the nodes that the file does not name. */
  readonly cibNodes: readonly { readonly name: string; readonly id?: string }[];
  /** New node names, keyed by the old ones. */
  readonly map: ReadonlyMap<string, string>;
  /** Addresses by the old or new name, which take precedence over those of the file. */
  readonly addresses: ReadonlyMap<string, readonly string[]>;
}

const NODES = 2;
const NAMES_SHOWN = 8;
/** A node without a number comes after those that have one. */
const ID_LAST = 2 ** 32;

/** Names the two nodes and orders them by their old ids, or returns the problems. */
export function nameNodes(old: readonly OldNode[], hints: NodeHints, lines: ImportLines) {
  const known = old.length > 0 ? old : nodesOfHints(hints);
  const named = known.map((node) => ({ ...node, name: nameOf(node, hints) }));
  const names = named.map(({ name, id }) => name ?? `node ${id ?? "?"}`);
  if (named.length !== NODES) {
    const hint = named.length === 0 ? "; give the CIB too, or --addr NODE=ADDRESS for both" : "";
    const expected = `a cluster here has exactly two nodes${hint}`;
    return { nodes: [], problems: [badOldConfig("nodes", showNames(names), expected)] };
  }
  const problems = [...unnamed(named), ...checkOptions(names, hints)];
  if (problems.length > 0) return { nodes: [], problems };
  const sorted = named.toSorted((a, b) => (a.id ?? ID_LAST) - (b.id ?? ID_LAST));
  const nodes = sorted.map((node, index): PlannedNode => {
    const id = index + 1;
    const oldName = node.name ?? "";
    const name = hints.map.get(oldName) ?? oldName;
    if (name !== oldName) lines.change(`node ${oldName}`, `is node ${name} here`, null);
    const number = `node ${name} nodeid="${node.id}"`;
    if (node.id === id) lines.carry(number, "id", null);
    else if (node.id !== null) lines.change(number, `is ${id} here`, null);
    const given = hints.addresses.get(name) ?? hints.addresses.get(oldName);
    // An address that is the node's own name is renamed with the node.
    const own = node.addresses.map((each) => (each === oldName ? name : each));
    return { id, name, addresses: given ?? own };
  });
  return { nodes, problems: [] };
}

/** The checked cluster.yaml. Each setting that gets a default or is adjusted gets a line. */
export function planCluster(
  files: Pick<OldFiles, "cluster" | "cib" | "aloneAfterMs">,
  nodes: readonly PlannedNode[],
  lines: ImportLines,
): ClusterFile {
  const { cluster: old, cib, aloneAfterMs } = files;
  const cibName = cib?.document.input.cib.properties["cluster-name"] ?? null;
  const clusterName = planName(old.clusterName ?? cibName, lines);
  const tokenTimeoutMs = planToken(old.tokenTimeoutMs, lines);
  if (old.transport === "udp" && old.multicastGroup === null) {
    lines.change("multicast_group", "not given: derived from the name of the cluster", null);
  }
  return parseClusterFile({
    name: clusterName,
    nodes,
    transport: old.transport,
    ...(old.multicastGroup === null ? {} : { multicast_group: old.multicastGroup }),
    port: old.port ?? CLUSTER_LIMITS.port,
    token_timeout_ms: tokenTimeoutMs,
    quorum: planQuorum(old.quorum, aloneAfterMs, tokenTimeoutMs, lines),
  });
}

function showNames(names: readonly string[]): string {
  if (names.length === 0) return "none";
  const more = names.length > NAMES_SHOWN ? " and more" : "";
  return `${names.length}, ${names.slice(0, NAMES_SHOWN).join(", ")}${more}`;
}

function nodesOfHints({ cibNodes, addresses }: NodeHints): readonly OldNode[] {
  if (cibNodes.length > 0) return cibNodes.map(({ name }) => ({ id: null, name, addresses: [] }));
  return [...addresses.keys()].map((name) => ({ id: null, name, addresses: [] }));
}

/** A node's name by Pacemaker's rules: its `name`, else the CIB's, else a host name as address. */
function nameOf(node: OldNode, { cibNodes }: NodeHints): string | null {
  if (node.name !== null) return node.name;
  const [address = ""] = node.addresses;
  const known = cibNodes.find(({ id }) => node.id !== null && id === String(node.id));
  if (known !== undefined) return known.name;
  return address === "" || addressFamily(address) !== null ? null : address;
}

function unnamed(nodes: readonly OldNode[]): readonly Problem[] {
  return nodes
    .filter(({ name }) => name === null)
    .map(({ id, addresses }) =>
      badOldConfig(
        `node ${addresses[0] ?? id ?? "without a number"}`,
        "has no name",
        "write name: into its node section, or give the CIB too, which knows it by its nodeid",
      ),
    );
}

/** Problems with `--map` and `--addr` options that name unknown nodes. */
function checkOptions(names: readonly string[], { addresses, map }: NodeHints): readonly Problem[] {
  const expected = `is not one of the nodes ${names.join(", ")}`;
  const known = new Set([...names, ...names.map((name) => map.get(name) ?? name)]);
  const strange = [...addresses.keys()].filter((name) => !known.has(name));
  const unmapped = [...map].filter(([from]) => !names.includes(from));
  return [
    ...unmapped.map(([from, to]): Problem => {
      const path = `--map ${from}=${to}`;
      return { code: "bad-node-map", path, found: from, expected };
    }),
    ...strange.map((name) => badOldConfig(`--addr ${name}`, "", expected)),
  ];
}

function planName(name: string | null, lines: ImportLines): string {
  if (name !== null && isClusterName(name)) return name;
  const letters = (name ?? "").replace(/[^A-Za-z0-9._-]/g, "-").replace(/^[._-]+/, "");
  const chosen = letters === "" ? "cluster" : letters.slice(0, 64);
  const found = name === null ? "not given" : `"${name}" cannot be a name`;
  lines.change("name of the cluster", `${found}: ${chosen}`, null);
  return chosen;
}

function planToken(given: number | null, lines: ImportLines): number {
  const { tokenMinMs, tokenMaxMs } = CLUSTER_LIMITS;
  if (given === null) {
    const text =
      `not given (cman: 10000 ms, corosync: 1000 ms, from 3.1 on 3000 ms): profile lan, ` +
      `${PROFILE_TOKEN_MS.lan} ms`;
    lines.change("token timeout", text, null);
    return PROFILE_TOKEN_MS.lan;
  }
  const within = Math.min(Math.max(given, tokenMinMs), tokenMaxMs);
  if (within !== given) {
    const text = `${given} ms is outside ${tokenMinMs} to ${tokenMaxMs}: ${within} ms`;
    lines.change("token timeout", text, null);
  }
  return within;
}

function planQuorum(
  { isTwoNode, votesExpected, waitsForAll }: OldCluster["quorum"],
  aloneAfterMs: number | null,
  tokenTimeoutMs: number,
  lines: ImportLines,
): object {
  const votes = votesExpected ?? (isTwoNode ? 1 : NODES);
  const within = Math.min(Math.max(votes, 1), NODES);
  if (within !== votes) lines.change("expected_votes", `${votes}: ${within} of two nodes`, null);
  const common = { two_node: isTwoNode ? 1 : 0, expected_votes: within };
  if (waitsForAll) return { ...common, wait_for_all: 1 };
  const timeoutMs = aloneAfterMs ?? quorumTimeoutDefaultMs(tokenTimeoutMs);
  if (aloneAfterMs === null && isTwoNode) {
    const text = `${timeoutMs} ms: a node that starts alone now waits that long for its peer`;
    lines.change("quorum_timeout_ms", text, null);
  }
  return { ...common, wait_for_all: 0, quorum_timeout_ms: timeoutMs };
}

// Plans the configuration from the old files: from a CIB, rgmanager or keepalived.

const BARE_HOST = {
  servers: [],
  hasScriptUser: false,
  readScript: () => "",
  isUnsafe: () => false,
};

/** The configuration with its lines; `cib` is null when the files hold no resources. */
export interface ResourcePlan {
  readonly cib: Cib | null;
  readonly part: FilePart | null;
  readonly problems: readonly Problem[];
}

/**
 * Plans the resources for a cluster with these nodes (null: unknown). If there is a CIB, the
 * services of rgmanager are ignored, because rgmanager did not run alongside Pacemaker. `local` is
 * the node of this host, whose keepalived.conf is the first; null: unknown.
 */
export function planResources(
  { cib, services, cluster, keepalived }: OldFiles,
  nodes: readonly NodeName[] | null,
  map: ReadonlyMap<NodeName, NodeName>,
  local: NodeName | null = null,
): ResourcePlan {
  if (keepalived !== null) {
    const reading: FileReading = { lines: new ImportLines(), problems: [] };
    const hosts = local === null ? [] : [local, ...(nodes ?? []).filter((each) => each !== local)];
    const made = readKeepalived({ ...reading, host: BARE_HOST, ...keepalived, nodes: hosts });
    const { file } = keepalived;
    const part = { file, what: KIND_NAMES.keepalived, lines: reading.lines.lines };
    const problems = reading.problems.length > 0 ? reading.problems : checkCib(made, hosts);
    return { cib: made, part, problems: inFile(file, problems) };
  }
  if (cib !== null) {
    // If another file lists the nodes, `--map` may name nodes that only that file has.
    const known = cluster.nodes.length === 0 ? map : mapOf(cib.document, map);
    const plan = planImport(cib.document, { nodes, map: known });
    const own = new ImportLines();
    if (services !== null && childOf(services.rm, "service") !== null) {
      const text = `the resources come from ${cib.file}`;
      own.drop(`rm of ${services.file}`, text, services.rm.line);
    }
    const part = { file: cib.file, what: KIND_NAMES.cib, lines: [...plan.lines, ...own.lines] };
    return { cib: plan.cib, part, problems: inFile(cib.file, plan.problems) };
  }
  if (services === null) return { cib: null, part: null, problems: [] };
  const count = countElements(services.rm);
  if (count > SERVICE_ELEMENTS_MAX) {
    const path = `${services.file}: line ${services.rm.line}: rm`;
    const expected = `at most ${SERVICE_ELEMENTS_MAX} elements`;
    const problem = badOldConfig(path, `${count}`, expected);
    return { cib: null, part: null, problems: [problem] };
  }
  const lines = new ImportLines();
  const rename = (name: NodeName): NodeName => map.get(name) ?? name;
  const made = readServices({ rm: services.rm, lines, nodes: nodes ?? [], rename });
  const part = { file: services.file, what: "services of rgmanager", lines: lines.lines };
  // Without a resource there is nothing to replace a configuration with.
  if (made.resources.length === 0) return { cib: null, part, problems: [] };
  return { cib: made, part, problems: inFile(services.file, checkCib(made, nodes ?? [])) };
}

/** The entries of the map for nodes that the document has. */
function mapOf(
  { input }: NonNullable<OldFiles["cib"]>["document"],
  map: ReadonlyMap<NodeName, NodeName>,
): ReadonlyMap<NodeName, NodeName> {
  const names = new Set(input.cib.nodes.map(({ name }) => name));
  return new Map([...map].filter(([from]) => names.has(from)));
}
