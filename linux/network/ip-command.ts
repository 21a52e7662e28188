/**
 * The kernel's address table through single `ip` commands, for agents that run as OCF executables.
 */

import { readFileSync, writeFileSync } from "node:fs";
import { messageOf } from "../../base/index.ts";
import { runCommand } from "../child-process.ts";
import { type CommandResult, isDone } from "../command-result.ts";
import { oncePerTurn } from "../in-rounds.ts";
import type { AddressRequest, AddressTable, KernelAddress } from "../kernel-addresses.ts";
import { announceAddress } from "./announce-address.ts";
import { type NeighbourTable, parseNeighbours, whoHas } from "./neighbours.ts";
import { parseShownNics, type ShownNic } from "./shown-nics.ts";

/** Limit of a command that belongs to no operation. */
const IP_TIMEOUT_MS = 5000;

/** Options of the table: where failures of announcements are logged, and when to stop waiting. */
export interface IpCommandOptions {
  readonly log: (line: string) => void;
  readonly signal?: AbortSignal;
}

/**
 * An `AddressTable` of single commands. Addresses are permanent even when a lease is asked for:
 * nothing would renew it. `list` and `nics` reject when `ip` fails.
 */
export function ipCommandTable(options: IpCommandOptions): AddressTable {
  const list = async () => (await showNics(options)).flatMap((nic) => nic.addresses);
  return {
    list,
    nics: async () => (await showNics(options)).map(({ name, isUp }) => ({ name, isUp })),
    hold: async (request) => {
      keepSecondaries(request);
      const problem = await change(["address", "replace", ...addressWords(request)], options);
      return problem ?? (await verify({ ...request, isExpected: true }, list));
    },
    release: async (address) => {
      const { ip, prefixLength, nic } = address;
      keepSecondaries(address);
      const words = ["address", "del", `${ip}/${prefixLength}`, "dev", nic];
      // An error proves nothing: the address may have been gone before. The table decides.
      const problem = await change(words, options);
      const left = await verify({ ...address, isExpected: false }, list);
      return left === null ? null : (problem ?? left);
    },
    whoHas: (ip, nic, waitMs) => whoHas({ ip, nic, waitMs }, neighbourTable(options)),
    announce: (request, { count, intervalMs }) =>
      announceAddress(request, {
        count,
        intervalMs,
        announcer: null,
        neighbours: neighbourTable({ log: options.log }),
        log: options.log,
      }),
  };
}

/**
 * Without `promote_secondaries` the first IPv4 address of a subnet takes all later ones along when
 * it is removed or expires: other resources, or the host's own address that came back after it.
 */
export function keepSecondaries({ ip, nic }: Pick<AddressRequest, "ip" | "nic">): void {
  if (!ip.includes(":")) promoteSecondaries(nic);
}

const promoteSecondaries = oncePerTurn((nic: string): void => {
  const path = `/proc/sys/net/ipv4/conf/${nic}/promote_secondaries`;
  try {
    if (readFileSync(path, "utf8").trim() === "0") writeFileSync(path, "1");
  } catch {
    // The interface has gone, or a container forbids it: the address is needed all the same.
  }
});

function neighbourTable(options: IpCommandOptions): NeighbourTable {
  return {
    forget: async (ip, nic) => {
      await outputOf(["neigh", "del", ip, "dev", nic], options);
    },
    list: async (nic) =>
      parseNeighbours(await outputOf(["-json", "neigh", "show", "dev", nic], options)),
  };
}

/** The words after `ip address replace` (or `add`) for the request, without lifetimes but `0`. */
export function addressWords(request: AddressRequest): string[] {
  const isV6 = request.ip.includes(":");
  const words = [`${request.ip}/${request.prefixLength}`, "dev", request.nic];
  if (request.broadcast !== null && !isV6) words.push("broadcast", request.broadcast);
  if (request.label !== null && !isV6) words.push("label", request.label);
  // The link was asked already; the kernel's own duplicate detection would take more than a second.
  if (isV6) words.push("nodad");
  if (request.hasPrefixRoute === false) words.push("noprefixroute");
  if (request.isPreferredSource === false && isV6) words.push("preferred_lft", "0");
  return words;
}

async function showNics(options: IpCommandOptions): Promise<ShownNic[]> {
  const result = await runIp(["-json", "address", "show"], options);
  const nics = result.kind === "exited" ? parseShownNics(result.stdout) : null;
  if (nics === null) throw new Error(`ip address show: ${describe(result)}`);
  return nics;
}

async function verify(
  wanted: { readonly ip: string; readonly nic: string; readonly isExpected: boolean },
  list: () => Promise<readonly KernelAddress[]>,
): Promise<string | null> {
  try {
    const isThere = (await list()).some(({ ip, nic }) => ip === wanted.ip && nic === wanted.nic);
    if (isThere === wanted.isExpected) return null;
    return `address ${wanted.ip} on ${wanted.nic}: ${isThere ? "still there" : "not there"}`;
  } catch (error) {
    return messageOf(error);
  }
}

async function change(args: readonly string[], options: IpCommandOptions): Promise<string | null> {
  const result = await runIp(args, options);
  return isDone(result) ? null : `ip ${args.join(" ")}: ${describe(result)}`;
}

async function outputOf(args: readonly string[], options: IpCommandOptions): Promise<string> {
  const result = await runIp(args, options);
  return result.kind === "exited" ? result.stdout : "";
}

function runIp(args: readonly string[], { signal }: IpCommandOptions) {
  return runCommand("ip", args, signal === undefined ? { timeoutMs: IP_TIMEOUT_MS } : { signal });
}

function describe(result: CommandResult): string {
  if (result.kind === "notSpawned") return result.reason;
  if (result.kind === "timedOut") return "no answer in time";
  return result.stderr.trim() || `exit status ${result.status}`;
}
