/** Asks the network whether the cluster's virtual addresses are already in use. */

import { hostname } from "node:os";
import type { Finding } from "../../agent/core/model/index.ts";
import { addressFamily, asList, isObject, parseJson } from "../../base/index.ts";
import { runCommand } from "../../resource-agents/child-process.ts";
import { askTool } from "./doctor-facts.ts";
import { doctorFinding } from "./doctor-finding.ts";

const ARPING_MAX_MS = 5000;
const ANSWER = /reply from \S+ \[([0-9a-f:]+)\]/gi;

/** Finds addresses that a machine already has, and those outside this host's networks. */
export async function askOwners(addresses: readonly string[]): Promise<readonly Finding[]> {
  return (await Promise.all(addresses.map(askOwner))).flat();
}

async function askOwner(ip: string): Promise<readonly Finding[]> {
  const node = hostname();
  const [route] = asList(parseJson((await askTool("ip", ["-j", "route", "get", ip])) ?? "")).filter(
    isObject,
  );
  if (route?.["type"] === "local") {
    const text = `${ip} is already on this host; only the cluster should add it`;
    return [doctorFinding("address-taken", { node, text, fix: `ip address show to ${ip}` })];
  }
  const nic = route?.["dev"];
  if (typeof nic !== "string" || route?.["gateway"] !== undefined) {
    const text = `no interface has the network of ${ip}`;
    return [doctorFinding("address-elsewhere", { node, text, fix: "ip address show" })];
  }
  // IPv6 has no system tool that asks this question.
  if (addressFamily(ip) === 6) return [];
  const words = ["-D", "-c", "2", "-I", nic, ip];
  const result = await runCommand("arping", words, { timeoutMs: ARPING_MAX_MS });
  if (result.kind === "notSpawned") return [];
  const macs = [...new Set([...result.stdout.matchAll(ANSWER)].map(([, mac = ""]) => mac))];
  if (macs.length === 0) return [];
  const text = `${macs.join(" and ").toLowerCase()} on the link of ${nic} already has ${ip}`;
  const fix = `find that machine; remove ${ip} from it, unless it is the active node`;
  return [doctorFinding("address-taken", { node, text, fix })];
}
