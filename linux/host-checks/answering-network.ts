/** Recognises a network that answers every ARP request itself, as those of clouds do. */
import { isIPv4 } from "node:net";
import { isInSubnet } from "./local-addresses.ts";

/** Places in the subnet at which it is asked, and the number of them that must answer. */
const SHARES = [0.93, 0.61, 0.37, 0.79, 0.23];
const SAMPLES = 3;

/**
 * Asks for other addresses across the subnet of `ip`. If one machine answers for them all, returns
 * the words for that; else null. `own`: the addresses of the interface, with their lengths.
 */
export async function explainAnsweringAll(
  { ip, nic }: { readonly ip: string; readonly nic: string },
  own: readonly string[],
  whoHas: (ip: string) => Promise<string | null>,
): Promise<string | null> {
  const lengths = own
    .filter((one) => isIPv4(ip) && isInSubnet(ip, one))
    .map((one) => one.split("/")[1]);
  const size = 2 ** (32 - Math.min(32, ...lengths.map(Number)));
  if (size < 8) return null;
  const value = ip.split(".").reduce((sum, part) => sum * 256 + Number(part), 0);
  const others = SHARES.map((share) => value - (value % size) + Math.floor(share * (size - 1)))
    .map((one) => [24, 16, 8, 0].map((shift) => Math.floor(one / 2 ** shift) % 256).join("."))
    .filter((one) => one !== ip && !own.some((mine) => mine.startsWith(`${one}/`)));
  const answers = await Promise.all(others.slice(0, SAMPLES).map(whoHas));
  const [mac = null] = answers;
  if (mac === null || answers.length < SAMPLES || answers.some((one) => one !== mac)) return null;
  return `the network of ${nic} answers ARP for every address (from ${mac}), as a cloud's does`;
}

/** The paths for such a network, after the words that set one, such as `network=`. */
export function adviseCloudPath(setting: string): string {
  return `use ${setting}probe behind a balancer, or ${setting}api if a provider moves the address`;
}
