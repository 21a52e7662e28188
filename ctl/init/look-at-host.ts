/** Reads what `init` and `join` have to prepare on this host, and what they leave to people. */
import { existsSync } from "node:fs";
import type { ClusterConfig, Finding, FixStep } from "../../agent/core/model/index.ts";
import {
  addressFamily,
  asList,
  asObject,
  CONNECT_BOOLEANS,
  findBuiltInServer,
  isObject,
  parseJson,
} from "../../base/index.ts";
import { findProgram } from "../../linux/find-program.ts";
import { findBootGap, readSysctl, readText } from "../../linux/host-checks/index.ts";
import { missingAnnouncer } from "../../resource-agents/ipaddr2/readiness.ts";
import { findAgent } from "../agent-client/find-agent.ts";
import { listClosed } from "../doctor/check-firewall.ts";
import { checkHost, checkLeases, listLinkNics } from "../doctor/check-host.ts";
import { askTool, readDoctorFacts } from "../doctor/doctor-facts.ts";
import type { PeerLink } from "../doctor/find-ways.ts";
import { openFirewallCmd } from "../firewall/host-firewall.ts";
import { type AskFirewall, hasZoneDrifting } from "../firewall/read-firewalld.ts";
import type { Paths } from "../paths.ts";
import {
  type AgentLook,
  command,
  type HostLook,
  type InitStep,
  type Note,
  type ServerState,
} from "./plan-steps.ts";
import { readEntrance } from "./read-access.ts";
import type { Recipe, ServerRecipe } from "./recipe.ts";

/** Findings of the doctor that other steps settle, or that do not matter to a pair made so. */
const SETTLED = ["server-starts-itself", "selinux-proxy", "selinux-denials", "name-unclear"];

export interface HostQuery {
  readonly config: ClusterConfig;
  readonly links: readonly PeerLink[];
  readonly recipe: Recipe;
  readonly servers: readonly ServerState[];
}

/** The facts for the plan, the firewall as clients meet it, and notes for the operator. */
export async function lookAtHost(query: HostQuery) {
  const { links, recipe, servers } = query;
  const ask = openFirewallCmd();
  const [facts, entrance] = await Promise.all([
    readDoctorFacts([]),
    readEntrance(query.config, recipe.addresses, ask),
  ]);
  const linkNics = listLinkNics(
    facts,
    links.map(({ local }) => local),
  );
  const nicOf = (ip: string) => linkNics.find((one) => one.addresses.some((it) => it.ip === ip));
  const inlets = links.map(({ local, peer }) => ({ nic: nicOf(local)?.name ?? "", peer }));
  const [firewall, booleansOff] = await Promise.all([
    lookAtFirewall(query, inlets, ask),
    listBooleansOff(recipe.servers),
  ]);
  const found = [...checkHost(facts), ...checkLeases(facts.name, linkNics)].filter(
    ({ code, affects }) => affects !== "nothing" && !SETTLED.includes(code),
  );
  const binding = recipe.servers.some(({ bindsAddress }) => bindsAddress) ? recipe.addresses : [];
  const switches = binding.map(({ ip }) => `net.ipv${addressFamily(ip)}.ip_nonlocal_bind`);
  const look: HostLook = {
    servers,
    closed: firewall.closed,
    knowsService: firewall.knowsService,
    booleansOff,
    bindSwitchesOff: [...new Set(switches)].filter((name) => readSysctl(name) === "0"),
    fixes: found.flatMap(toStep),
  };
  const left = found.filter(({ steps = [] }) => steps.length === 0);
  const notes = [
    ...firewall.notes,
    ...noteAnnouncer(recipe),
    ...left.map(({ text, fix }) => ({ text: `${text}; to fix`, command: fix })),
  ];
  return { look, entrance, notes };
}

/** Without it, the status would warn as soon as the address is there. */
export function noteAnnouncer(
  { addresses }: Pick<Recipe, "addresses">,
  find: (program: string) => string | null = findProgram,
): readonly Note[] {
  const isNeeded = addresses.some(({ ip, nic }) => addressFamily(ip) === 6 && nic !== "lo");
  if (!isNeeded || find("ndptool") !== null) return [];
  const { remedy } = missingAnnouncer("ndptool");
  const text = "ndptool announces an IPv6 address after a move; to install it, on both hosts";
  return [{ text, command: remedy }];
}

export async function lookAtAgent({ socket }: Paths): Promise<AgentLook> {
  const gap = findBootGap();
  return {
    isRunning: (await findAgent(socket)).state === "answers",
    isDisabled: gap === "disabled",
    lacksUnit: gap === "absent" || gap === "masked",
  };
}

/** A harmless fix of the doctor, with the way back. */
function toStep({ text, steps = [] }: Finding): readonly InitStep[] {
  if (steps.length === 0) return [];
  const undo = steps.flatMap(({ words }): readonly FixStep[] => {
    if (words[0] === "nmcli") return [command("nmcli", ...words.slice(1, -1), "no")];
    const [name] = words[0] === "sysctl" ? (words.at(-1)?.split("=") ?? []) : [];
    const value = name === undefined ? "" : readText(`/proc/sys/${name}`).trim();
    return value === "" ? [] : [command("sysctl", "-w", `${name}=${value}`)];
  });
  const files = [
    ...new Set(steps.flatMap(({ words }) => (words[0] === "tee" ? words.slice(-1) : []))),
  ];
  const where = files.map((path) => ` in ${path}`).join("");
  return [{ key: `fix ${text}`, text: `fix${where}: ${text}`, run: steps, undo, files }];
}

async function listBooleansOff(servers: readonly ServerRecipe[]): Promise<readonly string[]> {
  if (!existsSync("/sys/fs/selinux/enforce")) return [];
  const builtIn = servers.flatMap(({ name }) => findBuiltInServer(name) ?? []);
  const names = [...new Set(builtIn.flatMap(({ policyModule }) => CONNECT_BOOLEANS[policyModule]))];
  const answers = await Promise.all(names.map((name) => askTool("getsebool", [name])));
  return names.filter((_name, at) => answers[at]?.endsWith("off"));
}

async function lookAtFirewall(
  { config, links }: HostQuery,
  inlets: readonly { readonly nic: string; readonly peer: string }[],
  ask: AskFirewall,
) {
  const closedOf = (needs: readonly string[], nic: string, peer: string) =>
    listClosed({ needs, hasZoneDrifting: hasZoneDrifting() }, { nic, peer }, ask);
  const queries = addressFamily(config.multicastGroup ?? "") === 4 ? ["igmp"] : [];
  const ours = [`${config.port}/udp`, `${config.port + 1}/udp`, ...queries];
  const [other, service, ...ofLinks] = await Promise.all([
    findOtherFirewall(config.port),
    ask(["--info-service=lb-cluster"]),
    ...inlets.map(({ nic, peer }) => closedOf(ours, nic, peer)),
  ]);
  const closed = ofLinks.flat();
  const notes: Note[] = links.flatMap(({ peer }) => other?.(peer) ?? []);
  for (const { zone, needs } of closed.filter((one) => one.isByRule && one.when.length === 0)) {
    const list = `firewall-cmd --zone=${zone} --list-rich-rules`;
    notes.push({
      text: `a rich rule of firewalld blocks ${needs.join(" and ")}; look at`,
      command: list,
    });
  }
  return { closed, knowsService: service !== null, notes };
}

/** A firewall other than firewalld that drops by default: a note for each address of the peer. */
async function findOtherFirewall(port: number): Promise<((peer: string) => Note) | null> {
  const [ufw, iptables, nft] = await Promise.all([
    askTool("ufw", ["status"]),
    askTool("iptables", ["-S", "INPUT"]),
    askTool("nft", ["-j", "list", "ruleset"]),
  ]);
  const found = readOtherFirewall({ ufw, iptables, nft }, port);
  return (
    found &&
    ((peer) => ({
      text: `${found.name} filters here; allow clients and the peer, and save the rules`,
      command: found.allow(peer),
    }))
  );
}

/** Reads the listings of the three tools. A rule that names the port counts as open. */
export function readOtherFirewall(
  { ufw, iptables, nft }: Readonly<Record<"ufw" | "iptables" | "nft", string | null>>,
  port: number,
): { readonly name: string; readonly allow: (peer: string) => string } | null {
  const ports = `${port}:${port + 1}`;
  const entries = asList(asObject(parseJson(nft ?? ""))["nftables"]).filter(isObject);
  const partsOf = (kind: string) =>
    entries
      .map((entry) => entry[kind])
      .filter(isObject)
      .filter(({ table }) => table !== "firewalld");
  const rules = partsOf("rule");
  if ([ufw, iptables, JSON.stringify(rules)].some((text) => text?.includes(String(port)))) {
    return null;
  }
  if (ufw?.startsWith("Status: active")) {
    return {
      name: "ufw",
      allow: (peer) => `ufw allow from ${peer} to any port ${ports} proto udp`,
    };
  }
  if (/^-P INPUT DROP$|^-A INPUT -j (?:DROP|REJECT)\b/m.test(iptables ?? "")) {
    const rule = `-p udp --dport ${ports} -j ACCEPT`;
    return { name: "iptables", allow: (peer) => `iptables -I INPUT -s ${peer} ${rule}` };
  }
  const dropsAll = ({ expr }: Record<string, unknown>): boolean => {
    const words = asList(expr).flatMap((one) => Object.keys(asObject(one)));
    return !words.includes("match") && words.some((word) => word === "drop" || word === "reject");
  };
  const chain = partsOf("chain").find(
    ({ hook, policy, table, name }) =>
      hook === "input" &&
      (policy === "drop" ||
        rules.some((rule) => rule["table"] === table && rule["chain"] === name && dropsAll(rule))),
  );
  if (chain === undefined) return null;
  const start = `nft insert rule ${chain["family"]} ${chain["table"]} ${chain["name"]}`;
  const end = `udp dport ${port}-${port + 1} accept`;
  const allow = (peer: string) =>
    `${start} ${peer.includes(":") ? "ip6" : "ip"} saddr ${peer} ${end}`;
  return { name: "nftables", allow };
}
