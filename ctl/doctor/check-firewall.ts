/** Checks whether firewalld lets the other node's packets in, now and after its next start. */

import type { Finding } from "../../agent/core/model/index.ts";
import { EVERYBODY, setOf } from "../firewall/address-sets.ts";
import { admit, packetFor } from "../firewall/packet-filter.ts";
import {
  type AskFirewall,
  askOnce,
  filterOf,
  findZone,
  readFirewalld,
} from "../firewall/read-firewalld.ts";
import { doctorFinding, renderStep } from "./doctor-finding.ts";

/** One link, as the firewall sees it. */
export interface Inlet {
  readonly nic: string;
  /** The other node's address; null: it may be any. */
  readonly peer: string | null;
}

export interface FirewallPlan {
  readonly node: string;
  readonly inlets: readonly Inlet[];
  /** What has to get in: "5405/udp", or a protocol such as "igmp". */
  readonly needs: readonly string[];
  /** True if the interface's zone gets the packets that their source's zone leaves undecided. */
  readonly hasZoneDrifting: boolean;
}

/** Packets that a zone keeps out: now, or with `--permanent` in `when`, after a reload. */
export interface ClosedZone {
  readonly when: readonly string[];
  readonly zone: string;
  readonly needs: readonly string[];
  readonly isByRule: boolean;
}

/** What cannot be read yields no finding; a rule that may let the packets in counts as open. */
export async function checkFirewall(plan: FirewallPlan, run: AskFirewall): Promise<Finding[]> {
  const ask = askOnce(run);
  const found = await Promise.all(plan.inlets.map((inlet) => checkInlet(plan, inlet, ask)));
  return [...new Map(found.flat().map((one) => [one.text, one])).values()];
}

/** What is closed for one inlet, in the running and in the permanent configuration. */
export async function listClosed(
  plan: Pick<FirewallPlan, "needs" | "hasZoneDrifting">,
  inlet: Inlet,
  ask: AskFirewall,
): Promise<readonly ClosedZone[]> {
  const senders = inlet.peer === null ? EVERYBODY : setOf([inlet.peer]);
  return (await readFirewalld(ask, [inlet.nic], plan.hasZoneDrifting)).flatMap((config) => {
    const zone = findZone(config, inlet.nic, senders);
    const filters = [filterOf(config, inlet.nic)];
    const closed = plan.needs
      .map((need) => ({ need, ...admit(filters, packetFor(need, inlet.nic, null), senders) }))
      .filter(({ possibly }) => possibly.length === 0);
    if (zone === undefined || closed.length === 0) return [];
    // A rule that only may apply, or that applies to some senders, is followed by another one.
    const isByRule = closed.some(({ rules }) => rules.at(-1)?.isRichRule === true);
    return [
      { when: config.when, zone: zone.name, needs: closed.map(({ need }) => need), isByRule },
    ];
  });
}

async function checkInlet(plan: FirewallPlan, inlet: Inlet, ask: AskFirewall): Promise<Finding[]> {
  const closed = await listClosed(plan, inlet, ask);
  const [first] = closed;
  if (first === undefined) return [];
  const { node } = plan;
  const later = first.when.length > 0 ? " after the next reload or boot" : "";
  const text = `zone ${first.zone} of firewalld blocks ${first.needs.join(" and ")}${later}`;
  if (first.isByRule) {
    const words = [...first.when, `--zone=${first.zone}`, "--list-rich-rules"];
    const fix = `${renderStep({ words: ["firewall-cmd", ...words] })}  # remove that rule`;
    return [doctorFinding("firewall-closed", { node, text: `a rich rule in ${text}`, fix })];
  }
  // No reload, which drops runtime rules; no service, which firewalld knows only after a reload.
  const steps = closed.map(({ when, zone, needs }) => {
    const added = needs.map((need) => `--add-${need.includes("/") ? "port" : "protocol"}=${need}`);
    return { words: ["firewall-cmd", ...when, `--zone=${zone}`, ...added] as const };
  });
  return [doctorFinding("firewall-closed", { node, text, steps })];
}
