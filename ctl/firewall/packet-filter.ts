/**
 * One form for the rules of firewalld, nftables and iptables, and the answer to one question: from
 * which addresses does the first packet of a connection get in?
 *
 * All addresses pass through the rules together, as a set. A rule with a condition that cannot be
 * judged sends them both ways, so the answer is a lower and an upper bound.
 */
import { assertNever } from "../../base/index.ts";
import {
  type AddressSet,
  complement,
  EVERYBODY,
  intersect,
  isSubset,
  NOBODY,
  parseAddressSet,
  subtract,
  unite,
} from "./address-sets.ts";

/** The kernel refuses chains that are nested deeper. */
const DEPTH_MAX = 16;
/** The source port of a client: one of the ephemeral range. */
export const CLIENT_PORT = 50_000;
/** Names of the chains, sets and tables in which programs keep their temporary bans. */
export const BAN_LIST = /\b(?:f2b|fail2ban|crowdsec|sshguard)/i;
const PORT_NAMES: Readonly<Record<string, number>> = { http: 80, www: 80, https: 443, ssh: 22 };
const PROTOCOL_NAMES: Readonly<Record<string, string>> = { 2: "igmp", 6: "tcp", 17: "udp" };

export interface Packet {
  readonly nic: string;
  /** Null: it may be any address of the host. */
  readonly to: string | null;
  readonly protocol: string;
  /** Null: the protocol has no ports. */
  readonly port: number | null;
}

/** The senders for which a condition holds; null: that is not known. */
export type Condition = (packet: Packet) => AddressSet | null;

export type Action =
  | { readonly kind: "accept" | "drop" | "return" }
  | { readonly kind: "jump" | "goto"; readonly rules: () => readonly Rule[] };

export interface Rule {
  /**
   * The rule for people; "": it is not worth showing. Only those of firewalld are commands, because
   * a pasted part of another ruleset could lock the operator out.
   */
  readonly text: string;
  readonly conditions: readonly Condition[];
  readonly action: Action;
  /** Of firewalld: the kind of entry, and whether it applies to certain ports only. */
  readonly isRichRule?: boolean;
  readonly namesPort?: boolean;
}

/** Rules that a packet has to pass. It passes if it reaches their end. */
export type Filter = readonly Rule[];

export interface Admission {
  readonly surely: AddressSet;
  readonly possibly: AddressSet;
  /** The rules that have decided, in the filters that keep somebody out. */
  readonly rules: readonly Rule[];
}

export const UNKNOWN: Condition = () => null;

/** Judges a packet from each of `senders`. A rule that drops only `banned` ones is left out. */
export function admit(
  filters: readonly Filter[],
  packet: Packet,
  senders: AddressSet,
  banned = NOBODY,
): Admission {
  const all = filters.map((filter) => {
    const walk: Walk = { packet, banned, accepted: [], dropped: [], rules: [] };
    const passed = walkChain(walk, filter, senders, 0);
    return { ...walk, passed: unite([passed, ...walk.accepted]) };
  });
  return {
    surely: subtract(senders, unite(all.flatMap(({ dropped }) => dropped))),
    possibly: all.reduce((left, { passed }) => intersect(left, passed), senders),
    rules: all.flatMap(({ dropped, rules }) => (dropped.length > 0 ? rules : [])),
  };
}

/** `need` is a port such as "443/udp", or a protocol such as "igmp". */
export function packetFor(need: string, nic: string, to: string | null): Packet {
  const [first = "", protocol] = need.split("/");
  return { nic, to, protocol: protocol ?? first, port: protocol ? Number(first) : null };
}

/** A base chain. `policy` is the text of a policy that drops; null: it accepts. */
export function withPolicy(rules: readonly Rule[], policy: string | null): Filter {
  const chain: Rule = { text: "", conditions: [], action: { kind: "jump", rules: () => rules } };
  return policy === null ? [chain] : [chain, always("drop", policy)];
}

export function always(kind: "accept" | "drop", text: string): Rule {
  return { text, conditions: [], action: { kind } };
}

/** A condition that is the same for all senders. */
export function when(holds: (packet: Packet) => boolean): Condition {
  return (packet) => (holds(packet) ? EVERYBODY : NOBODY);
}

/**
 * A test for malformed packets or for attacks, such as one of the length or the reverse path. It
 * does not tell one client from another, so it is decided in favour of the client.
 */
export function ofOddPackets({ kind }: Action): Condition {
  return when(() => kind === "accept" || kind === "return");
}

export function not(condition: Condition): Condition {
  return (packet) => {
    const senders = condition(packet);
    return senders && complement(senders);
  };
}

export function anyOf(conditions: readonly Condition[]): Condition {
  return (packet) => {
    const all = conditions.map((condition) => condition(packet));
    const known = unite(all.filter((one) => one !== null));
    return all.includes(null) && !isSubset(EVERYBODY, known) ? null : known;
  };
}

export function allOf(conditions: readonly Condition[]): Condition {
  return (packet) => {
    const { senders, isSure } = match(conditions, packet);
    return isSure || senders.length === 0 ? senders : null;
  };
}

export function isFrom(network: string): Condition {
  const senders = parseAddressSet(network);
  return () => senders;
}

export function isTo(network: string): Condition {
  const addresses = parseAddressSet(network);
  return ({ to }) => {
    const own = to === null ? null : parseAddressSet(to);
    return own && addresses && (isSubset(own, addresses) ? EVERYBODY : NOBODY);
  };
}

/** A final `+` or `*` stands for any ending. */
export function isOnNic(pattern: string): Condition {
  const start = /^(.*)[+*]$/.exec(pattern)?.[1];
  return when(({ nic }) => (start === undefined ? nic === pattern : nic.startsWith(start)));
}

export function hasProtocol(name: string): Condition {
  const wanted = PROTOCOL_NAMES[name] ?? name.toLowerCase();
  return when(({ protocol }) => wanted === protocol || wanted === "all");
}

/** `ports` is a port or a range, with `-` or `:`. */
export function hasPort(ports: string, side: "source" | "destination" = "destination"): Condition {
  const numberOf = (word: string): number => PORT_NAMES[word] ?? Number(word);
  const [first = "", last = first] = ports.split(/[-:]/);
  const [low, high] = [numberOf(first), numberOf(last || "65535")];
  if (Number.isNaN(low + high)) return UNKNOWN;
  return when(({ port }) => {
    const own = side === "source" ? CLIENT_PORT : port;
    return port !== null && own !== null && low <= own && own <= high;
  });
}

/** An entry of an ipset: a network, perhaps with `,PORT` or `,PROTOCOL:PORT`. */
export function isInEntry(entry: string, hasAddress = isFrom): Condition {
  const [network = "", ...rest] = entry.split(",");
  if (rest.length === 0) return hasAddress(network);
  const [, protocol = "tcp", ports] = /^(?:(\w+):)?([\d-]+)$/.exec(rest.join()) ?? [];
  if (ports === undefined) return UNKNOWN;
  return allOf([hasAddress(network), hasProtocol(protocol), hasPort(ports)]);
}

interface Walk {
  readonly packet: Packet;
  readonly banned: AddressSet;
  readonly accepted: AddressSet[];
  readonly dropped: AddressSet[];
  readonly rules: Rule[];
}

/** Returns the senders that come back from the chain undecided. */
function walkChain(walk: Walk, rules: Filter, entering: AddressSet, depth: number): AddressSet {
  const returned: AddressSet[] = [];
  let flow = entering;
  for (const rule of depth > DEPTH_MAX ? [] : rules) {
    const { action } = rule;
    const { senders, isSure } = match(rule.conditions, walk.packet);
    const hit = intersect(flow, senders);
    if (hit.length === 0 || (action.kind === "drop" && isSubset(senders, walk.banned))) continue;
    const isDecision = action.kind === "accept" || action.kind === "drop";
    if (isDecision || !isSure || !isSubset(flow, hit)) walk.rules.push(rule);
    if (isSure) flow = subtract(flow, hit);
    switch (action.kind) {
      case "accept":
        walk.accepted.push(hit);
        break;
      case "drop":
        walk.dropped.push(hit);
        break;
      case "return":
        returned.push(hit);
        break;
      case "goto":
        returned.push(walkChain(walk, action.rules(), hit, depth + 1));
        break;
      case "jump":
        flow = unite([flow, walkChain(walk, action.rules(), hit, depth + 1)]);
        break;
      default:
        assertNever(action);
    }
  }
  return unite([flow, ...returned]);
}

function match(conditions: readonly Condition[], packet: Packet) {
  let [senders, isSure] = [EVERYBODY, true];
  for (const condition of conditions) {
    if (senders.length === 0) break;
    const found = condition(packet);
    if (found === null) isSure = false;
    else senders = intersect(found, senders);
  }
  return { senders, isSure };
}
