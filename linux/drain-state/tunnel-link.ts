/** The VXLAN interface that carries old connections between hosts that share no link. */
import { existsSync } from "node:fs";
import { writeFile } from "node:fs/promises";
import { messageOf } from "../../base/index.ts";
import { describeResult, isDone } from "../command-result.ts";
import { type NftRunner, TUNNEL_PORT } from "../nft/index.ts";

/** Both ends have this MAC address. */
export const TUNNEL_MAC = "02:6c:62:00:00:01";
/** Large packets are fragmented outside. */
const TUNNEL_MTU = 9216;

/** The interface for the resource with this digest. Its last six digits are the tunnel's id. */
export function tunnelNic(digest: string): string {
  return `lb-${digest}`;
}

/** Adds the interface unless it exists. Null, or why that failed. */
export async function addTunnelLink(
  { run, callMaxMs }: NftRunner,
  { nic, peerIp }: { readonly nic: string; readonly peerIp: string },
): Promise<string | null> {
  if (existsSync(`/sys/class/net/${nic}`)) return null;
  const id = Number.parseInt(nic.slice(-6), 16);
  const input = [
    `link add ${nic} address ${TUNNEL_MAC} mtu ${TUNNEL_MTU} type vxlan id ${id} ` +
      `remote ${peerIp} dstport ${TUNNEL_PORT} nolearning`,
    // Even a loose reverse path filter drops all packets on an interface without an address.
    `address add 127.0.0.76/32 dev ${nic}`,
    `link set ${nic} arp off up`,
    "",
  ].join("\n");
  const result = await run("ip", ["-batch", "-"], { input, timeoutMs: callMaxMs });
  if (!isDone(result)) return `no tunnel to ${peerIp}: ${describeResult(result)}`;
  return writeFile(`/proc/sys/net/ipv4/conf/${nic}/rp_filter`, "2").then(() => null, messageOf);
}

/** Null if the interface is gone, else why it is not. */
export async function removeTunnelLink({ run, callMaxMs }: NftRunner, nic: string) {
  const result = await run("ip", ["link", "delete", nic], { timeoutMs: callMaxMs });
  const isGone = isDone(result) || !existsSync(`/sys/class/net/${nic}`);
  return isGone ? null : `tunnel ${nic}: not removed, ${describeResult(result)}`;
}
