/** Reads the output of `iptables-save` and `ip6tables-save`, which has the rules of ufw too. */
import { type AddressSet, IPV4, IPV6 } from "./address-sets.ts";
import {
  type Action,
  allOf,
  anyOf,
  BAN_LIST,
  type Condition,
  type Filter,
  hasPort,
  hasProtocol,
  isFrom,
  isInEntry,
  isOnNic,
  isTo,
  not,
  ofOddPackets,
  type Rule,
  UNKNOWN,
  when,
  withPolicy,
} from "./packet-filter.ts";

/** Tailscale, Kubernetes and Calico guard their own networks in these chains. */
const FOREIGN_CHAIN = /^(?:ts-|KUBE-|cali-)/;
/** With its iptables backend, firewalld's zones begin in these chains. */
const FIREWALLD_CHAIN = /^INPUT_(?:ZONES|POLICIES)/;
const ODD_PACKET_MODULE =
  /^(?:string|u32|length|ttl|hl|tcpmss|rt|frag|rpfilter|ipv6header|bpf|psd|hbh|dst)$/;
/** A client stays below every rate, and is on no list of recent offenders. */
const NEVER_TRUE = /^(?:-f|--(?:update|rcheck|remove|hashlimit-above|connlimit-above))$/;
const NEUTRAL_MODULE = /^(?:comment|limit|hashlimit|connlimit|recent)$/;

export interface IptablesListing {
  readonly family: 4 | 6;
  readonly saved: string;
  /** The output of `ipset save`. */
  readonly ipsets: string;
  /** True if firewalld's zones are judged from its own listing. */
  readonly skipsZones: boolean;
}

interface Option {
  readonly name: string;
  readonly isNegated: boolean;
  /** The last `-m` before it. */
  readonly module: string;
  readonly values: string[];
}

export function readIptables(listing: IptablesListing): readonly Filter[] {
  const program = listing.family === 4 ? "iptables" : "ip6tables";
  const family: AddressSet = listing.family === 4 ? IPV4 : IPV6;
  return listing.saved.split(/^\*/m).flatMap((part) => {
    const [table = "", ...lines] = part.split("\n");
    if (!["filter", "raw", "mangle", "security"].includes(table)) return [];
    const start = `${program}, table ${table}:`;
    const chains = new Map<string, Rule[]>();
    for (const line of lines.filter((one) => one.startsWith("-A "))) {
      const [chain, ...options] = parseOptions(line);
      const action = readAction(options, chains, listing.skipsZones);
      if (action === null) continue;
      const end = options.findIndex(({ name }) => /^(?:-[jg]|--jump|--goto)$/.test(name));
      const conditions = options
        .filter(({ name }, at) => at < end || /^-[sdip]$/.test(name))
        .map((option) => readCondition(option, action, listing.ipsets));
      const name = chain?.values[0] ?? "";
      if (!chains.has(name)) chains.set(name, []);
      chains.get(name)?.push({ text: `${start} ${line}`, conditions, action });
    }
    return ["PREROUTING", "INPUT"].map((name): Filter => {
      const drops = lines.some((line) => line.startsWith(`:${name} DROP`));
      const rules = withPolicy(chains.get(name) ?? [], drops ? `${start} -P ${name} DROP` : null);
      return [
        { text: "", conditions: [() => family], action: { kind: "jump", rules: () => rules } },
      ];
    });
  });
}

function parseOptions(line: string): readonly Option[] {
  const options: Option[] = [];
  let [module, isNegated] = ["", false];
  for (const word of line.match(/"(?:\\.|[^"\\])*"|'[^']*'|\S+/g) ?? []) {
    const last = options.at(-1);
    if (word === "!" || word === "'!'") isNegated = true;
    else if (word.startsWith("-")) {
      options.push({ name: word, isNegated, module, values: [] });
      isNegated = false;
    } else if (last?.name === "-m" || last?.name === "--match") {
      module = word;
      options.pop();
    } else last?.values.push(word);
  }
  return options;
}

/** Null for a rule that decides nothing. */
function readAction(
  options: readonly Option[],
  chains: ReadonlyMap<string, readonly Rule[]>,
  skipsZones: boolean,
): Action | null {
  const jump = options.find(({ name }) => /^(?:-[jg]|--jump|--goto)$/.test(name));
  const [target] = jump?.values ?? [];
  if (target === undefined || BAN_LIST.test(target) || FOREIGN_CHAIN.test(target)) return null;
  if (/^(?:DROP|REJECT|TARPIT)$/.test(target)) return { kind: "drop" };
  if (/^(?:ACCEPT|NFQUEUE)$/.test(target) || (skipsZones && FIREWALLD_CHAIN.test(target))) {
    return { kind: "accept" };
  }
  if (target === "RETURN") return { kind: "return" };
  // A target such as LOG is like an empty chain.
  const kind = /^-+g/.test(jump?.name ?? "") ? "goto" : "jump";
  return { kind, rules: () => chains.get(target) ?? [] };
}

function readCondition(option: Option, action: Action, ipsets: string): Condition {
  const condition = readTest(option, ipsets);
  if (condition !== null) return option.isNegated ? not(condition) : condition;
  if (NEUTRAL_MODULE.test(option.module)) return when(() => true);
  return ODD_PACKET_MODULE.test(option.module) ? ofOddPackets(action) : UNKNOWN;
}

/** The test without its negation; null: it is none that is known here. */
function readTest({ name, values }: Option, ipsets: string): Condition | null {
  const [value = "", second = ""] = values;
  const words = value.toUpperCase().split(",");
  const each = (read: (word: string) => Condition) => anyOf(value.split(",").map(read));
  if (NEVER_TRUE.test(name)) return when(() => false);
  if (/^(?:-s|--source|--src|--src-range)$/.test(name)) return each((one) => isFrom(one));
  if (/^(?:-d|--destination|--dst|--dst-range)$/.test(name)) return each((one) => isTo(one));
  if (/^(?:-i|--in-interface)$/.test(name)) return isOnNic(value);
  if (/^(?:-p|--protocol)$/.test(name)) return hasProtocol(value);
  if (/^--(?:dports?|destination-ports?|ports)$/.test(name)) return each((one) => hasPort(one));
  if (/^--(?:sports?|source-ports?)$/.test(name)) return each((one) => hasPort(one, "source"));
  switch (name) {
    case "--state":
    case "--ctstate":
      return when(() => words.includes("NEW"));
    case "--syn":
      return when(() => true);
    case "--tcp-flags":
      return when(() => second === (words.includes("SYN") || value === "ALL" ? "SYN" : "NONE"));
    case "--dst-type":
      return when(() => words.includes("LOCAL"));
    case "--src-type":
    case "--pkt-type":
      return when(() => words.includes("UNICAST"));
    case "--match-set":
      return isInIpset(value, second, ipsets);
    default:
      return null;
  }
}

function isInIpset(name: string, directions: string, ipsets: string): Condition {
  if (BAN_LIST.test(name)) return when(() => false);
  const lines = ipsets.split("\n");
  const type = lines.find((line) => line.startsWith(`create ${name} `))?.split(" ")[2];
  if (type === undefined) return UNKNOWN;
  // An entry that expires is a ban, or a pass for one visitor.
  const entries = lines.filter(
    (one) => one.startsWith(`add ${name} `) && !/ timeout [1-9]/.test(one),
  );
  const hasAddress = directions.startsWith("dst") ? isTo : isFrom;
  const isIn = (some: readonly string[]): Condition =>
    anyOf(
      some
        .map((line) => line.split(" ")[2] ?? "")
        .map((entry) => (type === "bitmap:port" ? hasPort(entry) : isInEntry(entry, hasAddress))),
    );
  const isException = (line: string): boolean => line.includes(" nomatch");
  return allOf([
    isIn(entries.filter((line) => !isException(line))),
    not(isIn(entries.filter(isException))),
  ]);
}
