import { BlockList, isIPv6, SocketAddress } from "node:net";

/**
 * An IP address in the one form that can be compared: no zone, IPv6 shortened in lower case, an
 * IPv4 address inside of IPv6 as the IPv4 one. Anything else is returned unchanged.
 */
export function plainAddress(text: string): string {
  const [address = text] = withoutBrackets(text).split("%");
  if (!isIPv6(address)) return address;
  const plain = new SocketAddress({ address, family: "ipv6" }).address;
  return /^::ffff:([0-9]+\.[0-9.]+)$/i.exec(plain)?.[1] ?? plain;
}

/** A host without the brackets that enclose an IPv6 address in a URL. */
export function withoutBrackets(host: string): string {
  return host.replace(/^\[|\]$/g, "");
}

/** `host:port`, with brackets around an IPv6 address. */
export function showHostPort(host: string, port: number): string {
  return host.includes(":") ? `[${host}]:${port}` : `${host}:${port}`;
}

/** True when the address lies in a network such as `10.0.0.5/24`, of its own family. */
export function isInSubnet(ip: string, cidr: string | null): boolean {
  const [network = "", length] = cidr?.split("/") ?? [];
  if (length === undefined || isIPv6(network) !== isIPv6(ip)) return false;
  const family = isIPv6(ip) ? "ipv6" : "ipv4";
  const subnet = new BlockList();
  subnet.addSubnet(network, Number(length), family);
  return subnet.check(ip, family);
}
