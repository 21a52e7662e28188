/** Checks whether firewalld lets the other node's packets in, now and after its next start. */

import { BlockList, isIP } from "node:net";
import type { Finding } from "../../agent/core/model/index.ts";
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

/** Output of `firewall-cmd`; null: it failed. */
export type AskFirewall = (words: readonly string[]) => Promise<string | null>;

/** A zone, policy or service, as `firewall-cmd` lists it. */
interface Listed {
  readonly name: string;
  readonly rules: readonly string[];
  readonly words: (key: string) => readonly string[];
}

type Verdict = "accepted" | "denied" | "undecided";
type Packet = Inlet & { readonly need: string };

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

/** Remembers the answers, because each takes half a second. */
export function askOnce(run: AskFirewall): AskFirewall {
  const answers = new Map<string, Promise<string | null>>();
  return (words) => {
    const answer = answers.get(words.join(" ")) ?? run(words);
    answers.set(words.join(" "), answer);
    return answer;
  };
}

/** What is closed for one inlet, in the running and in the permanent configuration. */
export async function listClosed(
  plan: Pick<FirewallPlan, "needs" | "hasZoneDrifting">,
  inlet: Inlet,
  ask: AskFirewall,
): Promise<readonly ClosedZone[]> {
  const running = parseListing(await ask(["--list-all-zones"]));
  if (running.length === 0) return [];
  // NetworkManager assigns interfaces, so the permanent configuration does not name them.
  const bound = running.find(({ words }) => words("interfaces").includes(inlet.nic));
  const ofNic = bound?.name ?? (await ask(["--get-default-zone"]));
  const closed = await Promise.all(
    [[], ["--permanent"]].map(async (when) => {
      // Services seldom differ between the two, and each query takes half a second.
      const askThen: AskFirewall = (words) =>
        ask(words[0]?.startsWith("--list-") === true ? [...when, ...words] : words);
      const found = await findClosed(plan, inlet, ofNic, askThen);
      return found === null ? [] : [{ ...found, when }];
    }),
  );
  return closed.flat();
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

/** The zone that gets the link's packets, and those that it keeps out; null: none. */
async function findClosed(
  plan: Pick<FirewallPlan, "needs" | "hasZoneDrifting">,
  inlet: Inlet,
  nic: string | null,
  ask: AskFirewall,
) {
  const zones = parseListing(await ask(["--list-all-zones"]));
  const ofNic = zones.find(({ name }) => name === nic);
  if (ofNic === undefined) return null;
  const bySource = (match: boolean | null): readonly Listed[] =>
    zones.filter(({ words }) => words("sources").some((one) => isFrom(inlet, one) === match));
  const [zone = ofNic] = bySource(true);
  const drifts = plan.hasZoneDrifting && zone.words("target").includes("default");
  const possible = [zone, ...bySource(null), ...(drifts ? [ofNic] : [])];
  const needs: string[] = [];
  let isByRule = false;
  for (const need of plan.needs) {
    const packet = { ...inlet, need };
    const verdicts = await Promise.all(possible.map((one) => judge(one, packet, ask)));
    if (verdicts.includes("accepted") || (await isOpenByPolicy(zone, packet, ask))) continue;
    needs.push(need);
    isByRule ||= verdicts[0] === "denied";
  }
  return needs.length === 0 ? null : { zone: zone.name, needs, isByRule };
}

async function isOpenByPolicy(zone: Listed, packet: Packet, ask: AskFirewall): Promise<boolean> {
  const policies = parseListing(await ask(["--list-all-policies"])).filter(
    ({ words }) =>
      words("egress-zones").includes("HOST") &&
      words("ingress-zones").some((name) => name === "ANY" || name === zone.name),
  );
  return (await Promise.all(policies.map((one) => judge(one, packet, ask)))).includes("accepted");
}

/** firewalld's order: rich rules by priority; at priority 0 denials, then all that is allowed. */
async function judge(listed: Listed, packet: Packet, ask: AskFirewall): Promise<Verdict> {
  const matches: { readonly rank: number; readonly verdict: Verdict }[] = [];
  for (const rule of listed.rules) {
    const verdict = await judgeRule(rule, packet, ask);
    const priority = Number(/\bpriority="(-?\d+)"/.exec(rule)?.[1] ?? 0);
    const rank = 2 * priority + (verdict === "accepted" ? 1 : 0);
    if (verdict !== "undecided") matches.push({ rank, verdict });
  }
  if (await allows(listed, packet.need, ask)) matches.push({ rank: 1, verdict: "accepted" });
  const [first] = matches.toSorted((a, b) => a.rank - b.rank);
  return first?.verdict ?? (listed.words("target").includes("ACCEPT") ? "accepted" : "undecided");
}

async function judgeRule(rule: string, packet: Packet, ask: AskFirewall): Promise<Verdict> {
  const bare = rule.replace(/"[^"]*"/g, "");
  const action = / (accept|reject|drop)\b/.exec(bare)?.[1];
  if (action === undefined || / (?:icmp-type|source-port) /.test(bare)) return "undecided";
  const family = /\bfamily="ipv(\d)"/.exec(rule)?.[1];
  const { peer, need } = packet;
  if (family !== undefined && peer !== null && isIP(peer) !== Number(family)) return "undecided";
  const [, not, source] = /\bsource\s+(NOT\s+)?\w+="([^"]*)"/.exec(rule) ?? [];
  const isInside = source === undefined || isFrom(packet, source);
  if (isInside === (not !== undefined)) return "undecided";
  const isSure = isInside !== null && !/ (?:destination|limit) /.test(bare);
  if (action !== "accept" && !isSure) return "undecided";
  if (!(await isSubject(rule, need, ask))) return "undecided";
  return action === "accept" ? "accepted" : "denied";
}

/** A rich rule without a service, port or protocol applies to everything. */
async function isSubject(rule: string, need: string, ask: AskFirewall): Promise<boolean> {
  const service = / service name="([^"]*)"/.exec(rule)?.[1];
  if (service !== undefined) return isInService(service, need, ask);
  const named = / port port="([^"]*)" protocol="(\w+)"| protocol value="([^"]*)"/.exec(rule);
  return named === null || covers(named[3] ?? `${named[1]}/${named[2]}`, need);
}

async function allows({ words }: Listed, need: string, ask: AskFirewall): Promise<boolean> {
  if ([...words("ports"), ...words("protocols")].some((one) => covers(one, need))) return true;
  const services = [...words("services"), ...words("includes")];
  // This one usually makes the other queries needless.
  if (services.includes("lb-cluster") && (await isInService("lb-cluster", need, ask))) return true;
  return (await Promise.all(services.map((one) => isInService(one, need, ask)))).includes(true);
}

async function isInService(name: string, need: string, ask: AskFirewall): Promise<boolean> {
  const [service] = parseListing(await ask([`--info-service=${name}`]));
  return service === undefined || allows(service, need, ask);
}

/** `entry` is a protocol, a port or a range of ports: "udp", "5405/udp", "5405-5412/udp". */
function covers(entry: string, need: string): boolean {
  const [port, protocol = need] = need.split("/");
  const [, from, to = from] = new RegExp(`^(\\d+)(?:-(\\d+))?/${protocol}$`).exec(entry) ?? [];
  return entry === protocol || (Number(from) <= Number(port) && Number(port) <= Number(to));
}

/** Whether the peer is in a source; null: not known, as for an ipset or a hardware address. */
function isFrom({ peer }: Inlet, source: string): boolean | null {
  const [network = "", length = isIP(network) === 4 ? "32" : "128"] = source.split("/");
  if (peer === null || isIP(network) === 0 || !/^\d+$/.test(length)) return null;
  if (isIP(network) !== isIP(peer)) return false;
  const family = isIP(peer) === 4 ? "ipv4" : "ipv6";
  const subnet = new BlockList();
  subnet.addSubnet(network, Number(length), family);
  return subnet.check(peer, family);
}

/** Each entry is a line with its name, then indented lines of `key: words`, then its rich rules. */
function parseListing(text: string | null): readonly Listed[] {
  const entries = (text ?? "").split(/\n(?=\S)/).filter((entry) => /\n {2}\S+:/.test(entry));
  return entries.map((entry) => {
    const lines = entry.split("\n").map((line) => line.trim());
    const wordsOf = (start: string) => lines.find((line) => line.startsWith(start))?.split(/\s+/);
    return {
      name: wordsOf("")?.[0] ?? "",
      rules: lines.filter((line) => line.startsWith("rule ")),
      words: (key) => wordsOf(`${key}:`)?.slice(1) ?? [],
    };
  });
}
