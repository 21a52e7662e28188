/** Finds problems of the two hosts that do not depend on what runs there. */
import { copyCommand, findShortages } from "../../inspection/index.ts";
import {
  type Finding,
  findingOf,
  type HostFacts,
  type HostInspection,
  inSentences,
  type NodeHistory,
  withoutNumber,
} from "../../model/index.ts";
import { isActive } from "../queries/active.ts";
import { hasOtherFiles } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { KnownInspection } from "../state/checks-part.ts";

/** Two clocks that a time server sets are much closer; a message may be late by a second or two. */
const CLOCKS_APART_MAX_MS = 10_000;

const SAME_FILE = "Restart both agents once both hosts have the same file";

interface KnownHost {
  readonly node: string;
  readonly known: KnownInspection | null;
  readonly facts: HostFacts | null;
  readonly history: NodeHistory;
}

/** One finding for each trouble; empty when both hosts are well, or nothing is known of them. */
export function findHostTroubles(state: AgentState): readonly Finding[] {
  const { identity, inspections, localHistory, peerHistory } = state;
  const hosts: readonly KnownHost[] = [
    {
      node: identity.local.name,
      known: inspections.here,
      facts: inspections.hostHere,
      history: localHistory,
    },
    {
      node: identity.peer.name,
      known: inspections.there,
      facts: inspections.hostThere,
      history: peerHistory,
    },
  ];
  return [
    ...hosts.flatMap((host) => findStrays(state, host)),
    ...hosts.flatMap((host) => findClusterFiles(state, host, hosts)),
    ...hosts.flatMap(findFullFolder),
    ...hosts.flatMap(findLittleLeft),
    ...findClocks(state),
    ...hosts.flatMap((host) => findNames(state, host, hosts)),
    ...hosts.flatMap((host) => findMissingAddresses(state, host)),
  ];
}

/** Finds what runs on a node without the cluster: a second server or address, or one in the way. */
function findStrays(state: AgentState, { node, known, history }: KnownHost) {
  const strays = known?.inspection.resources.filter(({ isStray }) => isStray === true) ?? [];
  const isOwn = (id: string): boolean =>
    history.resources.some((one) => withoutNumber(one.resource) === id && isActive(one));
  return strays
    .filter(({ resource }) => !isOwn(resource) && state.survey === "done")
    .map(({ resource }) =>
      findingOf("stray-resource", {
        node,
        resource,
        summary: `not started by the cluster: ${resource} on ${node}`,
        text: `${resource} runs on ${node}, where the cluster has not started it`,
        fix: `on ${node}: lbctl resource debug-stop ${resource}`,
      }),
    );
}

/** Finds damaged or changed cluster files. The other node's copies can replace them. */
function findClusterFiles(
  state: AgentState,
  { node, known }: KnownHost,
  hosts: readonly KnownHost[],
): readonly Finding[] {
  const { clusterFiles: problem = "", cibFile = "", filesAmiss } = known?.inspection.host ?? {};
  const cib = findingOf("cib-damaged", {
    node,
    summary: `configuration damaged on ${node}`,
    text: inSentences(
      `The configuration on the disk of ${node} is damaged: ${cibFile}`,
      "The copy in memory is good",
    ),
    fix: `on ${node}: systemctl restart lb-agent`,
  });
  if (problem === "") return cibFile === "" ? [] : [cib];
  const old = `${node} still uses the old ${filesAmiss?.names.join(" and ")}`;
  const stuck = `lb-agent on ${node} would not start again`;
  const advice = filesAmiss?.names.includes("cluster.yaml") ? SAME_FILE : "";
  const words =
    filesAmiss?.how === "changed"
      ? { summary: old, text: inSentences(old, advice) }
      : { summary: stuck, text: `${stuck}: ${problem}` };
  return [
    findingOf("cluster-files", {
      node,
      ...words,
      fix: filesAmiss === undefined ? "" : fixFiles(state, node, filesAmiss, hosts),
    }),
    ...(cibFile === "" ? [] : [cib]),
  ];
}

function fixFiles(
  state: AgentState,
  node: string,
  { how, names }: NonNullable<HostInspection["filesAmiss"]>,
  hosts: readonly KnownHost[],
): string {
  if (how === "changed") {
    // If the agents run with different files, the other one has been restarted already.
    const isOnBoth = hosts.every((one) => one.known?.inspection.host?.filesAmiss?.how === how);
    const isDue = names.includes("authkey") || hasOtherFiles(state) || isOnBoth;
    return isDue
      ? `on ${node}: systemctl restart lb-agent`
      : `on ${node}: lbctl cluster config update`;
  }
  const paths = names.map((name) => `/etc/lb-cluster/${name}`);
  const good = hosts.find((one) => one.known?.inspection.host?.clusterFiles === "");
  return good === undefined ? "" : copyCommand(good.node, node, paths);
}

function findFullFolder({ node, known }: KnownHost): readonly Finding[] {
  const { stateFolder = "", logFolder = "" } = known?.inspection.host ?? {};
  const lookAt = `on ${node}: df -h`;
  const summary = `changes cannot be saved on ${node}`;
  const state = `Configuration changes cannot be saved on ${node}: ${stateFolder}`;
  const log = `lb-agent cannot write its log on ${node}: ${logFolder}`;
  return [
    ...(stateFolder === ""
      ? []
      : [findingOf("state-folder", { node, summary, text: state, lookAt })]),
    ...(logFolder === "" ? [] : [findingOf("log-folder", { node, text: log, lookAt })]),
  ];
}

/**
 * Finds shortages. The disk of an unwritable state folder has its own finding and is left out. That
 * of the log is not, because the servers may share it.
 */
function findLittleLeft({ node, known, facts }: KnownHost): readonly Finding[] {
  const { stateFolder = "" } = known?.inspection.host ?? {};
  return facts === null ? [] : findShortages(node, facts, stateFolder === "" ? [] : ["state"]);
}

function findClocks({ inspections, identity }: AgentState): readonly Finding[] {
  const aheadMs = inspections.peerAheadMs ?? 0;
  if (Math.abs(aheadMs) <= CLOCKS_APART_MAX_MS) return [];
  const { local, peer } = identity;
  const way = aheadMs > 0 ? "ahead of" : "behind";
  const text =
    `The clock of ${peer.name} is ${renderGap(Math.abs(aheadMs))} ${way} that of ${local.name}. ` +
    "Times in logs and date rules do not match";
  const fix = "on both hosts: timedatectl set-ntp true";
  return [findingOf("clocks-apart", { summary: "clocks apart", text, fix })];
}

function renderGap(ms: number): string {
  const seconds = Math.round(ms / 1000);
  if (seconds < 120) return `${seconds} s`;
  const minutes = Math.round(seconds / 60);
  return minutes < 120 ? `${minutes} minutes` : `${Math.round(minutes / 60)} hours`;
}

/**
 * Finds wrong entries in /etc/hosts. A name may resolve to any address of its node, such as one for
 * administration. Any other address leads ssh and people to another machine.
 */
function findNames(
  { identity }: AgentState,
  { node: teller, known }: KnownHost,
  hosts: readonly KnownHost[],
): readonly Finding[] {
  const names = known?.inspection.host?.names ?? [];
  return names.flatMap(({ node, ip }) => {
    const host = hosts.find((one) => one.node === node)?.known?.inspection.host;
    const planned = identity.config.nodes.find(({ name }) => name === node)?.addresses ?? [];
    if (host === undefined || hasAddress(host, ip, node === teller) || planned.includes(ip)) {
      return [];
    }
    return [
      findingOf("hosts-entry", {
        node: teller,
        text:
          `/etc/hosts of ${teller} says that ${node} is ${ip}, which is not an address of ` +
          `${node}. cluster.yaml has ${planned.join(", ")}`,
        ...(planned[0] === undefined
          ? { lookAt: `/etc/hosts on ${teller}` }
          : { fix: `on ${teller}: ${replaceIn(ip, planned[0], node)}` }),
      }),
    ];
  });
}

/** Finds links that are dead because a host was given another address, or none yet. */
function findMissingAddresses({ identity }: AgentState, { node, known }: KnownHost) {
  const planned = identity.config.nodes.find(({ name }) => name === node)?.addresses ?? [];
  const has = known?.inspection.host?.addresses;
  return planned.flatMap((address, link) => {
    // An IPv6 address has many spellings, and the kernel's may be another one than the file's.
    if (has === undefined || address.includes(":") || has.includes(address)) return [];
    return [
      findingOf("link-down", {
        node,
        summary: `${node} lacks its address`,
        text:
          `${node} does not have the address ${address} that cluster.yaml gives it. Nothing ` +
          `arrives on link ${link}`,
        lookAt: `on ${node}: ip -br address`,
      }),
    ];
  });
}

function replaceIn(wrong: string, right: string, node: string): string {
  const pattern = wrong.replaceAll(".", "\\.");
  return `sed -i '/\\b${node}\\b/s/^${pattern}\\b/${right}/' /etc/hosts`;
}

/** A host may call itself by an address that only it can reach, as Debian does (127.0.1.1). */
function hasAddress({ addresses }: HostInspection, ip: string, isOwnName: boolean): boolean {
  if (ip.startsWith("127.") || ip === "::1") return isOwnName;
  return addresses.includes(ip);
}
