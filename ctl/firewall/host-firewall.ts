/** Reads all packet filters of this host: firewalld, nftables, and both kinds of iptables. */
import { runCommand } from "../../linux/child-process.ts";
import { isDone } from "../../linux/command-result.ts";
import { findProgram } from "../../linux/find-program.ts";
import { readInterfaces } from "../../linux/host-checks/index.ts";
import { type AddressSet, setOf } from "./address-sets.ts";
import { always, BAN_LIST, type Filter, UNKNOWN } from "./packet-filter.ts";
import {
  type AskFirewall,
  askOnce,
  type FirewalldConfig,
  filterOf,
  hasZoneDrifting,
  readFirewalld,
} from "./read-firewalld.ts";
import { readIptables } from "./read-iptables.ts";
import { readNftables } from "./read-nftables.ts";

/** A listing that comes too late would leave the ports closed. */
const LISTING_MAX_MS = 60_000;
/** Enough for the networks of several countries. */
const LISTING_MAX_BYTES = 64 * 1024 * 1024;
/** The zones and policies that firewalld itself and other programs bring. */
const FOREIGN_NAME = /^(?:allow-host-ipv6$|gateway-|docker|libvirt|netavark|nm-shared$)/;
/** A ban as fail2ban writes it into the running configuration. */
const BAN_RULE = /^rule \S+ source address="([^"/]+)" (?:port .* )?reject type="\S+unreachable"$/;
const PROGRAMS = [
  { family: 4, program: "iptables", tables: "ip" },
  { family: 6, program: "ip6tables", tables: "ip6" },
] as const;

/** The output of a program; null: it failed. "" if it is not installed. */
export type RunTool = (program: string, words: readonly string[]) => Promise<string | null>;

export interface HostFirewall {
  /** The running and the permanent configuration of firewalld; none if it does not run. */
  readonly firewalld: readonly FirewalldConfig[];
  /** The filters that a packet meets now, or after the next reload of firewalld. */
  readonly filtersOf: (nic: string, time: "now" | "later") => readonly Filter[];
  /** Addresses that are banned for a while. They say nothing about whom the site is for. */
  readonly banned: AddressSet;
  /** The operator's sources, rich rules, direct rules and policies in firewalld, in words. */
  readonly ownRules: readonly string[];
}

export const runTool: RunTool = async (program, words) => {
  const limits = { timeoutMs: LISTING_MAX_MS, outputBytesMax: LISTING_MAX_BYTES };
  if (findProgram(program) === null) return "";
  const result = await runCommand(program, words, limits);
  return isDone(result) && result.stdout.length < LISTING_MAX_BYTES ? result.stdout.trim() : null;
};

export function openFirewallCmd(run = runTool): AskFirewall {
  return askOnce(async (words) => (await run("firewall-cmd", words)) || null);
}

export async function readHostFirewall(
  run = runTool,
  ask = openFirewallCmd(run),
  nics: readonly string[] = Object.keys(readInterfaces()),
): Promise<HostFirewall> {
  const [firewalld, bans] = await Promise.all([
    readFirewalld(ask, nics, hasZoneDrifting()),
    run("fail2ban-client", ["banned"]),
  ]);
  const [kernel, ...direct] = await Promise.all([
    readKernel(run, firewalld.length > 0),
    ...firewalld.map(async ({ when }) => {
      const kinds = ["--get-all-rules", "--get-all-passthroughs"];
      const listings = await Promise.all(kinds.map((kind) => ask([...when, "--direct", kind])));
      return listings
        .flatMap((text) => text?.split("\n") ?? [])
        .filter((one) => !BAN_LIST.test(one));
    }),
  ]);
  const [directNow = [], directLater = []] = direct;
  // A reload replaces the rules of iptables by the permanent direct rules.
  const later = [
    ...kernel.nftables,
    ...(directNow.length === 0 ? kernel.iptables : []),
    ...readDirectRules(directLater, kernel.ipsets),
  ];
  const [running, permanent] = firewalld;
  const lasting = new Set(permanent?.zones.flatMap(({ rules }) => rules));
  const findBan = (rule: string) => (lasting.has(rule) ? undefined : BAN_RULE.exec(rule)?.[1]);
  const ruleBans = running?.zones.flatMap(({ rules }) =>
    rules.flatMap((one) => findBan(one) ?? []),
  );
  return {
    firewalld,
    filtersOf: (nic, time) => {
      const config = time === "now" ? running : permanent;
      const others = time === "now" ? [...kernel.nftables, ...kernel.iptables] : later;
      return config === undefined ? others : [filterOf(config, nic), ...others];
    },
    banned: setOf([...(bans?.split("'") ?? []), ...(ruleBans ?? [])]),
    ownRules: [
      ...firewalld.flatMap((config) => listOwnRules(config, (one) => findBan(one) !== undefined)),
      ...direct.flat().map(() => "a direct rule"),
    ],
  };
}

function listOwnRules({ zones, policies }: FirewalldConfig, isBan: (rule: string) => boolean) {
  const isOwn = ({ name }: { readonly name: string }): boolean => !FOREIGN_NAME.test(name);
  return [
    ...zones
      .filter(isOwn)
      .flatMap(({ name, rules, words }) => [
        ...(words("sources").length > 0 ? [`a source in zone ${name}`] : []),
        ...(rules.every(isBan) ? [] : [`a rich rule in zone ${name}`]),
      ]),
    ...policies.filter(isOwn).map(({ name }) => `the policy ${name}`),
  ];
}

/** The rules in the kernel. `skipsZones`: without those that firewalld has made for its zones. */
async function readKernel(run: RunTool, skipsZones: boolean) {
  const [json, text, ...saved] = await Promise.all([
    run("nft", ["--json", "list", "ruleset"]),
    run("nft", ["--handle", "--stateless", "list", "ruleset"]),
    ...PROGRAMS.map(async ({ family, program, tables }) => {
      // The legacy program would fail where the kernel has no such tables.
      const hasLegacy = Boolean(await run("cat", [`/proc/net/${tables}_tables_names`]));
      const [ofNft, legacy] = await Promise.all([
        run(`${program}-nft-save`, []),
        hasLegacy ? run(`${program}-legacy-save`, []) : "",
      ]);
      // Enterprise Linux 8 has only the plain name.
      const usual = ofNft || legacy ? ofNft : await run(`${program}-save`, []);
      return { family, tables, usual: usual ?? "", legacy };
    }),
  ]);
  const listings = saved.flatMap(({ family, usual, legacy }) =>
    [usual, legacy ?? ""].map((one) => ({ family, saved: one })),
  );
  const usesSets = listings.some((one) => one.saved.includes("--match-set"));
  const ipsets = (usesSets ? await run("ipset", ["save"]) : null) ?? "";
  // nft cannot show the matches of iptables.
  const isReadElsewhere = (family: string, table: string, chain: string): boolean =>
    (skipsZones && table === "firewalld") ||
    (/^(?:INPUT|PREROUTING)$/.test(chain) &&
      saved.some((one) => one.tables === family && one.usual.split("\n").includes(`*${table}`)));
  return {
    ipsets,
    nftables:
      json === null
        ? [unreadable("nft --json list ruleset")]
        : readNftables({ json, text: text ?? "", isReadElsewhere }),
    iptables: [
      ...listings.flatMap((one) => readIptables({ ...one, ipsets, skipsZones })),
      ...(saved.some(({ legacy }) => legacy === null) ? [unreadable("iptables-legacy-save")] : []),
    ],
  };
}

function unreadable(command: string): Filter {
  return [
    { ...always("drop", `# the rules are unknown: ${command} fails`), conditions: [UNKNOWN] },
  ];
}

/** Each line is `FAMILY TABLE CHAIN PRIORITY ARGUMENTS`, or `FAMILY ARGUMENTS` of a passthrough. */
function readDirectRules(lines: readonly string[], ipsets: string): readonly Filter[] {
  const rules = lines
    .flatMap((line) => {
      const [, family, table = "filter", chain, priority = "0", rest] =
        /^ipv([46]) (\w+) (\S+) (-?\d+) (.*)/.exec(line) ??
        /^ipv([46]) (?:-t (\w+) )?-[AI] (\S+) (?:(\d+) )?(.*)/.exec(line) ??
        [];
      const text = `-A ${chain?.replace(/_direct$/, "")} ${rest}`;
      return rest === undefined ? [] : [{ family, table, priority: Number(priority), text }];
    })
    .sort((a, b) => a.priority - b.priority);
  return PROGRAMS.flatMap(({ family }) => {
    const own = rules.filter((one) => one.family === String(family));
    const saved = [...new Set(own.map(({ table }) => table))]
      .flatMap((table) => [
        `*${table}`,
        ...own.flatMap((one) => (one.table === table ? one.text : [])),
      ])
      .join("\n");
    return readIptables({ family, saved, ipsets, skipsZones: false });
  });
}
