/** Recognises networks on which ARP cannot move an address, and names the path to choose. */
import { hostname, networkInterfaces } from "node:os";
import type { Finding } from "../../agent/core/model/index.ts";
import { asList, isObject, parseJson } from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import {
  adviseCloudPath,
  explainAnsweringAll,
  findFixedMac,
  parseArping,
} from "../../linux/host-checks/index.ts";
import { askTool } from "./doctor-facts.ts";
import { doctorFinding } from "./doctor-finding.ts";
import type { PeerLink } from "./find-ways.ts";

const ARPING_MAX_MS = 5000;

/** The kernel's route to an address. `nic` is null unless the address is on one of the links. */
export async function askRoute(ip: string) {
  const routes = parseJson((await askTool("ip", ["-j", "route", "get", ip])) ?? "");
  const { type = "", dev, gateway } = asList(routes).find(isObject) ?? {};
  const nic = typeof dev === "string" && gateway === undefined ? dev : null;
  return { type: String(type), nic, gateway: typeof gateway === "string" ? gateway : null };
}

/** The hardware addresses that send ARP from an address; `how` are options of arping. */
export async function askArp(
  ip: string,
  nic: string,
  how: readonly string[],
): Promise<readonly string[]> {
  const words = [...how, "-I", findFixedMac(nic)?.parent ?? nic, ip];
  const result = await runCommand("arping", words, { timeoutMs: ARPING_MAX_MS });
  if (result.kind === "notSpawned") return [];
  return [...new Set(parseArping(result.stdout).map(({ mac }) => mac))];
}

/** The words for a network around `ip` that answers every ARP request; null: it does not. */
export function explainCloud(ip: string, nic: string): Promise<string | null> {
  const own = (networkInterfaces()[nic] ?? []).flatMap(({ cidr }) => cidr ?? []);
  return explainAnsweringAll(
    { ip, nic },
    own,
    async (one) => (await askArp(one, nic, ["-c", "1"]))[0] ?? null,
  );
}

/** The words for a peer that no link reaches directly, with the paths for that; else null. */
export async function explainRouter(
  peers: readonly string[],
  setting: string,
): Promise<string | null> {
  const routes = await Promise.all(peers.map(askRoute));
  if (routes.length === 0 || routes.some(({ gateway }) => gateway === null)) return null;
  return (
    `${peers[0]} is behind the router ${routes[0]?.gateway}; unless the hosts share another ` +
    `network, use ${setting}routed with BGP, or in a cloud ${setting}probe or ${setting}api`
  );
}

/** Looks at the network between the hosts, before the cluster has an address in it. */
export async function checkNetwork(links: readonly PeerLink[]): Promise<readonly Finding[]> {
  const peers = links.map(({ peer }) => peer);
  const [first] = peers;
  const nic = first === undefined ? null : (await askRoute(first)).nic;
  const cloud = nic === null ? null : await explainCloud(first ?? "", nic);
  const text = cloud
    ? `${cloud}; ${adviseCloudPath("network=")}`
    : await explainRouter(peers, "network=");
  return text === null ? [] : [doctorFinding("no-shared-segment", { node: hostname(), text })];
}
