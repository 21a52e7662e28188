import { isIPv6 } from "node:net";
import { isInSubnet } from "../../linux/host-checks/index.ts";
import { parseJsonRecords } from "../../linux/json-records.ts";
import {
  type AddressRequest,
  type KernelAddress,
  LateAnswerError,
} from "../../linux/kernel-addresses.ts";
import type { ResourceAgentContext } from "../contract.ts";
import type { IpSettings } from "./settings.ts";

/** The parameters that decide where the address goes. */
export type PlaceSettings = Omit<IpSettings, "path">;

/** The facts of the host that decide where the address goes. */
export interface HostLinks {
  readonly nics: readonly { readonly name: string; readonly isUp: boolean }[];
  readonly addresses: readonly KernelAddress[];
  /** Read from the kernel only when the addresses do not decide. */
  readonly routes?: readonly LinkRoute[];
  /** An address that the host itself had in the same subnet. */
  readonly formerIp?: string | undefined;
}

/** The place of the address on this host, or the reason why it has none. */
export type Place =
  | {
      readonly kind: "place";
      readonly request: AddressRequest;
      /** Prefix lengths of all networks of the interface that contain the address. */
      readonly networkLengths: readonly number[];
    }
  /** `hasOtherNic`: without the parameter `nic`, an interface would be found. */
  | { readonly kind: "noNic"; readonly reason: string; readonly hasOtherNic?: true }
  | { readonly kind: "noSubnet"; readonly reason: string };

/** A route without a gateway to a subnet that contains the address. */
interface LinkRoute {
  readonly nic: string;
  readonly prefixLength: number;
  /** The kernel prefers the lowest. */
  readonly metric: number;
}

/**
 * Finds NIC and prefix length: the longest subnet that contains the address, and of routes the one
 * that the kernel prefers. With both `nic` and `cidr_netmask` the address needs no subnet, unless
 * the host is about to get its own back.
 */
export function findPlace(settings: PlaceSettings, host: HostLinks): Place {
  const names = host.nics.map((nic) => nic.name);
  if (settings.nic !== null && !names.includes(settings.nic)) {
    const expected = names.length > 0 ? `expected one of ${names.join(", ")}` : "it has none";
    const reason = `nic "${settings.nic}": not found on this host, ${expected}`;
    const hasOtherNic = chooseNic(findSubnets(settings.ip, host.addresses)) !== null;
    return { kind: "noNic", reason, ...(hasOtherNic && { hasOtherNic }) };
  }
  const subnets: readonly Subnet[] = [
    ...findSubnets(settings.ip, host.addresses),
    ...(host.routes ?? []).filter((route) => names.includes(route.nic)),
  ];
  const nic = settings.nic ?? chooseNic(subnets);
  if (nic === null) return { kind: "noNic", reason: explainNoNic(settings.ip, subnets) };
  const ofNic = subnets.filter((each) => each.nic === nic);
  const subnet = longestOf(ofNic)[0];
  if (subnet === undefined && nic !== "lo") {
    const found = `ip "${settings.ip}": in no subnet of ${nic}`;
    if (host.formerIp !== undefined) {
      const reason = `${found}, which has lost ${host.formerIp}; restore it, or restart lb-agent`;
      return { kind: "noSubnet", reason };
    }
    if (settings.prefixLength === null) {
      return { kind: "noSubnet", reason: `${found}; give cidr_netmask to use it anyway` };
    }
  }
  const hostLength = isIPv6(settings.ip) ? 128 : 32;
  return {
    kind: "place",
    request: request(settings, nic, subnet?.prefixLength ?? hostLength),
    networkLengths: ofNic.map(({ prefixLength }) => prefixLength),
  };
}

function request(settings: PlaceSettings, nic: string, subnetLength: number): AddressRequest {
  const prefixLength = settings.prefixLength ?? subnetLength;
  const broadcast = nic === "lo" ? null : findBroadcast(settings, prefixLength);
  const { ip, hasPrefixRoute, isPreferredSource } = settings;
  const label = settings.label === null ? null : `${nic}:${settings.label}`;
  return { ip, prefixLength, nic, broadcast, label, hasPrefixRoute, isPreferredSource };
}

/**
 * Explains a `cidr_netmask` that differs from the network around the address: the kernel then
 * treats remote hosts as neighbours, or a neighbour as a broadcast address. Null: it does no harm.
 */
export function explainNetmask(place: Extract<Place, { kind: "place" }>): string | null {
  const { request, networkLengths } = place;
  const { ip, prefixLength, nic, hasPrefixRoute } = request;
  if (hasPrefixRoute === false || networkLengths.length === 0) return null;
  if (networkLengths.includes(prefixLength)) return null;
  const expected = `expected ${Math.max(...networkLengths)}, the network of ${nic}`;
  const found = `ip "${ip}": cidr_netmask ${prefixLength}, ${expected}`;
  if (prefixLength < Math.min(...networkLengths)) {
    return `${found}: hosts beyond that network, such as clients behind a gateway, get no answer`;
  }
  // IPv6 has no broadcast addresses, and the smallest networks of IPv4 have none either.
  if (isIPv6(ip) || prefixLength > 30) return null;
  const { last } = edgesOf(ip, prefixLength);
  return (
    `${found}: a host with the address ${last} gets no answer, because that is the broadcast ` +
    "address"
  );
}

/** The address that `+` (by default) or `-` stands for: all host bits set, or none of them. */
function findBroadcast({ ip, broadcast }: PlaceSettings, prefixLength: number): string | null {
  if (isIPv6(ip)) return null;
  if (broadcast !== null && broadcast !== "+" && broadcast !== "-") return broadcast;
  if (prefixLength > 30) return null;
  return broadcast === "-" ? edgesOf(ip, prefixLength).first : edgesOf(ip, prefixLength).last;
}

/** The two ends of the IPv4 network of such a length around the address. */
function edgesOf(ip: string, prefixLength: number) {
  const size = 2 ** (32 - prefixLength);
  const value = ip.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
  const first = value - (value % size);
  const show = (address: number): string =>
    [24, 16, 8, 0].map((shift) => Math.floor(address / 2 ** shift) % 256).join(".");
  return { first: show(first), last: show(first + size - 1) };
}

/** The subnets that contain the address, each once: hundreds of addresses may share one. */
function findSubnets(ip: string, addresses: readonly KernelAddress[]): readonly Subnet[] {
  const isV6 = isIPv6(ip);
  const found: Subnet[] = [];
  for (const { ip: other, nic, prefixLength } of addresses) {
    if (prefixLength >= (isV6 ? 128 : 32) || other === ip || other.includes(":") !== isV6) continue;
    if (found.some((each) => each.nic === nic && each.prefixLength === prefixLength)) continue;
    if (isInSubnet(ip, `${other}/${prefixLength}`)) found.push({ nic, prefixLength });
  }
  return found;
}

/** By virtual address: the last address that the host itself had in its subnet. */
const ownIps = new Map<string, KernelAddress | undefined>();

/**
 * Remembers the host's own address in the subnet, and returns it even when it has gone. Thus a
 * network that is being reactivated differs from one in which the host never had an address.
 */
export function recallOwnIp(
  { ip, nic }: PlaceSettings,
  addresses: readonly KernelAddress[],
): string | undefined {
  const isOwn = (one?: KernelAddress): boolean => one?.nic === nic && !ownIps.has(one.ip);
  const near = addresses.find((one) => isOwn(one) && findSubnets(ip, [one]).length > 0);
  const last = near ?? ownIps.get(ip);
  ownIps.set(ip, last);
  // Before its own probe, another virtual address may have been taken for the host's.
  return isOwn(last) ? last?.ip : undefined;
}

/** The subnet of an address or of a route; only routes have a metric. */
interface Subnet {
  readonly nic: string;
  readonly prefixLength: number;
  readonly metric?: number;
}

function chooseNic(subnets: readonly Subnet[]): string | null {
  const longest = longestOf(subnets);
  return onlyNicOf(longest) ?? onlyNicOf(preferredOf(longest));
}

function longestOf<Each extends Subnet>(subnets: readonly Each[]): readonly Each[] {
  const length = Math.max(...subnets.map((subnet) => subnet.prefixLength));
  return subnets.filter((subnet) => subnet.prefixLength === length);
}

function preferredOf(subnets: readonly Subnet[]): readonly Subnet[] {
  const routes = subnets.filter((subnet) => subnet.metric !== undefined);
  const lowest = Math.min(...routes.map((route) => route.metric ?? 0));
  return routes.filter((route) => route.metric === lowest);
}

function onlyNicOf(subnets: readonly Subnet[]): string | null {
  const nics = new Set(subnets.map((subnet) => subnet.nic));
  const [only] = nics;
  return nics.size === 1 && only !== undefined ? only : null;
}

function explainNoNic(ip: string, subnets: readonly Subnet[]): string {
  const nics = [...new Set(subnets.map((subnet) => subnet.nic))];
  if (nics.length > 1) return `nic missing: subnets of ${nics.join(", ")} contain ${ip}, name one`;
  return `nic missing: no subnet of this host contains ${ip}; give nic and cidr_netmask`;
}

/** Asks the kernel by one `ip` command; none when that fails. Rejects when it does not answer. */
export async function readLinkRoutes(
  context: ResourceAgentContext,
  ip: string,
): Promise<LinkRoute[]> {
  const family = isIPv6(ip) ? "-6" : "-4";
  const args = ["-json", family, "route", "list", "match", ip];
  const result = await context.run("ip", args);
  if (result.kind === "timedOut") throw new LateAnswerError("ip route list: no answer in time");
  return result.kind === "exited" ? parseLinkRoutes(result.stdout, ip) : [];
}

/**
 * Parses `ip -json route list match`. Left out are routes by a gateway, default routes, and the one
 * that the kernel itself made for the address.
 */
export function parseLinkRoutes(text: string, ip: string): LinkRoute[] {
  return (parseJsonRecords(text) ?? []).flatMap((route) => {
    const { dst, dev: nic, gateway, via, protocol, metric } = route;
    if (typeof dst !== "string" || typeof nic !== "string" || dst === "default") return [];
    if (gateway !== undefined || via !== undefined) return [];
    const [, length] = dst.split("/");
    if (length === undefined && protocol === "kernel") return [];
    const prefixLength = length === undefined ? (isIPv6(ip) ? 128 : 32) : Number(length);
    return [{ nic, prefixLength, metric: typeof metric === "number" ? metric : 0 }];
  });
}
