/** Checks whether the firewall admits the packets that a planned move sends through the tunnel. */
import type { Finding } from "../../agent/core/model/index.ts";
import { listNft, type NftRunner } from "../../linux/nft/index.ts";
import type { AskFirewall } from "../firewall/read-firewalld.ts";
import { doctorFinding } from "./doctor-finding.ts";

/** The strict reverse path filter, as `nft -n` lists it. A loose one has no `iif`. */
const STRICT_FILTER = /fib saddr \. (?:mark \. )?iif (?:oif|check) (?:missing|0)\b.{0,200}drop/;
const LOOSEN =
  "sed -i 's/^IPv6_rpfilter=.*/IPv6_rpfilter=no/' /etc/firewalld/firewalld.conf && " +
  "firewall-cmd --reload";

interface TunnelPlan {
  readonly node: string;
  /** The addresses whose connections pass the tunnel, and the interfaces towards the peer. */
  readonly addresses: readonly string[];
  readonly nics: readonly string[];
}

/** A firewall that cannot be read yields no finding. */
export async function checkTunnel(
  plan: TunnelPlan,
  nft: NftRunner,
  ask: AskFirewall,
): Promise<readonly Finding[]> {
  if (plan.addresses.length === 0) return [];
  return (await Promise.all([checkReversePath(plan, nft), checkZone(plan, ask)])).flat();
}

async function checkReversePath({ node, addresses }: TunnelPlan, nft: NftRunner) {
  if (!addresses.some((ip) => ip.includes(":"))) return [];
  const listing = await listNft(nft, "ruleset");
  if ("problem" in listing || !STRICT_FILTER.test(listing.text)) return [];
  const text = "the firewall's strict IPv6 reverse path filter drops packets from the tunnel";
  return [doctorFinding("tunnel-filtered", { node, text, fix: LOOSEN })];
}

/** The tunnel's interface is in no zone, so the default zone gets its packets. */
async function checkZone({ node, nics: [nic] }: TunnelPlan, ask: AskFirewall) {
  const zone = nic === undefined ? null : await ask([`--get-zone-of-interface=${nic}`]);
  if (zone === null) return [];
  const ofTunnel =
    (await ask(["--get-zone-of-interface=lb-+"])) ?? (await ask(["--get-default-zone"]));
  if (ofTunnel === null || ofTunnel === zone || ofTunnel === "trusted") return [];
  const text = `firewalld has ${nic} in zone ${zone}, and the tunnel in zone ${ofTunnel}`;
  const steps = [[], ["--permanent"]].map((when) => ({
    words: ["firewall-cmd", ...when, `--zone=${zone}`, "--change-interface=lb-+"] as const,
  }));
  return [doctorFinding("tunnel-filtered", { node, text, steps })];
}
