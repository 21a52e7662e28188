/**
 * One trial for each mechanism, through the code that does the real job. A trial with packets has a
 * veth pair of its own, whose two ends stand for the two hosts.
 */
import { existsSync, writeFileSync } from "node:fs";
import { setTimeout as sleep } from "node:timers/promises";
import type { Mechanism } from "../../../base/index.ts";
import { type CommandOptions, runCommand } from "../../../linux/child-process.ts";
import { describeResult, isDone } from "../../../linux/command-result.ts";
import { addTunnelLink } from "../../../linux/drain-state/index.ts";
import { findProgram } from "../../../linux/find-program.ts";
import { readText } from "../../../linux/host-checks/read-files.ts";
import {
  announcerProgram,
  openAnnouncer,
  type PacketKind,
} from "../../../linux/network/announcer.ts";
import {
  familyOf,
  listNft,
  loadBestVariant,
  type NftRunner,
  type Ruleset,
  renderArrivals,
  renderDrain,
  renderForwarding,
  renderHold,
  renderOpenings,
  renderProbeGate,
  renderSilence,
  renderTickle,
  renderTunnelFilter,
  renderTunnelSenders,
  renderWatch,
  silenceFamily,
  WATCH_TABLE,
} from "../../../linux/nft/index.ts";
import type { KernelAnswer, KernelTask } from "../../core/model/index.ts";
import { askHost } from "../address-prober.ts";
import { park } from "../drains/parked-addresses.ts";
import { ArpNotices, LeaseBatch, openKernelAddresses, placeOf } from "../heartbeat/index.ts";
import { trySocketKill } from "./try-socket-kill.ts";

/** Longest time of one trial. The slowest waits two seconds for an address to expire. */
export const TRIAL_MAX_MS = 10_000;
const POLL_MS = 250;
/** The whole test ends with the expiry of the address, and a look at it starts no program. */
const LEASE_POLL_MS = 25;
/** Addresses that are reserved for documentation (RFC 5737, RFC 3849). */
const [IPV4, IPV6, PEER, LEASED] = ["192.0.2.1", "2001:db8::1", "192.0.2.2", "192.0.2.3"];
const PARKED = "192.0.2.4";
const BOTH = [IPV4, IPV6];
const MAC = "02:00:00:00:00:01";

export interface Trial {
  /**
   * Null if it works, else the problem. Once the signal aborts, the result is ignored. It adds the
   * optional features that it had to do without to `lacks`.
   */
  readonly run: (signal: AbortSignal, lacks: Set<string>) => Promise<string | null>;
  /** The problem if it does not end in time. */
  readonly late: string;
  readonly needsLinks?: true;
}

export const TRIALS: Readonly<Record<Mechanism, Trial>> = {
  lease: { run: tryLease, late: "ip did not add an address that expires" },
  "announce-arp": announcing(["request", "reply"], IPV4, "arp0", () =>
    Number(/arp1: *\d+ +(\d+)/.exec(readText("/proc/net/dev"))?.[1]),
  ),
  "announce-ndp": announcing(["advertisement"], IPV6, "ndp0", () =>
    Number(/OutNeighborAdvertisements\s+(\d+)/.exec(readText("/proc/net/snmp6"))?.[1]),
  ),
  ping: {
    run: async () =>
      (await askHost(IPV4, TRIAL_MAX_MS)) === null ? "ping gets no answer from this host" : null,
    late: "ping did not end",
    needsLinks: true,
  },
  handover: { run: tryHandover, late: "nft or ip did not end", needsLinks: true },
  tunnel: {
    run: (signal) => addTunnelLink(runnerUntil(signal), { nic: "lb-000001", peerIp: PEER }),
    late: "ip did not end",
    needsLinks: true,
  },
  notices: { run: tryNotices, late: "nft recorded no ARP request", needsLinks: true },
  hold: loading(
    [
      renderHold({ addresses: BOTH, listeners: [{ host: "*", port: 80 }], exempt: [PEER] }) ?? [],
    ].flat(),
  ),
  reset: loading([renderTickle(BOTH, [80])]),
  "close-sockets": {
    run: (signal) => trySocketKill(runnerUntil(signal).run),
    late: "ss did not end",
    needsLinks: true,
  },
  watch: loading(
    [renderWatch({ addresses: BOTH, peerAddresses: [PEER], ports: [80] })],
    WATCH_TABLE,
  ),
  "probe-port": loading(BOTH.map((ip, at) => renderProbeGate(ip, 61_000 + at, BOTH))),
  units: running("systemctl", "show", "--property=Version"),
  "time-limit": running("timeout", "60", "true"),
  "low-priority": running("nice", "true"),
  realtime: running("chrt", "--max"),
  lock: running("flock", "--no-fork", "/proc/self", "true"),
};

/** Makes the veth pairs. Null, or why that failed. */
export function makeLinks(signal: AbortSignal): Promise<string | null> {
  // With IPv6 the kernel would send packets of its own, which would be counted.
  setIpv6("default", false);
  const lines = ["arp", "ndp", "own"].flatMap((name) => [
    `link add ${name}0 type veth peer name ${name}1`,
    `link set dev ${name}0 up`,
    `link set dev ${name}1 up`,
  ]);
  const input = [...lines, "link set dev lo up", `address add ${IPV4}/24 dev arp0`, ""].join("\n");
  return mustRun("ip", ["-batch", "-"], { input, signal });
}

/** An address with a lifetime has to appear, and to go when nothing renews it. */
async function tryLease(signal: AbortSignal): Promise<string | null> {
  const kernel = openKernelAddresses(new LeaseBatch([], 2 * TRIAL_MAX_MS));
  const tell = (task: KernelTask) =>
    new Promise<KernelAnswer>((resolve) => {
      kernel.tell(task, { refuse: () => null, answer: (_at, answer) => resolve(answer) });
    });
  const request = { ip: LEASED, prefixLength: 32, nic: "lo", broadcast: null, label: null };
  const added = await tell({ kind: "add", request, lifetimeSec: 1, isFresh: false });
  if (added.kind !== "answered") return added.reason;
  if (added.prefixLengths.length === 0) return `ip: ${added.problem ?? "the address is not shown"}`;
  const isGone = async (): Promise<boolean> => {
    const shown = await tell({ kind: "show", place: placeOf(LEASED, "lo") });
    return shown.kind === "answered" && shown.prefixLengths.length === 0;
  };
  return until(signal, isGone, LEASE_POLL_MS);
}

/** A notice that is sent on one end of a link has to be heard on the other. */
async function tryNotices(signal: AbortSignal): Promise<string | null> {
  let problem: string | null = null;
  const onWarning = (text: string): void => {
    problem = text;
  };
  // A FIPS provider refuses a short key.
  const authkeyHex = "00".repeat(32);
  const sealing = { authkeyHex, otherAuthkeyHex: null, localId: 1, peerId: 1, port: 0 };
  const notices = new ArpNotices(new LeaseBatch([], TRIAL_MAX_MS), { ...sealing, onWarning });
  const notice = { addresses: IPV4, tookOver: false };
  let isHeard = false;
  await until(signal, () => {
    if (isHeard || problem !== null) return true;
    notices.say([{ ...notice, nic: "own0" }]);
    notices.listen([{ ...notice, nic: "own1" }], (heard) => {
      isHeard ||= heard.length > 0;
    });
    return false;
  });
  return problem;
}

/** Each kind of announcement has to leave the interface. */
function announcing(
  kinds: readonly [PacketKind, ...PacketKind[]],
  ip: string,
  nic: string,
  countSent: () => number,
): Trial {
  const program = announcerProgram(kinds[0]);
  const run = async (signal: AbortSignal): Promise<string | null> => {
    if (findProgram(program) === null) return `${program} is not installed`;
    if (ip === IPV6) {
      setIpv6(nic, true);
      const problem = await mustRun("ip", ["address", "add", ip, "dev", nic, "nodad"], { signal });
      if (problem !== null) return problem;
    }
    const announcer = openAnnouncer();
    for (const kind of kinds) {
      const before = countSent();
      await until(signal, () => {
        if (countSent() > before) return true;
        // A new link drops packets until the kernel has noticed its carrier.
        announcer.send({ kind, ip, nic, isFirst: true });
        return false;
      });
    }
    return null;
  };
  return { run, late: `${program} sent no packet`, needsLinks: true };
}

/** The rules of both hosts in a planned move, and the routing of the one that drains. */
async function tryHandover(signal: AbortSignal, lacks: Set<string>): Promise<string | null> {
  const parked = { ip: PARKED, nics: ["ndp1"], limitMs: 0 };
  // A kernel without IPv6 cannot load the modules for its rules.
  const ips = existsSync("/proc/net/if_inet6") ? BOTH : [IPV4];
  const rules = loading([
    ...ips.flatMap(listHandoverRules),
    renderDrain(ips, parked.nics),
    renderTunnelSenders(ips),
  ]);
  return (await rules.run(signal, lacks)) ?? park(runnerUntil(signal).run, [parked]);
}

function listHandoverRules(ip: string, at: number): readonly Ruleset[] {
  const forwarding = { nic: "ndp1", via: "ndp1", ownMac: MAC, sourceMac: MAC, forMs: 1000 };
  return [
    { table: `netdev forward${at}`, ...renderForwarding([ip], forwarding) },
    { table: `${familyOf(ip)} opened`, ...renderOpenings([ip], forwarding.forMs) },
    { table: `netdev arrived${at}`, ...renderArrivals([ip], [forwarding.nic]) },
    { table: `inet tunnel${at}`, ...renderTunnelFilter("tunnel", ip) },
    ...[true, false].map((isWithOther) => ({
      table: `${silenceFamily(ip)} silent_${isWithOther}`,
      lines: renderSilence([ip], { forMs: 1000, isWithOther }),
    })),
  ];
}

/** nft and the kernel have to accept the rulesets, and to list the table that the agent reads. */
function loading(rulesets: readonly Ruleset[], listed?: string): Trial {
  const run: Trial["run"] = async (signal, lacks) => {
    const nft = runnerUntil(signal);
    const loaded = await Promise.all(rulesets.map((one) => loadBestVariant(nft, one)));
    for (const feature of loaded.flatMap((one) => one.lacks)) lacks.add(feature);
    const problem = loaded.find((one) => one.problem !== null)?.problem ?? null;
    if (problem !== null || listed === undefined) return problem;
    const listing = await listNft(nft, `table ${listed}`);
    return "problem" in listing ? listing.problem : null;
  };
  return { run, late: "nft did not end" };
}

function running(program: string, ...words: readonly string[]): Trial {
  return { run: (signal) => mustRun(program, words, { signal }), late: `${program} did not end` };
}

async function mustRun(
  program: string,
  words: readonly string[],
  options: CommandOptions,
): Promise<string | null> {
  const result = await runCommand(program, words, options);
  return isDone(result) ? null : `${program}: ${describeResult(result)}`;
}

/** Runs programs until the trial's time is up. */
function runnerUntil(signal: AbortSignal): NftRunner {
  return {
    run: (program, words, options) => runCommand(program, words, { ...options, signal }),
    callMaxMs: 2 * TRIAL_MAX_MS,
  };
}

async function until(
  signal: AbortSignal,
  isTrue: () => boolean | Promise<boolean>,
  pollMs = POLL_MS,
): Promise<null> {
  while (!signal.aborted && !(await isTrue())) await sleep(pollMs);
  return null;
}

function setIpv6(nic: string, isOn: boolean): void {
  try {
    writeFileSync(`/proc/sys/net/ipv6/conf/${nic}/disable_ipv6`, isOn ? "0" : "1");
  } catch {
    // A kernel without IPv6, or a container that forbids it: the trial runs as things are.
  }
}
