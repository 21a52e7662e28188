/**
 * Readiness and drift: whether the address could be held here now, and what should be the same on
 * both nodes for it.
 */

import { BlockList, isIPv6 } from "node:net";
import type { Obstacle } from "../../base/index.ts";
import { findProgram } from "../../linux/find-program.ts";
import {
  quietFixedMac,
  readSysctl,
  readText,
  readUnitState,
} from "../../linux/host-checks/index.ts";
import { inRounds } from "../../linux/in-rounds.ts";
import { parseJsonRecords } from "../../linux/json-records.ts";
import type { AddressRequest, KernelAddress } from "../../linux/kernel-addresses.ts";
import { blocks, ONLY_SHOWS, warns } from "../../linux/obstacles.ts";
import type { ComparedItem, ResourceAgentContext } from "../contract.ts";
import { explainNetmask, type Place } from "./place.ts";
import type { IpSettings } from "./settings.ts";

const IP_MAX_MS = 10_000;
/** Sysctls that exist for each NIC and for "all": the kernel uses the larger value. */
const SWITCHES_IPV4: readonly string[] = ["rp_filter", "arp_ignore", "arp_announce"];

/** Finds what would make a start here fail, and keeps a fixed MAC address quiet. */
export function checkReadiness(
  place: Place,
  nics: readonly { readonly name: string; readonly isUp: boolean }[],
  resource: string,
): Obstacle[] {
  if (place.kind === "noNic" && place.hasOtherNic)
    return [blocks(place.reason, `lbctl resource update ${resource} nic=`)];
  if (place.kind === "noNic") return [blocks(place.reason, "ip link show", ONLY_SHOWS)];
  if (place.kind === "noSubnet") return [blocks(place.reason, "ip address show", ONLY_SHOWS)];
  const { ip, nic } = place.request;
  const findings: Obstacle[] = [];
  if (nic !== "lo" && !nics.some(({ name, isUp }) => name === nic && isUp)) {
    const problem = `nic "${nic}": down or without carrier, expected up`;
    findings.push(blocks(problem, `ip link set dev ${nic} up`));
  }
  const isDisabled = readSwitch(`net/ipv6/conf/${nic}/disable_ipv6`) === "1";
  if (isIPv6(ip) && isDisabled) {
    const name = `net.ipv6.conf.${nic}.disable_ipv6`;
    findings.push(blocks(`${name} "1": expected 0 for ${ip}`, `sysctl -w ${name}=0`));
  }
  for (const setting of quietFixedMac(nic)) {
    const problem = `nic "${nic}": the standby sends from its fixed MAC address`;
    findings.push(warns(problem, `sysctl -w ${setting}`));
  }
  const problem = explainNetmask(place);
  if (problem !== null) {
    const length = Math.max(...place.networkLengths);
    const remedy = `lbctl resource update ${resource} cidr_netmask=${length}`;
    findings.push(warns(problem, remedy));
  }
  const program = isIPv6(ip) ? "ndptool" : "arping";
  if (nic !== "lo" && findProgram(program) === null) findings.push(missingAnnouncer(program));
  if (nic !== "lo" && findProgram("nft") === null) findings.push(missingNft());
  return findings;
}

/** Finds permanent copies beside the leased address: they would outlive an agent that hangs. */
export function checkCopies(held: readonly KernelAddress[]): Obstacle[] {
  const permanent = held.filter(({ remainingMs }) => remainingMs === null);
  if (permanent.length === held.length) return [];
  return permanent.map(({ ip, prefixLength, nic }) =>
    warns(
      `ip "${ip}": another program has added a permanent copy, which can cause split brain`,
      `ip address del ${ip}/${prefixLength} dev ${nic}`,
    ),
  );
}

/** NetworkManager's cloud setup makes such a copy of every address that the provider assigns. */
export function checkCloudSetup(): Obstacle[] {
  const units = ["nm-cloud-setup.service", "nm-cloud-setup.timer"];
  if (units.every((unit) => readUnitState(unit) !== "enabled")) return [];
  const problem = "nm-cloud-setup: enabled, and adds the address permanently; expected disabled";
  return [warns(problem, `systemctl disable --now ${units.join(" ")}`)];
}

type Runner = Pick<ResourceAgentContext, "run">;

/** The IPv4 routes without a gateway, of all tables; null: they could not be read. */
const readDirectRoutes = inRounds(async ([first]: readonly Runner[]) => {
  const words = ["-json", "-4", "route", "list", "table", "all", "scope", "link"];
  const result = await first?.run("ip", words, { timeoutMs: IP_MAX_MS, isQuery: true });
  return result?.kind === "exited" && result.status === 0 ? parseJsonRecords(result.stdout) : null;
});

/** Finds a missing route to the address's network: the host could answer no client there. */
export async function checkRoute(
  context: Runner,
  { ip, nic }: Pick<AddressRequest, "ip" | "nic">,
): Promise<Obstacle[]> {
  // The routes of IPv6 stay when their source goes.
  const routes = isIPv6(ip) || nic === "lo" ? null : await readDirectRoutes(context);
  if (routes === null) return [];
  const reached = new BlockList();
  for (const { dst, dev, type } of routes) {
    if (dev !== nic || type === "broadcast" || typeof dst !== "string") continue;
    const [network = "", length = "32"] = (dst === "default" ? "0.0.0.0/0" : dst).split("/");
    reached.addSubnet(network, Number(length));
  }
  if (reached.check(ip)) return [];
  const problem = `ip "${ip}": no route to its network on ${nic}, so clients would get no answer`;
  return [blocks(problem, `ip route show dev ${nic}`, ONLY_SHOWS)];
}

/** The interface that was found, and the sysctls that decide which requests are answered. */
export function listCompared(settings: IpSettings, place: Place): ComparedItem[] {
  if (place.kind !== "place") return [];
  const { ip, nic } = place.request;
  const nonlocal = isIPv6(ip) ? "net.ipv6.ip_nonlocal_bind" : "net.ipv4.ip_nonlocal_bind";
  const items = [sysctl(nonlocal, readSysctl(nonlocal))];
  if (settings.nic === null) items.push(sysctl(`interface of ${ip}`, nic));
  if (isIPv6(ip)) return items.flat();
  const ofNic = SWITCHES_IPV4.map((name) => {
    const values = [nic, "all"].map((which) => readSwitch(`net/ipv4/conf/${which}/${name}`));
    const largest = Math.max(...values.map((value) => Number(value ?? 0)));
    // Interfaces may have different names on the two hosts: the name says what it is for.
    return sysctl(`net.ipv4.conf.(interface of ${ip}).${name}`, String(largest));
  });
  return [...items, ...ofNic].flat();
}

export function missingAnnouncer(program: "arping" | "ndptool"): Obstacle {
  const isDebian = findProgram("apt-get") !== null;
  const debian = program === "arping" ? "iputils-arping" : "libndp-tools";
  const remedy = isDebian
    ? `apt-get install ${debian}`
    : `dnf install ${program === "arping" ? "iputils" : "libndp"}`;
  const instead =
    program === "arping"
      ? "a takeover is announced by plain ARP requests, which some devices ignore"
      : "a takeover is announced by setting the interface's own hardware address";
  // The doctor looks for arping too.
  return warns(
    `${program}: not found in PATH, ${instead}`,
    remedy,
    program === "arping" ? { code: "tool-missing" } : {},
  );
}

export function missingNft(): Obstacle {
  const remedy = `${findProgram("apt-get") === null ? "dnf" : "apt-get"} install nftables`;
  const problem =
    "nft: not found in PATH, so split brain is not detected and planned moves cut connections";
  return warns(problem, remedy, { code: "nft-missing" });
}

function sysctl(name: string, value: string | null): ComparedItem[] {
  return value === null ? [] : [{ kind: "sysctl", name, value }];
}

/** Null where the kernel has no such sysctl. */
function readSwitch(path: string): string | null {
  return readText(`/proc/sys/${path}`).trim() || null;
}
