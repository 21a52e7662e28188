/**
 * Lets TCP connections go on at an address that this host no longer owns. The address has no local
 * route, so the kernel answers no ARP or NDP for it and reaches it at its new owner. Routing rules
 * deliver the TCP packets that the owner forwards. None of this is in the firewall's tables.
 */
import { existsSync } from "node:fs";
import { isIPv6 } from "node:net";
import { DRAIN_NIC, groupBy } from "../../../base/index.ts";
import { describeResult, isDone } from "../../../linux/command-result.ts";
import type { Parked } from "../../../linux/drain-port.ts";
import { readText } from "../../../linux/host-checks/read-files.ts";
import type { ResourceAgentContext } from "../../../resource-agents/contract.ts";

/** systemd-networkd removes the rules and routes of others, unless they seem to be the kernel's. */
const TABLE = "table 5405 protocol kernel";
const ROUTE = `local default dev lo ${TABLE}`;
const PROTOCOLS = { "-4": [6, 1], "-6": [6, 58] } as const;
/** Without an agent, an IPv4 address expires this long after its limit. */
const LIFETIME_MARGIN_S = 30;
const COMMAND_MAX_MS = 4000;
const RESET_MAX_MS = 20_000;
/** What `ip` says if a thing is already as it should be. */
const AS_WANTED =
  /^$|^Command failed|File exists|No such (?:process|file)|not found|Cannot (?:assign|find)/;
const IFF_UP = 1;

type Run = ResourceAgentContext["run"];
type Family = keyof typeof PROTOCOLS;

/** The problem if sockets are still open after `resetSockets`. */
export const CANNOT_KILL = "ss --kill has no effect: the kernel lacks CONFIG_INET_DIAG_DESTROY";

/** Call it while the host still has the addresses. Null, or why it failed. */
export function park(run: Run, all: readonly Parked[]): Promise<string | null> {
  return forFamilies(run, all, (family, own) => [
    // Not every kernel has dummy interfaces, and NetworkManager may bring a veth up.
    `link add ${DRAIN_NIC} type bridge`,
    // IPv4 sends only from an address that some interface has, and IPv6 from any.
    ...(family === "-4" ? own : []).flatMap(({ ip, limitMs }) => {
      const seconds = Math.ceil(limitMs / 1000) + LIFETIME_MARGIN_S;
      return [
        `address replace ${ip}/32 dev ${DRAIN_NIC} scope host valid_lft ${seconds} preferred_lft 0`,
        `route del local ${ip} dev ${DRAIN_NIC} table local`,
      ];
    }),
    ...listRouting(family, own),
  ]);
}

/** Puts back the routes and rules that a network manager has removed. Null, or why that failed. */
export function restoreRouting(run: Run, all: readonly Parked[]): Promise<string | null> {
  return forFamilies(run, all, listRouting);
}

/** Undoes `park` for some addresses, while `others` stay. Null, or why that failed. */
export async function unpark(
  run: Run,
  all: readonly Parked[],
  others: readonly Parked[],
): Promise<string | null> {
  const problem = await forFamilies(run, all, (family, own) => [
    ...own.flatMap((one) => listRules(family, one)).map((rule) => `rule del ${rule}`),
    ...(family === "-4" ? own : []).map(({ ip }) => `address del ${ip}/32 dev ${DRAIN_NIC}`),
    ...(others.some((one) => familyOf(one) === family) ? [] : [`route del ${ROUTE}`]),
  ]);
  if (others.length > 0 || !existsSync(`/sys/class/net/${DRAIN_NIC}`)) return problem;
  return (await runBatch(run, "-4", [`link del ${DRAIN_NIC}`])) ?? problem;
}

/** Why the addresses must not stay; null: all is as it was left. */
export function checkParked(): string | null {
  const flags = readText(`/sys/class/net/${DRAIN_NIC}/flags`);
  if (flags === "") return `the interface ${DRAIN_NIC} was removed`;
  // That brings the local routes back, and with them the answers to ARP.
  return (Number(flags) & IFF_UP) === 0 ? null : `the interface ${DRAIN_NIC} was brought up`;
}

/** Closes the sockets at the addresses, each with an RST to its other end. Null, or why not. */
export async function resetSockets(run: Run, ips: readonly string[]): Promise<string | null> {
  const filter = ips.map((ip) => `src ${isIPv6(ip) ? `[${ip}]` : ip}`).join(" or ");
  const result = await run("ss", ["--kill", "-tn", filter], { timeoutMs: RESET_MAX_MS });
  return isDone(result) ? null : `ss --kill: ${describeResult(result)}`;
}

function listRouting(family: Family, all: readonly Parked[]): readonly string[] {
  const rules = all.flatMap((one) => listRules(family, one));
  return [`route replace ${ROUTE}`, ...rules.map((rule) => `rule add ${rule}`)];
}

function listRules(family: Family, { ip, nics }: Parked): readonly string[] {
  const arriving = nics.flatMap((nic) => PROTOCOLS[family].map((id) => `iif ${nic} ipproto ${id}`));
  // A client on this host has the address at both ends.
  return [...arriving, `from ${ip} iif lo ipproto 6`].map(
    (rule) => `pref 1 to ${ip} ${rule} ${TABLE}`,
  );
}

function familyOf({ ip }: Parked): Family {
  return isIPv6(ip) ? "-6" : "-4";
}

async function forFamilies(
  run: Run,
  all: readonly Parked[],
  linesOf: (family: Family, own: readonly Parked[]) => readonly string[],
): Promise<string | null> {
  let problem: string | null = null;
  for (const [family, own] of groupBy(all, familyOf)) {
    problem = (await runBatch(run, family, linesOf(family, own))) ?? problem;
  }
  return problem;
}

async function runBatch(
  run: Run,
  family: Family,
  lines: readonly string[],
): Promise<string | null> {
  const input = `${lines.join("\n")}\n`;
  const options = { input, timeoutMs: COMMAND_MAX_MS, environment: { LC_ALL: "C" } };
  const result = await run("ip", [family, "-force", "-batch", "-"], options);
  if (isDone(result)) return null;
  if (result.kind !== "exited" || result.stderr === "") return `ip: ${describeResult(result)}`;
  const error = result.stderr.split("\n").find((line) => !AS_WANTED.test(line));
  return error === undefined ? null : `ip: ${error}`;
}
