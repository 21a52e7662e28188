/**
 * The one record of this host's planned moves: what drains, from where, and until when. Rules,
 * routes, tunnels and settings are derived from it. Its file outlives an agent, but not a boot.
 * All times are by `sinceBootMs`.
 */
import { createHash } from "node:crypto";
import { mkdirSync, renameSync, rmSync, writeFileSync } from "node:fs";
import { dirname } from "node:path";
import { asObject, isObject, type PoolState, parseJson, rememberByText } from "../../base/index.ts";
import type { AddressEntry, Parked, RunningDrain } from "../drain-port.ts";
import { readText } from "../host-checks/read-files.ts";

export const DRAIN_FORMAT = 2;

/** Something in the kernel, with all that is needed to remove it. */
export type KernelObject =
  | { readonly kind: "table"; readonly table: string }
  /** An address in a forwarding table, which may outlast it. */
  | { readonly kind: "element"; readonly table: string; readonly ip: string }
  | { readonly kind: "tunnel"; readonly nic: string; readonly peerIp: string }
  | ({ readonly kind: "parked" } & Parked);

/** The settings of the kernel that a drain has changed. */
export interface BorrowedSettings {
  /** Sysctls that were 0, each with the value that was written. */
  readonly borrowed: Readonly<Record<string, string>>;
  /** The ports added to `ip_local_reserved_ports`, and its value afterwards; null: not known. */
  readonly reserved: readonly number[];
  readonly reservedText: string | null;
}

/** The whole record. */
export interface DrainRecord extends BorrowedSettings {
  /** By `digestOf` the resource, which also names its tables and its tunnel. */
  readonly addresses: Readonly<Record<string, AddressEntry>>;
  /** By server: the state of the reload that makes its pooled connections leave. */
  readonly pools: Readonly<Record<string, PoolState>>;
  /** The senders that tunnels admit. */
  readonly peerIps: readonly string[];
  /** The ports from which the old host has connections to backends. */
  readonly peerPorts: readonly number[];
  /** All that may be in the kernel. The version is null while a change has not been confirmed. */
  readonly installed: Readonly<
    Record<string, { readonly object: KernelObject; readonly version: string | null }>
  >;
}

export const EMPTY_RECORD: DrainRecord = {
  addresses: {},
  pools: {},
  peerIps: [],
  peerPorts: [],
  installed: {},
  borrowed: {},
  reserved: [],
  reservedText: null,
};

/** Null if there is none in this format, or one of its members has another type. */
export function readDrainRecord(path: string): DrainRecord | null {
  const { format, ...stored } = asObject(parseJson(readText(path)));
  const record = { ...EMPTY_RECORD, ...stored };
  const { addresses, pools, installed, borrowed, peerIps, peerPorts, reserved } = record;
  const isWhole =
    [addresses, pools, installed, borrowed].every(isObject) &&
    [peerIps, peerPorts, reserved].every(Array.isArray);
  return format === DRAIN_FORMAT && isWhole ? record : null;
}

/** A record with nothing to undo has no file. May throw. */
export function writeDrainRecord(path: string, record: DrainRecord): void {
  const { addresses, installed, borrowed, reserved } = record;
  if ([addresses, installed, borrowed, reserved].every((all) => Object.keys(all).length === 0)) {
    rmSync(path, { force: true });
    return;
  }
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(`${path}.new`, JSON.stringify({ format: DRAIN_FORMAT, ...record }), {
    mode: 0o644,
  });
  renameSync(`${path}.new`, path);
}

/** The addresses that drain on this host. */
export function listDraining({ addresses }: DrainRecord): readonly RunningDrain[] {
  return Object.values(addresses).flatMap(({ drain }) => drain ?? []);
}

/** The addresses whose old connections this host forwards until the core stops it. */
export function listForwarding({ addresses }: DrainRecord) {
  return Object.values(addresses).flatMap(({ forwarding }) => forwarding ?? []);
}

/** A name that nft and `ip link` accept, whatever characters the ids of resources have. */
export const digestOf = rememberByText((ids) =>
  createHash("sha256").update(ids).digest("hex").slice(0, 12),
);

/** Monotonic milliseconds, the same for all processes of the host. */
export function sinceBootMs(): number {
  return Number(process.hrtime.bigint()) / 1e6;
}
