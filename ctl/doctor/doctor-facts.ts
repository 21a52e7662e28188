/**
 * Reads the facts that the checks of a host need, from /proc, /sys and read-only programs. A fact
 * that cannot be read is unknown and yields no finding.
 */

import { hostname, release } from "node:os";
import type { NameValues } from "../../agent/core/model/index.ts";
import { asList, isObject, parseJson, SERVER_UNITS } from "../../base/index.ts";
import { runCommand } from "../../linux/child-process.ts";
import {
  findBootGap,
  type HostsLine,
  isDebian,
  listFolder,
  readHostsLines,
  readSysctl,
  readText,
  readUnitState,
} from "../../linux/host-checks/index.ts";
import { fetchPage } from "../../linux/web-checks/page.ts";
import { findServers } from "./check-units.ts";

const COMMAND_MAX_MS = 10_000;
const PAGE_MAX_MS = 2000;
/** Units of other managers that move addresses. */
const MANAGER_UNITS = ["keepalived", "pacemaker", "corosync", "cman", "rgmanager", "heartbeat"];
/** The unconfined SELinux domains that a server can inherit, under either policy. */
const UNCONFINED = /:(?:unconfined\w*|initrc|cluster)_t:/;
/** Programs whose versions matter, each with the option that prints it. */
const TOOLS: Readonly<Record<string, string>> = {
  ip: "-V",
  arping: "-V",
  nft: "--version",
  ...Object.fromEntries(SERVER_UNITS.map((name) => [name, "-v"])),
};

/** One interface, with the kernel settings in effect for it. */
export interface NicLook {
  readonly name: string;
  readonly mtu: number;
  readonly addresses: readonly {
    readonly ip: string;
    readonly length: number;
    /** True for an address that expires unless it is renewed, such as one from DHCP. */
    readonly isLeased: boolean;
  }[];
  readonly switches: Readonly<Record<"arp_ignore" | "rp_filter", number>>;
  /** NetworkManager's connection; null: it does not run, or does not manage the interface. */
  readonly connection: {
    readonly name: string;
    readonly isAutomatic: boolean;
    /** What DHCP gives besides the address, as settings of nmcli; null: the profile is static. */
    readonly lease: NameValues | null;
  } | null;
}

export interface DoctorFacts {
  readonly name: string;
  readonly nics: readonly NicLook[];
  readonly hostsLines: readonly HostsLine[];
  readonly enabledServers: readonly string[];
  /** True if systemd would not start lb-agent at boot. */
  readonly hasBootGap?: boolean;
  readonly enabledManagers: readonly string[];
  readonly selinux: SelinuxLook | null;
  readonly hasWatchdog: boolean;
  readonly isDebian: boolean;
  /** Answers to the status pages that resources name, where httpd gave one. */
  readonly pages: readonly { readonly url: string; readonly status: number }[];
  /** Versions by program; "": it is not installed. */
  readonly versions: Readonly<Record<string, string>>;
  /** The value of net.ipv4.ip_nonlocal_bind; "": unknown. */
  readonly nonlocalBind: string;
}

export interface SelinuxLook {
  /** Programs that were denied access today. */
  readonly refused: readonly string[];
  /** The boolean httpd_can_network_connect; null: unknown. */
  readonly mayProxy: boolean | null;
  /** Servers that run in a domain which the policy lets do anything. */
  readonly unconfined: readonly string[];
  /** True when the package's module is not in the policy. */
  readonly lacksModule: boolean;
}

/** Reads all facts in parallel; takes a second or two. */
export async function readDoctorFacts(statusUrls: readonly URL[]): Promise<DoctorFacts> {
  const [nics, selinux, pages, versions] = await Promise.all([
    readNics(),
    readSelinux(),
    Promise.all(statusUrls.map(askStatusPage)),
    readVersions(),
  ]);
  const enabled = (names: readonly string[]): readonly string[] =>
    names.filter((name) => readUnitState(`${name}.service`) === "enabled");
  return {
    name: hostname(),
    nics,
    hostsLines: readHostsLines(),
    hasBootGap: findBootGap() !== null,
    enabledServers: enabled(SERVER_UNITS),
    enabledManagers: enabled(MANAGER_UNITS),
    selinux,
    hasWatchdog: listFolder("/dev").some((name) => /^watchdog\d*$/.test(name)),
    isDebian: isDebian(),
    pages: pages.flat(),
    versions,
    nonlocalBind: readSysctl("net.ipv4.ip_nonlocal_bind") ?? "",
  };
}

/** Output of a read-only command; null: it is missing, failed or hung. */
export async function askTool(
  command: string,
  args: readonly string[],
  timeoutMs = COMMAND_MAX_MS,
): Promise<string | null> {
  const result = await runCommand(command, args, { timeoutMs });
  if (result.kind !== "exited" || result.status !== 0) return null;
  return `${result.stdout}${result.stderr}`.trim();
}

async function readNics(): Promise<readonly NicLook[]> {
  const known = parseAddresses((await askTool("ip", ["-j", "address"])) ?? "");
  return Promise.all(
    known.map(async (nic) => ({
      ...nic,
      switches: {
        arp_ignore: readSwitch(nic.name, "arp_ignore"),
        rp_filter: readSwitch(nic.name, "rp_filter"),
      },
      connection: await readConnection(nic.name),
    })),
  );
}

/** The interfaces in the JSON of `ip address`, without loopback and those that have no address. */
export function parseAddresses(
  text: string,
): readonly Pick<NicLook, "name" | "mtu" | "addresses">[] {
  return asList(parseJson(text))
    .filter(isObject)
    .flatMap((nic) => {
      const addresses = asList(nic["addr_info"])
        .filter(isObject)
        .filter(({ scope }) => scope === "global")
        .map((one) => ({
          ip: String(one["local"]),
          length: Number(one["prefixlen"]),
          isLeased: one["dynamic"] === true,
        }));
      if (addresses.length === 0) return [];
      return [{ name: String(nic["ifname"]), mtu: Number(nic["mtu"]), addresses }];
    });
}

/** The kernel uses the larger of the interface's own value and the value for `all`. */
function readSwitch(nic: string, name: string): number {
  const values = [nic, "all"].map((each) =>
    readText(`/proc/sys/net/ipv4/conf/${each}/${name}`).trim(),
  );
  return Math.max(...values.map(Number));
}

async function readConnection(nic: string): Promise<NicLook["connection"]> {
  const device = await askNetworkManager("GENERAL.CONNECTION,IP4,DHCP4", ["device", "show", nic]);
  const [name = ""] = device("GENERAL.CONNECTION");
  if (name === "") return null;
  const [profile, routes] = await Promise.all([
    askNetworkManager("connection.autoconnect,ipv4.method", ["connection", "show", "id", name]),
    askTool("ip", ["-j", "-4", "route", "list", "dev", nic, "proto", "dhcp"]),
  ]);
  const [autoconnect] = profile("connection.autoconnect");
  if (autoconnect === undefined) return null;
  const lease = profile("ipv4.method").includes("auto") ? listLease(device, routes ?? "") : null;
  return { name, isAutomatic: autoconnect !== "no", lease };
}

/** Gives the values of a field, in order. */
type Fields = (name: string) => readonly string[];

async function askNetworkManager(fields: string, words: readonly string[]): Promise<Fields> {
  const shown = await askTool("nmcli", ["--terse", "--escape", "no", "--fields", fields, ...words]);
  const lines = [...(shown ?? "").matchAll(/^([\w.-]+)(?:\[\d+\])?:(.+)$/gm)];
  return (name) => lines.flatMap(([, field, value = ""]) => (field === name ? [value] : []));
}

function listLease(device: Fields, routesJson: string): NameValues {
  const routes = asList(parseJson(routesJson))
    .filter(isObject)
    .filter(({ dst }) => dst !== "default")
    .map(({ dst, gateway }) => [dst, gateway ?? ""].join(" ").trim());
  const settings = {
    "ipv4.gateway": device("IP4.GATEWAY"),
    "ipv4.dns": device("IP4.DNS"),
    "ipv4.dns-search": [...new Set([...device("IP4.SEARCHES"), ...device("IP4.DOMAIN")])],
    "+ipv4.routes": routes,
    "ethernet.mtu": device("DHCP4.OPTION").flatMap(
      (option) => /^interface_mtu = (\d+)$/.exec(option)?.[1] ?? [],
    ),
  };
  const given = Object.entries(settings).filter(([, values]) => values.length > 0);
  return Object.fromEntries(given.map(([name, values]) => [name, values.join(",")]));
}

async function readSelinux(): Promise<SelinuxLook | null> {
  if (readText("/sys/fs/selinux/enforce").trim() !== "1") return null;
  const [log, proxy, label] = await Promise.all([
    askTool("ausearch", ["-m", "avc", "-ts", "today", "--raw"]),
    askTool("getsebool", ["httpd_can_network_connect"]),
    askTool("stat", ["--format=%C", "/run/lb-cluster"]),
  ]);
  return {
    refused: parseDenials(log ?? ""),
    mayProxy: proxy === null ? null : /on$/.test(proxy),
    unconfined: findServers((pid) => UNCONFINED.test(readText(`/proc/${pid}/attr/current`))),
    lacksModule: label !== null && !label.includes(":lb_cluster_runtime_t:"),
  };
}

/** The programs that SELinux denied access, according to the audit log. */
export function parseDenials(log: string): readonly string[] {
  const names = [...log.matchAll(/avc:\s+denied .{0,512}?comm="([^"]*)"/g)].map(
    ([, name = ""]) => name,
  );
  return [...new Set(names)].sort();
}

/** Asks for one status page. Its certificate is not the subject; a password is not shown. */
export async function askStatusPage(url: URL): Promise<DoctorFacts["pages"]> {
  const page = await fetchPage(url, { timeoutMs: PAGE_MAX_MS, wants: "status" });
  const isHttpd = page.kind === "answered" && /apache/i.test(String(page.server));
  return isHttpd ? [{ url: `${url.origin}${url.pathname}`, status: page.status }] : [];
}

async function readVersions(): Promise<DoctorFacts["versions"]> {
  const versions = await Promise.all(
    Object.entries(TOOLS).map(async ([name, word]) => {
      const result = await runCommand(name, [word], { timeoutMs: COMMAND_MAX_MS });
      if (result.kind !== "exited") return [name, ""] as const;
      return [name, parseVersion(`${result.stdout}${result.stderr}`)] as const;
    }),
  );
  return { ...Object.fromEntries(versions), kernel: release(), "Node.js": process.version };
}

/** The first thing in a text that looks like a version. */
export function parseVersion(text: string): string {
  return /\d+(?:\.\d+)+[\w.-]*|\d{6,}/.exec(text)?.[0] ?? "?";
}
