/** Probes the default gateway: one ARP request, and pings only where that leaves a doubt. */
import { canonicalAddress } from "../../../base/index.ts";
import { readText } from "../../../resource-agents/host-checks/index.ts";
import { readArpTable, runCommand } from "../../../resource-agents/index.ts";
import type { Reply } from "../../core/service-watch/index.ts";

const ANSWER_MS = 400;
/** Pings that show a loss, and the fewest answers that are none. */
const PINGS = { sent: 10, whole: 9 } as const;
const COMMAND_MAX_MS = 3000;
const MTU_MAX_BYTES = 1500;
const HEADER_BYTES = { 4: 28, 6: 48 } as const;
const ROUTE_REJECTS = 0x200;

export type Family = 4 | 6;

/** A default route. `ip` "": it has no router, as on a tunnel. */
export interface Route {
  readonly ip: string;
  readonly nic: string;
}

/** The best default route in /proc/net/route or /proc/net/ipv6_route; null: there is none. */
export function parseDefaultRoute(table: string, family: Family): Route | null {
  const rows = table.split("\n").map((line) => line.trim().split(/\s+/));
  const routes = rows.flatMap((row) => {
    const [nic = "", router = "", flags = "", metric = ""] = (
      family === 4 ? [0, 2, 3, 6] : [9, 4, 8, 5]
    ).map((column) => row[column]);
    const isDefault = family === 4 ? row[7] === "00000000" : row[1] === "00";
    if (!isDefault || nic === "*" || (Number.parseInt(flags, 16) & ROUTE_REJECTS) !== 0) return [];
    const ip = /^0+$/.test(router) ? "" : parseRouter(router);
    return [{ ip, nic, metric: Number.parseInt(metric, family === 4 ? 10 : 16) }];
  });
  const [best] = routes.sort((a, b) => a.metric - b.metric);
  return best === undefined ? null : { ip: best.ip, nic: best.nic };
}

function parseRouter(hex: string): string {
  if (hex.length === 8) return [...Buffer.from(hex, "hex")].reverse().join(".");
  return canonicalAddress(hex.replace(/(.{4})(?=.)/g, "$1:"));
}

export function readDefaultRoute(family: Family): Route | null {
  return parseDefaultRoute(readText(`/proc/net/${family === 4 ? "" : "ipv6_"}route`), family);
}

/** Many routers ignore or limit pings, and none ignores ARP; IPv6 has only pings. */
export async function probeGateway(
  route: Route | null,
  isLossSeen: boolean,
  arpTable = readArpTable,
): Promise<Reply | null> {
  if (route === null) return { outcome: "noRoute" };
  if (route.ip === "") return { outcome: "ok" };
  const { ip: detail, nic } = route;
  const arp = detail.includes(":") ? null : send("arping", ["-f", "-I", nic, detail], ANSWER_MS);
  const many = isLossSeen ? await ping(route, PINGS.sent) : null;
  if (many) return many < PINGS.whole ? { outcome: "lossy", detail } : { outcome: "ok" };
  const said = (await arp) ?? "Sent 1";
  const mac = /reply from \S+ \[([\da-f:]+)\]/i.exec(said)?.[1]?.toLowerCase();
  // An entry that was set by hand may send packets elsewhere. Others fix themselves.
  const entry = arpTable().find(({ ip, nic: own }) => ip === detail && own === nic);
  if (mac !== undefined && (entry?.isPermanent !== true || entry.mac === mac))
    return { outcome: "ok" };
  const few = many ?? (await ping(route, 2));
  if (few) return { outcome: "ok" };
  // On a busy host a program may be ended before it has sent anything.
  return few === 0 && /^Sent [1-9]/m.test(said) ? { outcome: "noAnswer", detail } : null;
}

/** Null: the gateway does not answer small pings well enough to tell. */
export async function probeLargePackets(route: Route | null): Promise<Reply | null> {
  if (route === null || route.ip === "") return null;
  const mtu = Number(readText(`/sys/class/net/${route.nic}/mtu`)) || MTU_MAX_BYTES;
  const bytes = Math.min(mtu, MTU_MAX_BYTES);
  const size = ["-s", String(bytes - HEADER_BYTES[route.ip.includes(":") ? 6 : 4])];
  const large = await ping(route, 2, size);
  if (large !== 0) return large === null ? null : { outcome: "ok" };
  // A router that limits pings would not answer all of these right after the others.
  if ((await ping(route, 3)) !== 3) return null;
  return { outcome: "dropped", detail: String(bytes) };
}

/** The number of answers; null: not all were sent. */
async function ping({ ip, nic }: Route, count: number, more: readonly string[] = []) {
  const words = ["-n", "-q", "-c", String(count), "-i", "0.02", "-I", nic, ...more, ip];
  const said = await send("ping", words, count * 20 + ANSWER_MS / 2);
  const [, sent, answers] = /(\d+) packets transmitted, (\d+) received/.exec(said) ?? [];
  if (Number(sent) === count || (sent !== undefined && sent !== "0" && sent === answers)) {
    return Number(answers) + count - Number(sent);
  }
  return null;
}

/**
 * The output of a program that is ended by SIGINT after that time. The limits of arping count whole
 * seconds, and so do those of ping on Enterprise Linux 8, which takes less than one for none.
 */
async function send(program: string, words: readonly string[], ms: number): Promise<string> {
  const options = { timeoutMs: COMMAND_MAX_MS, environment: { LC_ALL: "C" } };
  const result = await runCommand(
    "timeout",
    ["-s", "INT", `${ms / 1000}`, program, ...words],
    options,
  );
  return result.kind === "exited" ? result.stdout : "";
}
