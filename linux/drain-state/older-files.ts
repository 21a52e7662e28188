/**
 * Converts the state of a move that release 0.4.0 or older has left: `drains.json` in format 1,
 * marker files, notes of nft tables, and the alias of the drain's interface.
 */
import { join } from "node:path";
import { asObject, DRAIN_NIC, DRAIN_RECORD_FILE, parseJson } from "../../base/index.ts";
import type { AddressEntry, RunningDrain } from "../drain-port.ts";
import { NONLOCAL_BIND_SYSCTLS } from "../host-checks/local-addresses.ts";
import { listFolder, readText } from "../host-checks/read-files.ts";
import { DRAIN_TABLE } from "../nft/index.ts";
import { type DrainRecord, digestOf, EMPTY_RECORD } from "./drain-record.ts";
import { listWanted } from "./wanted-objects.ts";

const FILE_NAME = /^(handover|nft)-lb_handover_(from|opened|silent)_(\w{12})(-begun|-drain)?$/;

interface FirstFormat {
  readonly draining: readonly RunningDrain[];
  readonly forwarding: readonly string[];
  readonly reserved: readonly number[];
}

const NOTHING: FirstFormat = { draining: [], forwarding: [], reserved: [] };

/** The record, and the files that it replaces. With `resource`, only the files of that one. */
export function readOlderFiles(runFolder: string, resource?: string) {
  const addresses: Record<string, AddressEntry> = {};
  const add = (key: string, more: AddressEntry): void => {
    addresses[key] = { ...addresses[key], ...more };
  };
  const paths: string[] = [];
  const names = listFolder(runFolder);
  for (const name of names) {
    const [, prefix, kind = "", key, suffix] = FILE_NAME.exec(name) ?? [];
    if (key === undefined || (resource !== undefined && key !== digestOf(resource))) continue;
    paths.push(join(runFolder, name));
    const [time, family, table] = readText(join(runFolder, name)).split(" ");
    const atMs = Number(time);
    if (prefix === "nft" && table !== undefined) {
      const rules = { spec: null, ip: "", table: `${family} ${table}`, atMs };
      add(key, { [family === "inet" ? "tunnel" : kind]: rules });
    } else if (prefix === "handover" && suffix !== "-drain") {
      add(key, { handover: { phase: suffix === "-begun" ? "stopping" : "prepared", atMs } });
    }
  }
  const { draining, forwarding, reserved } = resource ? NOTHING : readFirstFormat(runFolder);
  for (const drain of draining) add(digestOf(drain.resource), { drain });
  for (const id of forwarding) add(digestOf(id), { forwarding: { resource: id, problem: "" } });
  const borrowed = resource ? {} : readAlias();
  const record = { ...EMPTY_RECORD, addresses, reserved, peerPorts: reserved, borrowed };
  return { record: withInstalled(record, draining.length > 0), paths };
}

function readFirstFormat(runFolder: string): FirstFormat {
  const stored = asObject(parseJson(readText(join(runFolder, DRAIN_RECORD_FILE))));
  return stored["format"] === 1 ? { ...NOTHING, ...stored } : NOTHING;
}

function readAlias(): DrainRecord["borrowed"] {
  const alias = readText(`/sys/class/net/${DRAIN_NIC}/ifalias`);
  const names = NONLOCAL_BIND_SYSCTLS.filter((name) => alias.includes(name));
  return Object.fromEntries(names.map((name) => [name, "1"]));
}

function withInstalled(record: DrainRecord, isDraining: boolean): DrainRecord {
  const installed = Object.fromEntries(
    listWanted(record).map(({ id, object, version }) => [id, { object, version }]),
  );
  if (isDraining) {
    installed[DRAIN_TABLE] = { object: { kind: "table", table: DRAIN_TABLE }, version: "" };
  }
  return { ...record, installed };
}
