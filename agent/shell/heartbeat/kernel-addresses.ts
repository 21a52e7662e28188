/** How the heartbeat process leases, probes and announces addresses through the kernel. */
import { isIPv6 } from "node:net";
import { canonicalAddress } from "../../../base/index.ts";
import { runCommand } from "../../../linux/child-process.ts";
import { readText } from "../../../linux/host-checks/read-files.ts";
import { announceAddress } from "../../../linux/network/announce-address.ts";
import { type Announcer, openAnnouncer } from "../../../linux/network/announcer.ts";
import { solicitArp } from "../../../linux/network/kernel-announcements.ts";
import { type NeighbourTable, parseNeighbours, whoHas } from "../../../linux/network/neighbours.ts";
import type {
  AddressPlace,
  KernelAnswer,
  KernelTask,
  LeaseRequest,
  ProbeAnswer,
  ProbeTarget,
} from "../../core/model/index.ts";
import type { AheadLink, KernelAddresses, KernelTalk } from "../../ports/index.ts";
import type { IpAnswer, LeaseBatch } from "./lease-batch.ts";
import { pauseOptimizer } from "./own-process.ts";

/** The addresses of this host, changed and read through one long-lived `ip`. */
export function openKernelAddresses(batch: Pick<LeaseBatch, "run">): KernelAddresses {
  return {
    tell: (task, talk) => {
      // A rejection is a broken invariant and ends the process.
      tell(batch, task, talk).catch((error: unknown) => {
        setImmediate(() => {
          throw error;
        });
      });
    },
  };
}

async function tell(
  batch: Pick<LeaseBatch, "run">,
  task: KernelTask,
  talk: KernelTalk,
): Promise<void> {
  let writtenAt = performance.now();
  const refuse = (): string | null => {
    writtenAt = performance.now();
    return talk.refuse();
  };
  const isFresh = task.kind === "add" && task.isFresh;
  const where = task.kind === "add" || task.kind === "renew" ? task.request : task.place;
  // One query shows all addresses that are changed together. For a renewal, the query comes
  // before the change.
  const query = task.kind === "renew" ? { look: showLine(where) } : { check: showLine(where) };
  const answer = await batch.run(linesOf(task), { refuse, isFresh, ...query });
  talk.answer(Math.floor(writtenAt), read(answer, where));
}

type Where = Pick<AddressPlace, "ip" | "nic">;

function linesOf(task: KernelTask): readonly string[] {
  switch (task.kind) {
    case "add":
    case "renew":
      return [replaceLine(task.request, task.lifetimeSec)];
    case "show":
      return [];
    case "remove":
      return task.prefixLengths.map((length) => deleteLine(task.place, length));
  }
}

/** Reads the prefix lengths of the address on that NIC; other queries may have shown more. */
function read(answer: IpAnswer, { ip, nic }: Where): KernelAnswer {
  if (answer.kind !== "answered") return answer;
  const { shown, problem } = answer;
  const address = canonicalAddress(ip);
  const own = shown.filter((each) => each.ip === address && each.nic === nic);
  const prefixLengths = [...new Set(own.map(({ prefixLength }) => prefixLength))];
  return { kind: "answered", prefixLengths, problem };
}

/** All addresses of the same family on the NIC. */
function showLine({ ip, nic }: Where): string {
  return `addr show dev ${nic} to ${isIPv6(ip) ? "::" : "0.0.0.0"}/0`;
}

function deleteLine({ ip, nic }: Where, prefixLength: number): string {
  return `addr del ${ip}/${prefixLength} dev ${nic}`;
}

function replaceLine(request: LeaseRequest, lifetimeSec: number): string {
  const { ip, prefixLength, nic, broadcast, label } = request;
  const isV6 = isIPv6(ip);
  const more = [
    ...(broadcast === null || isV6 ? [] : ["broadcast", broadcast]),
    ...(label === null || isV6 ? [] : ["label", label]),
    // Duplicate address detection would hold the address back for a second.
    ...(isV6 ? ["nodad"] : []),
    ...(request.hasPrefixRoute === false ? ["noprefixroute"] : []),
    ...(request.metric === undefined ? [] : ["metric", request.metric]),
  ];
  const preferredSec = isV6 && request.isPreferredSource === false ? 0 : lifetimeSec;
  const lifetime = `valid_lft ${lifetimeSec} preferred_lft ${preferredSec}`;
  return ["addr replace", `${ip}/${prefixLength}`, "dev", nic, lifetime, ...more].join(" ");
}

/** An address on an interface, under one name however the address is spelled. */
export function placeOf(ip: string, nic: string): AddressPlace {
  const address = canonicalAddress(ip);
  return { name: `${address} ${nic}`, address, ip, nic };
}

/** Probes and announces IPv4 addresses for the takeover ahead of the agent, without a fork. */
export function openAheadLink(
  batch: Pick<LeaseBatch, "run">,
  onProbed: (probeId: number, answers: readonly ProbeAnswer[]) => void,
): AheadLink {
  let announcer: Announcer | null = null;
  const neighbours: NeighbourTable = {
    forget: async (ip, nic) => {
      const answer = await batch.run([`neigh replace ${ip} dev ${nic} nud failed`]);
      // With its old entry the kernel would send no query.
      if (answer.kind !== "answered" || answer.problem !== null) throw new Error("not forgotten");
    },
    // IPv4 comes here only if /proc/net/arp cannot be read, and that is no silence.
    list: () => Promise.reject(new Error("neighbours not listed")),
  };
  const withIpv6 = { ...neighbours, list: openIpv6Neighbours() };
  const ask = async ({ ip, nic }: ProbeTarget, waitMs: number, requests: number) => {
    // A single request is that of a takeover, which has no time for a child.
    const answeredBy = await whoHas(
      { ip, nic, waitMs, requests },
      requests > 1 ? withIpv6 : neighbours,
    );
    return { ip, answeredBy, couldAsk: Number(readText(`/sys/class/net/${nic}/carrier`)) === 1 };
  };
  return {
    probe: ({ probeId, targets, waitMs, requests }) => {
      pauseOptimizer("takeover");
      // The first probe is that of a living peer: there is time for a fork.
      announcer ??= openAnnouncer();
      const answers = targets.map((target) =>
        ask(target, waitMs, requests).catch(() => ({
          ip: target.ip,
          answeredBy: null,
          couldAsk: false,
        })),
      );
      void Promise.all(answers).then((all) => onProbed(probeId, all));
    },
    announce: (request) => {
      // The kernel's request is out before arping has started, but Linux ignores it for an entry
      // that has changed in the last second. The agent announces again, and logs.
      const once = { count: 1, intervalMs: 0, announcer, neighbours, log: () => {} };
      void solicitArp(request).then(() => announceAddress(request, once));
    },
  };
}

/** Lists the IPv6 neighbours of an interface. Callers that come together share one child. */
function openIpv6Neighbours(): NeighbourTable["list"] {
  const open = new Map<string, ReturnType<NeighbourTable["list"]>>();
  const list = async (nic: string) => {
    const result = await runCommand("ip", ["-json", "-6", "neigh", "show", "dev", nic], {
      timeoutMs: 2000,
    });
    if (result.kind !== "exited" || result.status !== 0) throw new Error("neighbours not listed");
    return parseNeighbours(result.stdout);
  };
  return (nic) => {
    const listing = open.get(nic) ?? list(nic).finally(() => open.delete(nic));
    open.set(nic, listing);
    return listing;
  };
}
