/** Examines this host, and runs the fixes that a person agrees to. */

import { hostname } from "node:os";
import { type Finding, RELEASE } from "../../agent/core/model/index.ts";
import { addressFamily, canonicalAddress } from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import { adviseCloudPath, isUnitActive } from "../../linux/host-checks/index.ts";
import { hasZoneDrifting } from "../firewall/read-firewalld.ts";
import { readPaths } from "../paths.ts";
import type { Terminal } from "../session.ts";
import { checkFirewall } from "./check-firewall.ts";
import { checkHost, checkLeases, inCluster, listLinkNics, listSettings } from "./check-host.ts";
import { checkMechanisms } from "./check-mechanisms.ts";
import { CLUSTER_FILE } from "./check-meeting.ts";
import { checkMemoryLock, checkMemorySlice } from "./check-memory.ts";
import { askArp, askRoute, checkNetwork, explainCloud } from "./check-network.ts";
import { checkTunnel } from "./check-tunnel.ts";
import { findServersOutsideUnits } from "./check-units.ts";
import { askTool, type DoctorFacts, type NicLook, readDoctorFacts } from "./doctor-facts.ts";
import { type AccessReport, doctorFinding, renderStep, toReported } from "./doctor-finding.ts";
import type { PeerLink } from "./find-ways.ts";

const FIX_MAX_MS = 60_000;
const NFT = { run: runCommand, callMaxMs: 10_000 };

export interface HostPlan {
  /** The first port of the cluster. */
  readonly port: number;
  /** Addresses that should be unused now. */
  readonly addresses: readonly string[];
  /** The links between the nodes. Empty: any address may become one. */
  readonly links: readonly PeerLink[];
  /** The cluster's multicast group; null: it has none. */
  readonly group: string | null;
  /** The status pages that the cluster's httpd resources name. */
  readonly statusUrls: readonly URL[];
  /** The types of the agents of the cluster's resources. */
  readonly agentTypes: readonly string[];
  /** The cluster has an address, so its path is chosen. Absent: it has none. */
  readonly hasAddress?: boolean;
  /** Addresses whose connections pass a tunnel in a planned move. */
  readonly tunnelled: readonly string[];
  /** Digest of cluster.yaml, if there is one. */
  readonly digest: string | undefined;
}

export interface ExaminedHost {
  readonly facts: DoctorFacts;
  readonly findings: readonly Finding[];
  /** The report that is sent to the other host. */
  readonly report: AccessReport;
}

/** Examines this host; changes nothing. */
export async function examineHost(plan: HostPlan): Promise<ExaminedHost> {
  const { addresses, links, digest, tunnelled } = plan;
  const locals = links.map(({ local }) => local);
  // The self-test takes longest, so it starts first.
  const [tested, { facts, nics, closed }, owners] = await Promise.all([
    checkMechanisms(hostname(), tunnelled.length > 0 ? ["tunnel"] : []),
    readDoctorFacts(plan.statusUrls).then(async (facts) => {
      const nics = listLinkNics(facts, locals);
      return { facts, nics, closed: await examineFirewall(facts.name, nics, plan) };
    }),
    addresses.length > 0 || plan.hasAddress === true ? askOwners(addresses) : checkNetwork(links),
  ]);
  const isActive = (unit: string): boolean => isUnitActive(`${unit}.service`);
  const ofHost = checkHost(
    digest === undefined ? facts : inCluster(facts, plan.agentTypes, isActive),
  );
  const findings = [...owners, ...ofHost, ...tested, ...closed, ...checkLeases(facts.name, nics)];
  findings.push(...findServersOutsideUnits(facts.name));
  const { run, pidFile } = readPaths(process.env);
  findings.push(...checkMemoryLock(facts, run), ...checkMemorySlice(facts.name, pidFile));
  const file = digest === undefined ? {} : { [CLUSTER_FILE]: digest };
  const report = {
    name: facts.name,
    release: RELEASE,
    settings: { ...listSettings(facts), ...file },
    findings: findings.map(toReported),
  };
  return { facts, findings, report };
}

async function examineFirewall(
  node: string,
  nics: readonly NicLook[],
  { port, links, group, tunnelled }: HostPlan,
) {
  const inlets = nics.flatMap(({ name, addresses }) =>
    addresses.map(({ ip }) => {
      const link = links.find(({ local }) => canonicalAddress(local) === canonicalAddress(ip));
      return { nic: name, peer: link?.peer ?? null };
    }),
  );
  // A switch stops sending a group to a host that does not answer its queries.
  const queries = group !== null && addressFamily(group) === 4 ? ["igmp"] : [];
  const needs = [
    `${port}/udp`,
    `${port + 1}/udp`,
    ...queries,
    ...(tunnelled.length > 0 ? ["5407/udp"] : []),
  ];
  const plan = { node, inlets, needs, hasZoneDrifting: hasZoneDrifting() };
  const ask = (words: readonly string[]) => askTool("firewall-cmd", words);
  const tunnel = { node, addresses: tunnelled, nics: nics.map(({ name }) => name) };
  return [...(await checkFirewall(plan, ask)), ...(await checkTunnel(tunnel, NFT, ask))];
}

/**
 * Shows the commands of each harmless fix and, after a yes, runs them without a shell. A fix stops
 * at its first failed command. Returns whether anything was run.
 */
export async function fixFindings(
  findings: readonly Finding[],
  terminal: Terminal,
  isAgreed: boolean,
): Promise<boolean> {
  let hasRun = false;
  for (const { text, steps = [] } of findings) {
    if (steps.length === 0) continue;
    terminal.err([text, ...steps.map((step) => `    ${renderStep(step)}`)].join("\n"));
    if (!isAgreed && (await terminal.ask?.("Run this? [y/N] ")) !== true) continue;
    hasRun = true;
    for (const { words, input } of steps) {
      const [program, ...args] = words;
      const given = input === undefined ? {} : { input };
      const result = await runCommand(program, args, { timeoutMs: FIX_MAX_MS, ...given });
      if (result.kind === "exited" && result.status === 0) continue;
      const said = result.kind === "notSpawned" ? result.reason : result.stderr.trim();
      terminal.err(`Warning: ${program} failed: ${said || result.kind}`);
      break;
    }
  }
  return hasRun;
}

/** Finds addresses that a machine already has, and those outside this host's networks. */
export async function askOwners(addresses: readonly string[]): Promise<readonly Finding[]> {
  return (await Promise.all(addresses.map(askOwner))).flat();
}

async function askOwner(ip: string): Promise<readonly Finding[]> {
  const node = hostname();
  const { type, nic } = await askRoute(ip);
  if (type === "local") {
    const text = `${ip} is already on this host; only the cluster should add it`;
    return [doctorFinding("address-taken", { node, text, fix: `ip address show to ${ip}` })];
  }
  if (nic === null) {
    const text = `no interface has the network of ${ip}`;
    return [doctorFinding("address-elsewhere", { node, text, fix: "ip address show" })];
  }
  // IPv6 has no system tool that asks this question.
  if (addressFamily(ip) === 6) return [];
  const [macs, cloud] = await Promise.all([
    askArp(ip, nic, ["-D", "-c", "2"]),
    explainCloud(ip, nic),
  ]);
  if (cloud !== null) {
    const text = `${cloud}; ${adviseCloudPath("network=")}`;
    return [doctorFinding("no-shared-segment", { node, text })];
  }
  if (macs.length === 0) return [];
  const text = `${macs.join(" and ")} on the link of ${nic} already has ${ip}`;
  const fix = `find that machine; remove ${ip} from it, unless it is the active node`;
  return [doctorFinding("address-taken", { node, text, fix })];
}
