/**
 * Reads zones, policies and rich rules from `firewall-cmd`. The kernel's ruleset would not do,
 * because it shows neither the permanent configuration nor the zone in which to open a port.
 */
import { compareText } from "../../base/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import { commandLine } from "../command-line.ts";
import { type AddressSet, IPV4, IPV6, isSubset } from "./address-sets.ts";
import {
  allOf,
  always,
  anyOf,
  BAN_LIST,
  type Condition,
  type Filter,
  hasPort,
  hasProtocol,
  isFrom,
  isInEntry,
  isTo,
  not,
  packetFor,
  type Rule,
  UNKNOWN,
  when,
} from "./packet-filter.ts";

/** Output of `firewall-cmd`; null: it failed. */
export type AskFirewall = (words: readonly string[]) => Promise<string | null>;

/** A zone, policy, service or ipset, as `firewall-cmd` lists it. */
export interface Listed {
  readonly name: string;
  readonly rules: readonly string[];
  readonly words: (key: string) => readonly string[];
}

/** The running or the permanent configuration. */
export interface FirewalldConfig {
  /** The words that select it in a command: none, or `--permanent`. */
  readonly when: readonly string[];
  readonly zones: readonly Listed[];
  readonly policies: readonly Listed[];
  /** The services and ipsets that are in use, by `service NAME` and `ipset NAME`. */
  readonly named: ReadonlyMap<string, Listed>;
  readonly zoneOfNic: (nic: string) => Listed | undefined;
  /** True if the interface's zone gets the packets that their source's zone leaves undecided. */
  readonly hasZoneDrifting: boolean;
}

export function hasZoneDrifting(): boolean {
  return /^AllowZoneDrifting=yes/m.test(readText("/etc/firewalld/firewalld.conf"));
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

/** The running and the permanent configuration for these interfaces; none without firewalld. */
export async function readFirewalld(
  ask: AskFirewall,
  nics: readonly string[],
  isDrifting: boolean,
): Promise<readonly FirewalldConfig[]> {
  const list = async (...words: readonly string[]) => parseListing(await ask(words));
  const [defaultZone, ...listings] = await Promise.all([
    ask(["--get-default-zone"]),
    ...[[], ["--permanent"]].map(async (when) => {
      const [zones, policies] = await Promise.all([
        list(...when, "--list-all-zones"),
        list(...when, "--list-all-policies"),
      ]);
      return { when, zones, policies };
    }),
  ]);
  const running = listings[0]?.zones ?? [];
  if (running.length === 0) return [];
  // NetworkManager assigns interfaces, so the permanent configuration does not name them.
  const nameOfZone = (nic: string) =>
    running.find(({ words }) => words("interfaces").some((one) => coversNic(one, nic)))?.name ??
    defaultZone;
  const configs = listings.map(async ({ when, zones, policies }) => {
    const used = zones.filter(
      ({ name, words }) =>
        words("sources").length > 0 || nics.some((nic) => nameOfZone(nic) === name),
    );
    const named = await readNamed([...used, ...policies.filter(isForHost)], when, list);
    const zoneOfNic = (nic: string) => zones.find(({ name }) => name === nameOfZone(nic));
    return { when, zones, policies, named, zoneOfNic, hasZoneDrifting: isDrifting };
  });
  return Promise.all(configs);
}

/** The zone that gets the packets of a sender; undefined: the listing has none. */
export function findZone(config: FirewalldConfig, nic: string, sender: AddressSet) {
  const hasSender = (source: string): boolean =>
    isSubset(sender, isFromSource(source, config)(packetFor("", nic, null)) ?? []);
  return listBindings(config, nic).find(({ source }) => source === "" || hasSender(source))?.zone;
}

/** True if the zone's own services, ports or protocols cover a port such as "443/tcp". */
export function listsPort(config: FirewalldConfig, zone: Listed, need: string): boolean {
  const packet = packetFor(need, "", null);
  return listAllowed(zone, config).some(({ condition }) => condition(packet)?.length);
}

/** All that a packet from this interface meets. The text of a rule is the command that adds it. */
export function filterOf(config: FirewalldConfig, nic: string): Filter {
  return listBindings(config, nic).map(({ zone, source }) => {
    const rules = readZone(zone, config, config.hasZoneDrifting && source !== "");
    return {
      text: source && commandOf(config, `--zone=${zone.name}`, `--add-source=${source}`),
      conditions: source === "" ? [] : [isFromSource(source, config)],
      action: { kind: "jump", rules: () => rules },
    };
  });
}

/** The zones in the order in which they are tried. The source "" stands for the interface. */
function listBindings({ zones, zoneOfNic }: FirewalldConfig, nic: string) {
  const bySource = zones
    .toSorted((a, b) => compareText(a.name, b.name))
    .flatMap((zone) => zone.words("sources").map((source) => ({ zone, source })));
  const own = zoneOfNic(nic);
  const rankOf = ({ zone, source }: (typeof bySource)[number]): number =>
    source === "" && !zone.words("interfaces").some((one) => coversNic(one, nic))
      ? Number.MAX_SAFE_INTEGER
      : Number(zone.words("ingress-priority")[0] ?? 0);
  const all = [...bySource, ...(own === undefined ? [] : [{ zone: own, source: "" }])];
  return all.toSorted((a, b) => rankOf(a) - rankOf(b));
}

/** Policies stand before and after the zone's own rules, by the sign of their priority. */
function readZone(zone: Listed, config: FirewalldConfig, mayDrift: boolean): readonly Rule[] {
  const priorityOf = ({ words }: Listed): number => Number(words("priority")[0] ?? -1);
  const policies = config.policies
    .filter(isForHost)
    .filter(({ words }) => words("ingress-zones").some((one) => [zone.name, "ANY"].includes(one)))
    .toSorted((a, b) => priorityOf(a) - priorityOf(b));
  const readPolicy = (one: Listed) => [
    ...readEntries(one, `--policy=${one.name}`, config),
    ...readTarget(one, "policy"),
  ];
  const drifts = mayDrift && zone.words("target").includes("default");
  return [
    ...policies.filter((one) => priorityOf(one) < 0).flatMap(readPolicy),
    ...readEntries(zone, `--zone=${zone.name}`, config),
    ...policies.filter((one) => priorityOf(one) >= 0).flatMap(readPolicy),
    ...(drifts ? [] : readTarget(zone, "zone")),
  ];
}

function readTarget({ name, words }: Listed, kind: "zone" | "policy"): readonly Rule[] {
  const [target = kind === "zone" ? "default" : "CONTINUE"] = words("target");
  if (target === "CONTINUE") return [];
  const start = `# ${kind} ${name} of firewalld`;
  return target === "ACCEPT"
    ? [always("accept", `${start} accepts all ports`)]
    : [always("drop", `${start} blocks the rest`)];
}

/** firewalld's order: rich rules by priority; at priority 0 denials, then all that is allowed. */
function readEntries(listed: Listed, place: string, config: FirewalldConfig): readonly Rule[] {
  const rich = listed.rules.flatMap((text) => {
    const rule = readRichRule(text, config);
    if (rule === null) return [];
    const priority = Number(/\bpriority="(-?\d+)"/.exec(text)?.[1] ?? 0);
    const shown = `${commandOf(config, place)} --add-rich-rule=${commandLine([text])}`;
    const rank = 2 * priority + (rule.action.kind === "accept" ? 1 : 0);
    return [{ rank, rule: { ...rule, text: shown } }];
  });
  const allowed = listAllowed(listed, config).map(({ entry, condition }) => {
    const rule = always("accept", commandOf(config, place, `--add-${entry}`));
    return { rank: 1, rule: { ...rule, conditions: [condition], namesPort: true } };
  });
  return [...rich, ...allowed].toSorted((a, b) => a.rank - b.rank).map(({ rule }) => rule);
}

/** The services, ports and protocols of a zone, policy or service. */
function listAllowed({ words }: Listed, config: FirewalldConfig) {
  const each = (kind: string, values: readonly string[], read: (value: string) => Condition) =>
    values.map((value) => ({ entry: `${kind}=${value}`, condition: read(value) }));
  return [
    ...each("service", [...words("services"), ...words("includes")], (one) => isFor(one, config)),
    ...each("port", words("ports"), (one) => hasPortEntry(one, "destination")),
    ...each("source-port", words("source-ports"), (one) => hasPortEntry(one, "source")),
    ...each("protocol", words("protocols"), hasProtocol),
  ];
}

/** Null for a rule that neither accepts nor denies. See firewalld.richlanguage(5). */
function readRichRule(text: string, config: FirewalldConfig): Omit<Rule, "text"> | null {
  const bare = text.replace(/"[^"]*"/g, "");
  const action = / (accept|reject|drop)\b/.exec(bare)?.[1];
  if (action === undefined || / icmp-type /.test(bare)) return null;
  const family = /\bfamily="ipv(\d)"/.exec(text)?.[1];
  const ends = [...text.matchAll(/ (source|destination)\s+(NOT\s+)?(\w+)="([^"]*)"/g)].map(
    ([, end, negation, kind, value = ""]) => {
      const hasAddress = end === "source" ? isFrom : isTo;
      const isIn = kind === "ipset" ? isInIpset(value, config, hasAddress) : hasAddress(value);
      return negation === undefined ? isIn : not(isIn);
    },
  );
  const subject = readSubject(text, config);
  // A denial with a limit lets the packets above that limit go on.
  const isLimited = / (?:reject|drop)\b.* limit /.test(bare);
  return {
    conditions: [
      ...(subject === null ? [] : [subject]),
      ...(family === undefined ? [] : [() => (family === "4" ? IPV4 : IPV6)]),
      ...ends,
      ...(isLimited ? [UNKNOWN] : []),
    ],
    action: { kind: action === "accept" ? "accept" : "drop" },
    isRichRule: true,
    namesPort: subject !== null,
  };
}

/** Null: the rule applies to every service, port and protocol. */
function readSubject(rule: string, config: FirewalldConfig): Condition | null {
  const service = / service name="([^"]*)"/.exec(rule)?.[1];
  if (service !== undefined) return isFor(service, config);
  const [, isSource, port, protocol] =
    / (source-)?port port="([^"]*)" protocol="(\w+)"/.exec(rule) ?? [];
  if (port !== undefined) {
    return hasPortEntry(`${port}/${protocol}`, isSource ? "source" : "destination");
  }
  const named = / protocol value="([^"]*)"/.exec(rule)?.[1];
  return named === undefined ? null : hasProtocol(named);
}

function isFor(name: string, config: FirewalldConfig): Condition {
  const service = config.named.get(`service ${name}`);
  if (service === undefined) return UNKNOWN;
  // Without its own name, a service that includes itself ends.
  const named = new Map([...config.named].filter(([, one]) => one !== service));
  return anyOf(listAllowed(service, { ...config, named }).map(({ condition }) => condition));
}

/** `entry` is a port or a range of ports: "5405/udp", "5405-5412/udp". */
function hasPortEntry(entry: string, side: "source" | "destination"): Condition {
  const [ports = "", protocol = ""] = entry.split("/");
  return allOf([hasProtocol(protocol), hasPort(ports, side)]);
}

/** A source of a zone: a network, `ipset:NAME`, or a MAC address, which cannot be judged. */
function isFromSource(source: string, config: FirewalldConfig): Condition {
  return source.startsWith("ipset:") ? isInIpset(source.slice(6), config, isFrom) : isFrom(source);
}

function isInIpset(name: string, config: FirewalldConfig, hasAddress: typeof isFrom): Condition {
  if (BAN_LIST.test(name)) return when(() => false);
  const entries = config.named.get(`ipset ${name}`)?.words("entries");
  return entries === undefined ? UNKNOWN : anyOf(entries.map((one) => isInEntry(one, hasAddress)));
}

/** Asks for the services and ipsets that these entries use, and for those that they include. */
async function readNamed(
  users: readonly Listed[],
  when: readonly string[],
  list: (...words: readonly string[]) => Promise<readonly Listed[]>,
): Promise<ReadonlyMap<string, Listed>> {
  const named = new Map<string, Listed>();
  const asked = new Set<string>();
  const read = async (kind: string, name: string): Promise<void> => {
    if (asked.has(`${kind} ${name}`)) return;
    asked.add(`${kind} ${name}`);
    const query = `--info-${kind}=${name}`;
    // Services seldom differ between the two configurations, and each query takes half a second.
    const [running] = kind === "service" ? await list(query) : [];
    const [found] = running === undefined ? await list(...when, query) : [running];
    if (found === undefined) return;
    named.set(`${kind} ${name}`, found);
    await visit(found);
  };
  const visit = ({ words, rules }: Listed): Promise<unknown> => {
    const text = [...words("sources"), ...rules].join(" ");
    const find = (pattern: RegExp) => [...text.matchAll(pattern)].map(([, name = ""]) => name);
    const services = [...words("services"), ...words("includes"), ...find(/service name="(.*?)"/g)];
    return Promise.all([
      ...services.map((name) => read("service", name)),
      ...find(/ipset(?::|=")([^\s"]+)/g).map((name) => read("ipset", name)),
    ]);
  };
  await Promise.all(users.map(visit));
  return named;
}

function isForHost({ words }: Listed): boolean {
  return words("egress-zones").includes("HOST") && !words("disable").includes("yes");
}

function coversNic(pattern: string, nic: string): boolean {
  return pattern.endsWith("+") ? nic.startsWith(pattern.slice(0, -1)) : pattern === nic;
}

function commandOf({ when }: FirewalldConfig, ...words: readonly string[]): string {
  return commandLine(["firewall-cmd", ...when, ...words]);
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
