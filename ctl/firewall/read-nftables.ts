/** Reads the ruleset of nftables from its JSON form, which libnftables-json(5) describes. */
import { asList, asObject, isObject, parseJson } from "../../base/index.ts";
import { IPV4, IPV6 } from "./address-sets.ts";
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
  isOnNic,
  isTo,
  not,
  ofOddPackets,
  type Rule,
  UNKNOWN,
  when,
  withPolicy,
} from "./packet-filter.ts";

type Json = Readonly<Record<string, unknown>>;

const HOOKS = ["ingress", "prerouting", "input"];
const OWN_TABLE = /^lb_(?:cluster|handover|probe|owners)_/;
const ODD_PACKET_FIELD =
  /^(?:tcp option|exthdr|ip option|fib oif|meta length|\w+ (?:frag-off|ttl|hoplimit|\w*length))/;
const ALWAYS = when(() => true);

/** The values that these fields have in the first packet of a connection. */
const FIXED_FIELDS: Readonly<Record<string, readonly string[]>> = {
  "ct state": ["new"],
  "ct status": [],
  "ct direction": ["original"],
  "tcp flags": ["syn"],
  "meta pkttype": ["host", "unicast"],
  "fib type daddr": ["local"],
  "fib type saddr": ["unicast"],
};

export interface NftListing {
  /** The output of `nft --json list ruleset`. */
  readonly json: string;
  /** That of `nft --handle list ruleset`, for the texts of the rules. */
  readonly text: string;
  /** True for a chain that is judged from the listing of firewalld or iptables. */
  readonly isReadElsewhere: (family: string, table: string, chain: string) => boolean;
}

interface Table {
  readonly sets: readonly Json[];
  readonly rulesOf: (chain: string) => readonly Rule[];
}

export function readNftables({ json, text, isReadElsewhere }: NftListing): readonly Filter[] {
  const entries = asList(asObject(parseJson(json))["nftables"]).map(asObject);
  const texts = readTexts(text);
  return entries.flatMap(({ table: head }) => {
    const { family, name, flags } = asObject(head);
    if (typeof family !== "string" || typeof name !== "string" || family === "bridge") return [];
    if (OWN_TABLE.test(name) || BAN_LIST.test(name) || String(flags).includes("dormant")) return [];
    const partsOf = (kind: string): readonly Json[] =>
      entries
        .map((entry) => entry[kind])
        .filter(isObject)
        .filter((part) => part["family"] === family && part["table"] === name);
    const chains = new Map(partsOf("chain").map((one): [unknown, Rule[]] => [one["name"], []]));
    const table: Table = {
      sets: [...partsOf("set"), ...partsOf("map")],
      rulesOf: (chain) => (BAN_LIST.test(chain) ? [] : (chains.get(chain) ?? [])),
    };
    for (const { chain, handle, expr } of partsOf("rule")) {
      const own = texts.get(`${family} ${name} ${handle}`) ?? `... # handle ${handle}`;
      const rules = readRule(asList(expr).map(asObject), table);
      const shown = `nftables, ${family} ${name} ${chain}: ${own}`;
      chains.get(chain)?.push(...rules.map((rule) => ({ ...rule, text: shown })));
    }
    return partsOf("chain")
      .filter(({ type, hook }) => type === "filter" && HOOKS.includes(String(hook)))
      .filter((chain) => !isReadElsewhere(family, name, String(chain["name"])))
      .map((chain) => readBaseChain(chain, table));
  });
}

/** The text of each rule by family, table and handle. */
function readTexts(listing: string): ReadonlyMap<string, string> {
  const texts = new Map<string, string>();
  let table = "";
  for (const line of listing.split("\n")) {
    table = /^table (\S+ \S+)/.exec(line)?.[1] ?? table;
    const [rule = "", handle] = line.split(" # handle ");
    if (handle !== undefined) texts.set(`${table} ${handle}`, rule.trim());
  }
  return texts;
}

function readBaseChain({ family, table, name, policy, dev }: Json, { rulesOf }: Table): Filter {
  const drops = policy === "drop" ? `nftables, ${family} ${table} ${name}: policy drop` : null;
  const rules = withPolicy(rulesOf(String(name)), drops);
  const nics = dev === undefined ? ALWAYS : anyOf([dev].flat().map((one) => isOnNic(String(one))));
  const conditions = [hasProtocolOf(String(family)), nics];
  return [{ text: "", conditions, action: { kind: "jump", rules: () => rules } }];
}

/** A verdict map becomes one rule for each of its elements. */
function readRule(statements: readonly Json[], table: Table): readonly Omit<Rule, "text">[] {
  const before = (action: Action) => statements.map((one) => readCondition(one, action, table));
  const vmap = statements.map((one) => one["vmap"]).find(isObject);
  if (vmap === undefined) {
    const action = statements.map((one) => readAction(one, table)).find((one) => one !== null);
    return action === undefined ? [] : [{ conditions: before(action), action }];
  }
  return listElements(vmap["data"], table).flatMap((element) => {
    const [key, verdict] = asList(element);
    const action = readAction(asObject(verdict), table);
    if (action === null) return [];
    const found = readMatch({ op: "==", left: vmap["key"], right: { set: [key] } }, action, table);
    return [{ conditions: [...before(action), found], action }];
  });
}

function readAction(statement: Json, { rulesOf }: Table): Action | null {
  if ("accept" in statement || "queue" in statement) return { kind: "accept" };
  if ("drop" in statement || "reject" in statement) return { kind: "drop" };
  if ("return" in statement) return { kind: "return" };
  const { type, name } = asObject(statement["xt"]);
  if (type === "target" && name === "REJECT") return { kind: "drop" };
  const kind = "goto" in statement ? "goto" : "jump";
  const { target } = asObject(statement[kind]);
  return typeof target === "string" ? { kind, rules: () => rulesOf(target) } : null;
}

function readCondition(statement: Json, action: Action, table: Table): Condition {
  const { match, limit, quota, set, meter, xt } = statement;
  if (isObject(match)) return readMatch(match, action, table);
  // A client stays below every rate. `inv` is the keyword `over`.
  const rate = limit ?? quota ?? statement["ct count"];
  if (rate !== undefined) {
    return isObject(rate) ? when(() => rate["inv"] !== true) : ofOddPackets(action);
  }
  if (xt !== undefined) return asObject(xt)["type"] === "target" ? ALWAYS : UNKNOWN;
  const inner = [asObject(set ?? meter)["stmt"] ?? []].flat();
  return allOf(inner.map((one) => readCondition(asObject(one), action, table)));
}

function readMatch({ op, left, right }: Json, action: Action, table: Table): Condition {
  const [masked = left, mask] = asList(asObject(left)["&"]);
  const parts = asList(asObject(left)["concat"]);
  const fields = (parts.length > 0 ? parts : [masked]).map(nameField);
  const [field = ""] = fields;
  // A test of a header fails for a packet without that header, even a negated test.
  const headers = fields.map((one) => hasProtocolOf(one.split(" ")[0] ?? ""));
  if (ODD_PACKET_FIELD.test(field)) return allOf([...headers, ofOddPackets(action)]);
  const isEqual = (element: unknown): Condition => {
    const value = asObject(asObject(element)["elem"])["val"] ?? element;
    if (mask !== undefined) return hasMaskedBits(field, mask, value);
    const values = parts.length > 0 ? asList(asObject(value)["concat"]) : [value];
    return allOf(fields.map((one, at) => hasValue(one, values[at], String(op))));
  };
  const found = anyOf(listElements(right, table).map(isEqual));
  return allOf([...headers, op === "!=" || op === "!" ? not(found) : found]);
}

/** The words with which nft names a field, such as `ip saddr`. */
function nameField(expression: unknown): string {
  const [kind = "", content] = Object.entries(asObject(expression))[0] ?? [];
  const { protocol, field, key, result, flags } = asObject(content);
  if (kind === "payload") return `${protocol} ${field}`;
  if (kind === "fib") return `fib ${result === "type" ? `type ${[flags].flat()[0]}` : "oif"}`;
  return key === undefined ? kind : `${kind} ${key}`;
}

/** Whether a packet has a header, or belongs to a family. Any other word holds for all. */
function hasProtocolOf(name: string): Condition {
  if (name === "ip" || name === "ipv4") return () => IPV4;
  if (name === "ip6" || name === "ipv6") return () => IPV6;
  const isTransport = /^(?:tcp|udp|udplite|sctp|dccp|icmp|icmpv6|igmp|esp|ah|gre|arp)$/.test(name);
  return isTransport ? hasProtocol(name) : ALWAYS;
}

/** An element that expires or that a rule has added is a ban, or a pass for one visitor. */
function listElements(right: unknown, { sets }: Table): readonly unknown[] {
  if (typeof right !== "string" || !right.startsWith("@")) {
    return [asObject(right)["set"] ?? right].flat();
  }
  const { elem, flags } = sets.find(({ name }) => `@${name}` === right) ?? {};
  if (BAN_LIST.test(right) || String(flags).includes("dynamic")) return [];
  return asList(elem).filter((one) => !("expires" in asObject(asObject(one)["elem"])));
}

function hasValue(field: string, value: unknown, op: string): Condition {
  const text = renderValue(value);
  const fixed = FIXED_FIELDS[field];
  if (fixed !== undefined) {
    const wanted = listBits(value);
    return when(() => wanted.every((one) => fixed.includes(one)));
  }
  const [, side] = /^\w+ ([sd])port$/.exec(field) ?? [];
  if (side !== undefined)
    return hasPort(toRange(op, text), side === "s" ? "source" : "destination");
  if (/^[<>]/.test(op)) return UNKNOWN;
  if (/^ip6? saddr$/.test(field)) return isFrom(text);
  if (/^ip6? daddr$/.test(field)) return isTo(text);
  if (/^meta iif(?:name)?$/.test(field)) return isOnNic(text);
  if (/^(?:meta l4proto|ip protocol|ip6 nexthdr)$/.test(field)) return hasProtocol(text);
  return /^(?:meta nfproto|meta protocol|ether type)$/.test(field) && text.startsWith("ip")
    ? hasProtocolOf(text)
    : UNKNOWN;
}

/** A test such as `tcp flags & (syn | ack) == syn`. */
function hasMaskedBits(field: string, mask: unknown, value: unknown): Condition {
  const own = FIXED_FIELDS[field]?.filter((bit) => listBits(mask).includes(bit));
  const wanted = listBits(value).filter((bit) => bit !== "0");
  return own === undefined ? UNKNOWN : when(() => own.join() === wanted.join());
}

function listBits(value: unknown): readonly string[] {
  const bits = asObject(value)["|"] ?? value;
  return Array.isArray(bits) ? bits.flatMap(listBits) : [String(bits)];
}

function renderValue(value: unknown): string {
  const { prefix, range } = asObject(value);
  if (isObject(prefix)) return `${prefix["addr"]}/${prefix["len"]}`;
  return range === undefined ? String(value) : asList(range).join("-");
}

/** The ports that a comparison with `port` accepts. */
function toRange(op: string, port: string): string {
  const step = op.endsWith("=") ? 0 : 1;
  if (op.startsWith("<")) return `0-${Number(port) - step}`;
  return op.startsWith(">") ? `${Number(port) + step}-65535` : port;
}
