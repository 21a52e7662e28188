/** Derives from the drain record what the kernel should have. */
import { existsSync } from "node:fs";
import { assertNever, groupBy } from "../../base/index.ts";
import { type AddressEntry, RULE_KINDS, type RuleSpec } from "../drain-port.ts";
import {
  DRAIN_TABLE,
  familyOf,
  type Ruleset,
  renderArrivals,
  renderDrain,
  renderForwarding,
  renderOpenings,
  renderSilence,
  renderTunnelFilter,
  renderTunnelSenders,
  SENDERS_TABLE,
  silenceFamily,
} from "../nft/index.ts";
import { type DrainRecord, digestOf, type KernelObject } from "./drain-record.ts";
import { tunnelNic } from "./tunnel-link.ts";

export interface Wanted {
  /** Its key in `DrainRecord.installed`. For a table, that is its name. */
  readonly id: string;
  readonly object: KernelObject;
  /** It is installed again when this changes. */
  readonly version: string;
  readonly render?: () => Omit<Ruleset, "table">;
  /** True for a table that holds no state, and so can be loaded again after a flush. */
  readonly isRestorable?: boolean;
  /** The tables without which it must not exist. */
  readonly needs?: readonly string[];
}

/** Names the tables of new rules. They are shared, because a table costs time for each packet. */
export function assignTables(record: DrainRecord, atMs: number): DrainRecord["addresses"] {
  const fresh = Object.entries(record.addresses).flatMap(([key, entry]) =>
    listRules(entry).flatMap(({ table, ip, spec }) =>
      table === "" && spec !== null ? [{ key, ip, spec }] : [],
    ),
  );
  const addresses = { ...record.addresses };
  for (const [, group] of groupBy(fresh, ({ ip, spec }) => familyOf(ip) + JSON.stringify(spec))) {
    const digest = digestOf(group.map(({ key }) => key).join());
    for (const { key, ip, spec } of group) {
      const table = `${tableFamily(spec, ip)} lb_handover_${spec.kind}_${digest}`;
      addresses[key] = { ...addresses[key], [spec.kind]: { spec, ip, table, atMs } };
    }
  }
  return addresses;
}

/** Everything but the settings. Rules that have no table yet are left out. */
export function listWanted(record: DrainRecord): readonly Wanted[] {
  const entries = Object.values(record.addresses);
  return [
    ...listTables(entries),
    ...listHostTables(entries, record.peerIps),
    ...Object.entries(record.addresses).flatMap(([key, entry]) => listOwn(key, entry)),
  ];
}

/** The id of the routing of a drain. */
export function parkedId(drain: { readonly ip: string; readonly beganAtMs: number }): string {
  return `parked ${drain.ip} ${drain.beganAtMs}`;
}

function listRules(entry: AddressEntry) {
  return RULE_KINDS.flatMap((kind) => entry[kind] ?? []);
}

function listTables(entries: readonly AddressEntry[]): readonly Wanted[] {
  return [...groupBy(entries.flatMap(listRules), ({ table }) => table)].flatMap(([table, all]) => {
    const [first] = all;
    if (first === undefined || table === "") return [];
    const { spec, atMs } = first;
    const kept: Wanted = { id: table, object: { kind: "table", table }, version: String(atMs) };
    if (spec === null) return kept;
    const ips = all.map(({ ip }) => ip);
    const isRestorable = spec.kind === "tunnel" || spec.kind === "arrived";
    return { ...kept, render: () => renderRules(spec, ips), isRestorable };
  });
}

/** The tables of which a host has one. */
function listHostTables(entries: readonly AddressEntry[], peerIps: readonly string[]) {
  const tableOf = (table: string, version: string, render: () => Ruleset): Wanted => {
    return { id: table, object: { kind: "table", table }, version, render, isRestorable: true };
  };
  // Like the counters, this table follows the routing, so that the stop does not wait for nft.
  const drains = entries.flatMap(({ drain, arrived }) => (arrived && drain) ?? []);
  const ips = drains.map(({ ip }) => ip);
  const nics = [...new Set(drains.flatMap((one) => one.nics))];
  const hasTunnel = entries.some(({ tunnel }) => tunnel !== undefined) && peerIps.length > 0;
  return [
    nics.length > 0 ? [tableOf(DRAIN_TABLE, `${ips} ${nics}`, () => renderDrain(ips, nics))] : [],
    hasTunnel ? [tableOf(SENDERS_TABLE, `${peerIps}`, () => renderTunnelSenders(peerIps))] : [],
  ].flat();
}

function listOwn(key: string, { from, tunnel, drain }: AddressEntry): readonly Wanted[] {
  const wanted: Wanted[] = [];
  if (from?.spec && from.table !== "") {
    const { table, ip } = from;
    wanted.push({ id: `${table} ${ip}`, object: { kind: "element", table, ip }, version: "" });
  }
  if (tunnel !== undefined) {
    const [nic, peerIp] = [
      tunnelNic(key),
      tunnel.spec?.kind === "tunnel" ? tunnel.spec.peerIp : "",
    ];
    const [version, needs] = [String(tunnel.atMs), [tunnel.table, SENDERS_TABLE]];
    wanted.push({ id: nic, object: { kind: "tunnel", nic, peerIp }, version, needs });
  }
  if (drain !== undefined) {
    const { ip, nics, limitMs } = drain;
    wanted.push({
      id: parkedId(drain),
      object: { kind: "parked", ip, nics, limitMs },
      version: "",
    });
  }
  return wanted;
}

function tableFamily({ kind }: RuleSpec, ip: string): string {
  if (kind === "silent") return silenceFamily(ip);
  if (kind === "opened") return familyOf(ip);
  return kind === "tunnel" ? "inet" : "netdev";
}

function renderRules(spec: RuleSpec, ips: readonly string[]): Omit<Ruleset, "table"> {
  switch (spec.kind) {
    case "silent":
      return { lines: renderSilence(ips, spec) };
    case "from":
      return renderForwarding(ips, spec);
    case "opened":
      return renderOpenings(ips, spec.forMs);
    case "tunnel":
      return renderTunnelFilter(spec.nic, ips[0] ?? "");
    case "arrived": {
      const nics = spec.nics.filter((nic) => existsSync(`/sys/class/net/${nic}`));
      return renderArrivals(ips, nics);
    }
    default:
      return assertNever(spec);
  }
}
