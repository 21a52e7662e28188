/** Adopts an address that clients already use on this host, without taking it away from them. */

import { join } from "node:path";
import { addressFamily, isSameAddress } from "../../base/index.ts";
import { isInSubnet, isUnitActive, listFolder, readText } from "../../linux/host-checks/index.ts";
import type { KernelAddress } from "../../linux/kernel-addresses.ts";
import { ipCommandTable } from "../../linux/network/ip-command.ts";
import { commandLine } from "../command-line.ts";
import { refused } from "../ctl-error.ts";
import type { PeerLink } from "../doctor/find-ways.ts";
import type { Paths } from "../paths.ts";
import { readRecord } from "./change-record.ts";
import { command, type InitStep, type Note } from "./plan-steps.ts";

/** Begins the key of a recorded address, which `ADDRESS/LENGTH NIC` follows. */
const ADOPTED = "adopted ";
const LIST_MAX_MS = 30_000;
const KEEPALIVED = "/etc/keepalived/keepalived.conf";
/** The files and folders from which addresses are set at boot. */
const BOOT_PLACES = {
  NetworkManager: ["/etc/NetworkManager/system-connections", "/etc/sysconfig/network-scripts"],
  networkd: ["/etc/systemd/network", "/etc/netplan"],
  ifupdown: ["/etc/network/interfaces", "/etc/network/interfaces.d"],
} as const;
const BACKUP_NAME = /(?:~|\.(?:bak|old|orig|rpmsave|dpkg-\w+))$/;

/** A file that sets an address at boot. */
export interface BootFile {
  readonly manager: string;
  readonly path: string;
}

/** An address of this host, and the one that the host keeps for itself on that interface. */
export type LiveAddress = KernelAddress & { readonly own: string };

/** Those of the addresses that this host has. Throws the steps that have to come first. */
export async function findLive(
  ips: readonly string[],
  nodeAddresses: readonly string[],
): Promise<readonly LiveAddress[]> {
  if (ips.length === 0) return [];
  const all = await ipCommandTable({
    log: () => {},
    signal: AbortSignal.timeout(LIST_MAX_MS),
  }).list();
  return ips.flatMap((ip) => {
    const live = all.find((one) => isSameAddress(one.ip, ip));
    if (live === undefined) return [];
    const start = `${ip}: is this host's own address`;
    if (nodeAddresses.some((one) => isSameAddress(one, ip))) {
      throw refused(
        `${start} in cluster.yaml; to keep it for clients, run "lbctl cluster destroy" on both ` +
          `hosts, and then: lbctl init ${ip} --peer HOST`,
      );
    }
    if (live.remainingMs !== null)
      throw refused(`${start}, and is leased; first make it a static address`);
    if (isUnitActive("keepalived.service") && mentions(readText(KEEPALIVED), ip)) {
      throw refused(
        `${ip}: keepalived manages it; to take it over: lbctl cluster import ${KEEPALIVED}`,
      );
    }
    const own = all.find(
      (one) =>
        one.nic === live.nic &&
        !ips.some((each) => isSameAddress(each, one.ip)) &&
        isInSubnet(ip, `${one.ip}/${one.prefixLength}`),
    );
    const files = findBootFiles(ip);
    const isOnly = own === undefined && live.nic !== "lo";
    if (isOnly || files.length > 0) throw refused(...adviseRenumbering(live, files, isOnly));
    return [{ ...live, ip, own: own?.ip ?? "" }];
  });
}

/** The files that have the address outside of a comment. `root` prefixes all paths, for tests. */
export function findBootFiles(ip: string, root = "/"): readonly BootFile[] {
  const below = (path: string, depth: number): readonly string[] => [
    path,
    ...(depth === 0 ? [] : listFolder(path).flatMap((name) => below(join(path, name), depth - 1))),
  ];
  return Object.entries(BOOT_PLACES).flatMap(([manager, places]) =>
    places
      .flatMap((place) => below(join(root, place), 2))
      .filter((path) => !BACKUP_NAME.test(path) && mentions(readText(path), ip))
      .map((path) => ({ manager, path })),
  );
}

function mentions(content: string, ip: string): boolean {
  const words = content.replace(/#.*|^[ \t]*(?:;|dns).*/gim, "").split(/[^\w.:]+/);
  return words.some((word) => addressFamily(word) !== null && isSameAddress(word, ip));
}

/** The steps change only files and add an address. Applying the files would remove the old one. */
export function adviseRenumbering(
  { ip, prefixLength, nic }: KernelAddress,
  files: readonly BootFile[],
  isOnly: boolean,
): readonly string[] {
  const [old, next] = [`${ip}/${prefixLength}`, `NEW/${prefixLength}`];
  const setting = `ipv${addressFamily(ip)}.addresses`;
  const edit = ({ manager, path }: BootFile): string => {
    if (manager === "NetworkManager") {
      const profile = `"$(nmcli -g GENERAL.CONNECTION device show ${nic})"`;
      const added = isOnly ? `+${setting} ${next} ` : "";
      return `nmcli connection modify ${profile} ${added}-${setting} ${old}`;
    }
    if (!isOnly) return `remove ${ip} from ${path}, and keep the host's other address there`;
    return commandLine(["sed", "-i", `s/\\b${ip.replaceAll(".", "\\.")}\\b/NEW/`, path]);
  };
  const usual = [
    { manager: "NetworkManager", path: "" },
    { manager: "networkd", path: "/etc/systemd/network/FILE.network" },
    { manager: "ifupdown", path: "/etc/network/interfaces" },
  ];
  return [
    isOnly
      ? `${ip}: is this host's own address; to keep it for clients, give the host a NEW one:`
      : `${ip}: is still set at boot, so both hosts would have it after a reboot:`,
    ...(isOnly ? [`now: ip address add ${next} dev ${nic}`] : []),
    ...(files.length > 0 ? files : usual).map((file) => `for ${file.manager}: ${edit(file)}`),
    "then log in by the other address and repeat this command; do not restart the network",
  ];
}

/** The kernel may prefer the adopted address as a source, and tokens must not move with it. */
export function withOwnSources(
  links: readonly PeerLink[],
  live: readonly LiveAddress[],
): readonly PeerLink[] {
  return links.map((link) => ({
    ...link,
    local: live.find(({ ip }) => isSameAddress(ip, link.local))?.own || link.local,
  }));
}

/** Without `promote_secondaries`, the first move would take the host's new address along. */
export function planAdoption(live: readonly LiveAddress[]): readonly InitStep[] {
  return live.map(({ ip, prefixLength, nic }) => {
    const isOff = addressFamily(ip) === 4 && readText(`/proc/sys/${switchOf(nic)}`).trim() === "0";
    return {
      key: `${ADOPTED}${ip}/${prefixLength} ${nic}`,
      text: `adopt ${ip}, which this host already has, without interrupting it`,
      run: isOff ? [command("sysctl", "-w", `${switchOf(nic)}=1`)] : [],
      undo: isOff ? [command("sysctl", "-w", `${switchOf(nic)}=0`)] : [],
    };
  });
}

/** The addresses that this host had before the cluster. */
export function listAdopted(paths: Paths) {
  const keys = readRecord(paths)?.entries.map(({ key }) => key) ?? [];
  return keys
    .filter((key) => key.startsWith(ADOPTED))
    .map((key) => {
      const [, ip = "", length = "", nic = ""] = key.split(/[ /]/);
      return { ip, length, nic };
    });
}

function switchOf(nic: string): string {
  return `net/ipv4/conf/${nic}/promote_secondaries`;
}

export function noteAdoption(live: readonly LiveAddress[]): readonly Note[] {
  return live.map(({ ip }) => ({
    text: `the program that added ${ip} may add it again; after the join, reboot this host once`,
    command: "",
  }));
}
