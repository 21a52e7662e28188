/** Probes the site at addresses that the peer holds without an agent, as a client would. */
import { isIPv6 } from "node:net";
import { isSameAddress } from "../../../base/index.ts";
import { askSocket } from "../../../linux/web-checks/index.ts";
import { OUTCOME_GRADES } from "../../core/model/index.ts";
import {
  type Probe,
  type ProbeContext,
  planProbes,
  TIMEOUT,
} from "../../core/service-watch/index.ts";
import type { OfferedPlaces } from "../../ports/index.ts";
import { probePage } from "./send-probes.ts";

/** Most addresses that are probed, and most pages at each. */
const SAMPLES = 2;

/**
 * True when a main page works, false when all of them fail; null: none could be probed. The pages
 * are those that the watch would probe if this host had the address.
 */
export async function probeOfferedPages(
  context: ProbeContext | null,
  { ips, hosts }: OfferedPlaces,
): Promise<boolean | null> {
  if (context === null) return null;
  const servers = context.servers.map((server) => ({ ...server, runsHere: true }));
  const probes = context.addresses
    .filter((address) => ips.some((ip) => isSameAddress(ip, address.ip)))
    .slice(0, SAMPLES)
    .flatMap((address) => {
      const ip = hosts.find((host) => isIPv6(host) === isIPv6(address.ip)) ?? address.ip;
      return planProbes({ ...context, servers, addresses: [{ ...address, holder: "here" }] }, [])
        .filter(({ means, isMain, lane }) => means.kind === "page" && isMain && lane !== null)
        .slice(0, SAMPLES)
        .map((probe) => isServedAt(ip, probe));
    });
  const results = (await Promise.all(probes)).filter((result) => result !== null);
  return results.length === 0 ? null : results.includes(true);
}

async function isServedAt(
  ip: string,
  { means, subject: { port } }: Probe,
): Promise<boolean | null> {
  if (means.kind !== "page") return null;
  if (means.speaks === "tcp") {
    const answer = await askSocket(
      { host: ip, port },
      { timeoutMs: TIMEOUT.connectMs, until: "connected" },
    );
    return answer.kind === "answered" ? true : answer.cause && false;
  }
  const reply = await probePage({ ...means, ip, port }, TIMEOUT.pageMs);
  // A server that hangs up on a probe, as for a missing client certificate, may serve its clients.
  if (reply === null || reply.outcome === "slow" || reply.outcome === "cut") return null;
  return reply.isPlanned === true || OUTCOME_GRADES[reply.outcome] < 2;
}
