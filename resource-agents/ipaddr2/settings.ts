import { isIP, isIPv4, SocketAddress } from "node:net";
import { findNamedPath, HANDOVER_DEFAULT_S, PATHS, rememberByText } from "../../base/index.ts";
import type { ResourceAgentContext } from "../contract.ts";
import { parseInteger, parseOcfBoolean, textParameter } from "../contract.ts";
import {
  type Reading,
  readFlag,
  readInteger,
  type SettingsResult,
  settingsUnlessRefused,
} from "../server-process/read-parameters.ts";
import { type PathSettings, readPathSettings } from "./paths/path-settings.ts";

/** Longest interface name with its label that the kernel takes, in characters. */
const LABEL_MAX_LENGTH = 15;
const ARP_COUNT_MAX = 100;
const ARP_INTERVAL_BOUNDS_MS = { min: 1, max: 60_000 };
const HANDOVER_BOUNDS_S = { min: 0, max: 600 };
/** The default of the shell agent, which has no effect without a clone. */
const CLUSTERIP_HASH_DEFAULT = "sourceip-sourceport";
const ARP_SENDERS: ReadonlySet<string> = new Set([
  "send_arp",
  "ipoibarping",
  "iputils_arping",
  "libnet_arping",
]);
/** Parameters of the shell agent that are accepted but have no effect, and why. */
const IGNORED_WITH_REASON: ReadonlyMap<string, string> = new Map([
  ["arp_bg", "a start never waits for its announcements"],
  ["arp_sender", "packets are sent by arping and ndptool, or by the kernel"],
  ["send_arp_opts", "gratuitous ARP is sent both as requests and as replies"],
  ["flush_routes", "kernels have no route cache any more"],
  ["mac", "it applies only to addresses that a clone shares"],
]);

/** The parameters, checked. `nic` and `prefixLength` are null when they are to be found out. */
export interface IpSettings {
  /** The address in the form that the kernel shows. */
  readonly ip: string;
  readonly nic: string | null;
  readonly prefixLength: number | null;
  readonly broadcast: string | null;
  readonly label: string | null;
  readonly hasPrefixRoute: boolean;
  readonly isPreferredSource: boolean;
  readonly announceCount: number;
  readonly announceIntervalMs: number;
  readonly announceCountRefresh: number;
  /** Time for which connections of a planned move may continue on the old node; 0: they are cut. */
  readonly handoverMs: number;
  readonly path: PathSettings;
  /** A line for each parameter that was given and has no effect here. */
  readonly ignored: readonly string[];
}

/** Reads the parameters of an address without looking at the host. */
export function readIpSettings(context: ResourceAgentContext): SettingsResult<IpSettings> {
  return readOnce(JSON.stringify([context.parameters, context.network?.().implied]), context);
}

const readOnce = rememberByText((_text, context: ResourceAgentContext) => parseSettings(context));

function parseSettings(context: ResourceAgentContext): SettingsResult<IpSettings> {
  const problems: string[] = [];
  const reading = { context, problems };
  const count = (name: string) => readInteger(reading, name, { min: 0, max: ARP_COUNT_MAX });
  const ip = readIp(textParameter(context, "ip"), problems);
  const isV6 = ip?.includes(":") ?? false;
  const path = readPathSettings(context, problems);
  // An address that was there before an agent of a cloud stays on its interface.
  const isOnLoopback = PATHS[findNamedPath(context.parameters) ?? "segment"].isOnLoopback;
  const [nic = isOnLoopback ? "lo" : null, nicLabel] =
    textParameter(context, "nic")?.split(":", 2) ?? [];
  const label = nicLabel ?? textParameter(context, "iflabel");
  const settings: IpSettings = {
    ip: ip ?? "",
    nic,
    prefixLength: readPrefixLength(reading, isV6),
    broadcast: readBroadcast(textParameter(context, "broadcast"), problems),
    label,
    hasPrefixRoute: !readFlag(reading, "noprefixroute"),
    isPreferredSource: readPreferred(textParameter(context, "preferred_lft"), problems),
    announceCount: count("arp_count") ?? 5,
    announceIntervalMs: readInteger(reading, "arp_interval", ARP_INTERVAL_BOUNDS_MS) ?? 200,
    announceCountRefresh: count("arp_count_refresh") ?? 0,
    handoverMs:
      1000 * (readInteger(reading, "handover_timeout", HANDOVER_BOUNDS_S) ?? HANDOVER_DEFAULT_S),
    path,
    ignored: ignoredWords(context),
  };
  problems.push(...labelProblems(nic, label), ...refusedProblems(context));
  problems.push(...ignoredProblems(context));
  return settingsUnlessRefused(settings, reading);
}

function readIp(text: string | null, problems: string[]): string | null {
  if (text !== null && isIP(text) !== 0 && !text.includes("%")) {
    return isIPv4(text) ? text : new SocketAddress({ address: text, family: "ipv6" }).address;
  }
  const found = text === null ? "missing" : `"${text}"`;
  problems.push(`ip ${found}: expected an IPv4 or IPv6 address without a prefix length`);
  return null;
}

/** A number, or for IPv4 a mask such as 255.255.255.0. */
function readPrefixLength(reading: Reading, isV6: boolean): number | null {
  const { context, problems } = reading;
  const text = textParameter(context, "cidr_netmask");
  if (text === null || isV6 || !isIPv4(text)) {
    return readInteger(reading, "cidr_netmask", { min: 1, max: isV6 ? 128 : 32 });
  }
  const bits = text
    .split(".")
    .map((part) => Number(part).toString(2).padStart(8, "0"))
    .join("");
  if (/^1+0*$/.test(bits)) return bits.lastIndexOf("1") + 1;
  problems.push(`cidr_netmask "${text}": expected ones and then zeros, or a number from 1 to 32`);
  return null;
}

function readBroadcast(text: string | null, problems: string[]): string | null {
  if (text === null || text === "+" || text === "-") return text;
  if (!isIPv4(text)) problems.push(`broadcast "${text}": expected an IPv4 address, + or -`);
  return text;
}

function readPreferred(text: string | null, problems: string[]): boolean {
  if (text === null || text === "forever") return true;
  if (text === "0" || text === "0sec") return false;
  problems.push(`preferred_lft "${text}": expected forever or 0`);
  return true;
}

function labelProblems(nic: string | null, label: string | null): string[] {
  if (label === null) return [];
  const whole = `${nic ?? ""}:${label}`;
  if (!/^[A-Za-z0-9_.-]+$/.test(label)) return [`iflabel "${label}": expected letters and digits`];
  if (whole.length <= LABEL_MAX_LENGTH) return [];
  return [`label "${whole}": expected at most ${LABEL_MAX_LENGTH} characters`];
}

function ignoredWords(context: ResourceAgentContext): string[] {
  return [...IGNORED_WITH_REASON].flatMap(([name, reason]) => {
    const text = textParameter(context, name);
    const isOff = text !== null && parseOcfBoolean(text) === (name === "arp_bg");
    return text === null || isOff ? [] : [`${name} "${text}": ignored, ${reason}`];
  });
}

/**
 * Checks parameters without an effect, too: one may have been typed in place of an effective one.
 */
function ignoredProblems(context: ResourceAgentContext): string[] {
  const problems: string[] = [];
  for (const name of ["arp_bg", "run_arping", "nodad", "flush_routes"]) {
    readFlag({ context, problems }, name);
  }
  const sender = textParameter(context, "arp_sender");
  if (sender !== null && !ARP_SENDERS.has(sender)) {
    problems.push(`arp_sender "${sender}": expected one of ${[...ARP_SENDERS].join(", ")}`);
  }
  return problems;
}

/**
 * The reason why a clone is refused, or null: two instances would hold the address on two nodes.
 */
export function findCloneProblem(context: ResourceAgentContext): string | null {
  const count = parseInteger(context.meta?.["CRM_meta_clone_max"] ?? "1") ?? 1;
  if (count < 2) return null;
  return `clone of ${count} instances: one address cannot be shared, expected no clone`;
}

function refusedProblems(context: ResourceAgentContext): string[] {
  const problems: string[] = [];
  for (const name of ["clusterip_hash", "network_namespace"]) {
    const text = textParameter(context, name);
    if (text === null || (name === "clusterip_hash" && text === CLUSTERIP_HASH_DEFAULT)) continue;
    problems.push(`${name} "${text}": not supported, expected it not to be set`);
  }
  for (const name of ["unique_clone_address", "lvs_support", "lvs_ipv6_addrlabel"]) {
    if (readFlag({ context, problems }, name)) {
      problems.push(`${name} "true": not supported, expected false`);
    }
  }
  return problems;
}
