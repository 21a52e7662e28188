import { isIP } from "node:net";
import { performance } from "node:perf_hooks";
import { runCommand, waitMs } from "../../../linux/child-process.ts";
import { findFixedMac, readText } from "../../../linux/host-checks/index.ts";
import { recallInterfaces } from "../../../linux/host-checks/local-addresses.ts";
import { oncePerTurn } from "../../../linux/in-rounds.ts";
import { parseJsonRecords } from "../../../linux/json-records.ts";
import { type AddressTable, LateAnswerError } from "../../../linux/kernel-addresses.ts";
import { announceAddress } from "../../../linux/network/announce-address.ts";
import { openAnnouncer } from "../../../linux/network/announcer.ts";
import { prepareKernelAnnouncements } from "../../../linux/network/kernel-announcements.ts";
import {
  type Neighbour,
  type NeighbourTable,
  parseNeighbours,
  whoHas,
} from "../../../linux/network/neighbours.ts";
import { requestsOfStart } from "../../core/model/index.ts";
import type { WriteLog } from "../event-log.ts";
import { canonicalIp } from "../hints/index.ts";
import { START_MAX_MS } from "../ip-batch.ts";
import { type Place, placeKey } from "./address-place.ts";
import { NIC_NAME } from "./address-table.ts";
import { IpQueries } from "./ip-queries.ts";
import type { NeighbourPorts } from "./known-neighbours.ts";
import { ExpectedAddresses } from "./stray-addresses.ts";

/** A query with a short answer, for lines whose own answer is not needed. */
const SHOW_LOOPBACK = "address show dev lo";

/** Flags of an interface: loopback, point to point, no ARP. */
const WITHOUT_NEIGHBOURS = 0x8 | 0x10 | 0x80;

const MAC = /^[0-9a-f]{2}(:[0-9a-f]{2})+$/;

/**
 * States of neighbours that have answered. Few of the probed addresses ever answer, so the other
 * entries need not be read each time.
 */
const ANSWERED = "nud reachable nud stale nud delay nud probe nud permanent";

/** Enough requests to find a neighbour although packets are lost. */
const FINDING: Asking = { waitMs: 100, requests: 5 };

/** Time for which one reading is shared by all waiting callers. */
const LIST_FRESH_MS = 2;

/**
 * The address operations that use the network: asking who has an address, and announcing one. If a
 * third machine has answered as well as the other node, only that node is asked.
 */
export interface LinkQueries extends Pick<AddressTable, "whoHas" | "announce"> {
  /**
   * Like `whoHas`, but always sends the given number of requests. If they go unanswered, the next
   * `whoHas` need not wait.
   */
  readonly askAgain: (place: Place, how: Asking) => Promise<string | null>;
  /** Notes the hardware addresses of all hosts that answered one request. */
  readonly noteOwners: (place: Place, macs: readonly string[]) => void;
  /** Notes an address that is asked for together with the next one. */
  readonly expect: (place: Place) => void;
  /** Makes the kernel ask for a neighbour again, before it sends the next packet to it. */
  readonly forget: (ip: string, nic: string) => Promise<void>;
  /** Like `whoHas`, but a silence is not remembered as evidence for a takeover. */
  readonly find: (ip: string, nic: string) => Promise<string | null>;
  /** The hardware address to which the kernel sends for an address now; null: it knows none. */
  readonly recall: (ip: string, nic: string) => Promise<string | null>;
  /** The operations on the kernel's table that `KnownNeighbours` needs. */
  readonly table: Pick<NeighbourPorts, "show" | "confirm" | "resolve" | "restore">;
  /** Ends the children. */
  readonly close: () => void;
}

const POLL_MS = 3;

interface AskableNeighbours extends NeighbourTable {
  /** Has the kernel ask the machine with this hardware address, and no other. */
  readonly ask: (place: Place, mac: string) => Promise<void>;
  /** Ends the kernel's requests, and leaves a usable entry with this hardware address. */
  readonly restore: (place: Place, mac: string) => Promise<void>;
  /** All entries of an interface, as `ip` prints them. */
  readonly show: (nic: string) => Promise<string>;
}

/** Time to wait for an answer, and number of requests. */
export interface Asking {
  readonly waitMs: number;
  readonly requests: number;
}

/** Starts the long-lived children that probe and announce addresses without a fork. */
export function openLinkQueries(log: WriteLog, peer: PeerPorts): LinkQueries {
  const batch = new IpQueries(log);
  // Started now: when a peer falls silent there is no time for a fork.
  batch.ask(null, SHOW_LOOPBACK).catch(() => {}); // Its failure is in the log.
  const announcer = openAnnouncer();
  prepareKernelAnnouncements();
  const neighbours = batchedNeighbours(batch);
  const silences = new RecentSilences();
  const expected = new ExpectedAddresses();
  const say = (line: string): void => {
    log({ level: "warning", event: "agentSaid", fields: { line } });
  };
  const thirdMachines = new ThirdMachines(peer);
  const ask = async (place: Place, how: Asking): Promise<string | null> => {
    const mac = await whoHas({ ...place, ...how }, neighbours);
    const owner = mac === null ? null : thirdMachines.ownerBeside(place, mac);
    if (owner === null) return mac;
    const nic = findFixedMac(place.nic)?.parent ?? place.nic;
    return (await askAlone({ ...place, nic }, owner, how, neighbours)) ? owner : null;
  };
  let asking = 0;
  const askBeforeStart = async (place: Place, waitMs: number): Promise<string | null> => {
    asking += 1;
    try {
      return await ask(place, { waitMs, requests: requestsOfStart(waitMs, asking) });
    } finally {
      asking -= 1;
    }
  };
  const askAgain: LinkQueries["askAgain"] = async (place, how) => {
    const mac = await ask(place, how);
    silences.note(place, mac === null ? how.waitMs : null);
    return mac;
  };
  return {
    whoHas: async (ip, nic, waitMs, isRoutine) => {
      if (isRoutine) return ask({ ip, nic }, { waitMs, requests: 1 });
      if (silences.take({ ip, nic }, waitMs)) return null;
      // Other addresses of the group will start next, so they are probed at the same time.
      for (const place of expected.takeOthers({ ip, nic })) {
        askAgain(place, { waitMs, requests: 1 }).catch((error: unknown) => say(String(error)));
      }
      return await askBeforeStart({ ip, nic }, waitMs);
    },
    askAgain,
    forget: neighbours.forget,
    find: (ip, nic) => ask({ ip, nic }, FINDING),
    recall: async (ip, nic) =>
      (await neighbours.list(nic, performance.now())).find((one) => one.ip === ip)?.mac ?? null,
    table: {
      show: neighbours.show,
      confirm: (nic, ip, mac) => neighbours.ask({ ip, nic }, mac),
      resolve: (nic, ip, waitMs) => whoHas({ ip, nic, waitMs }, neighbours),
      restore: (nic, ip, mac) => neighbours.restore({ ip, nic }, mac),
    },
    expect: (place) => expected.note(place),
    noteOwners: (place, macs) => thirdMachines.note(place, macs),
    announce: (request, options) => {
      announceAddress(request, { ...options, announcer, neighbours, log: say });
      const { ip, nic } = request;
      // Logged later: other addresses may be waiting to be announced.
      setImmediate(() => log({ level: "info", event: "addressAnnounced", fields: { ip, nic } }));
    },
    close: () => {
      batch.close();
      announcer.close();
    },
  };
}

interface NeighbourList {
  readonly askedAt: number;
  readonly neighbours: Promise<readonly Neighbour[]>;
}

/**
 * The kernel's neighbours through a warm `ip`. A child that runs for long may know a NIC by an old
 * index, so a line that fails because of its device is carried out once more by a new child.
 */
function batchedNeighbours(batch: IpQueries): AskableNeighbours {
  const lists = new Map<string, NeighbourList>();
  const ask = async (line: string | null, show: string): Promise<string> => {
    try {
      const { shown, problem } = await batch.ask(line, show);
      if (!/device/i.test(problem)) return shown;
    } catch {
      // The child ended: a new process is forked for this request.
    }
    const input = `${line ?? show}\n`;
    const words = ["-json", "-force", "-batch", "-"];
    const result = await runCommand("ip", words, { input, timeoutMs: START_MAX_MS });
    // An empty table would say that nobody has the address.
    if (result.kind === "notSpawned") throw new Error(`ip neigh: ${result.reason}`);
    if (result.kind === "timedOut") throw new LateAnswerError("ip neigh: no answer in time");
    return result.stdout;
  };
  const list = async (words: string, since: number): Promise<readonly Neighbour[]> => {
    if (!NIC_NAME.test(words.split(" ", 1)[0] ?? "")) return [];
    const now = performance.now();
    const last = lists.get(words);
    if (last !== undefined && last.askedAt >= since && now - last.askedAt < LIST_FRESH_MS) {
      return last.neighbours;
    }
    const neighbours = ask(null, `neigh show dev ${words}`).then(parseNeighbours);
    lists.set(words, { askedAt: now, neighbours });
    return neighbours;
  };
  const knowsUse = findOutUse();
  const change = together((lines) => ask(lines.join("\n"), SHOW_LOOPBACK));
  const setStates = async ({ ip, nic }: Place, mac: string, states: readonly string[]) => {
    if (isIP(ip) === 0 || !NIC_NAME.test(nic) || !MAC.test(mac) || !hasNeighbours(nic)) return;
    const entry = `${ip} lladdr ${mac} dev ${nic}`;
    await change(states.map((state) => `neigh replace ${entry} nud ${state}`).join("\n"));
  };
  return {
    forget: async (ip, nic) => {
      if (isIP(ip) === 0 || !NIC_NAME.test(nic) || !hasNeighbours(nic)) return;
      // The kernel probes a failed entry again. `del` of a missing entry would end the `ip` child
      // and fail all pending requests; `flush` reads the whole table each time.
      await change(`neigh replace ${ip} dev ${nic} nud failed`);
    },
    // The kernel sends a request only when the state changes to `probe`.
    ask: (place, mac) => setStates(place, mac, ["stale", "probe"]),
    restore: (place, mac) => setStates(place, mac, ["stale"]),
    list: (nic, since) => list(`${nic} ${ANSWERED}`, since),
    show: async (nic) =>
      NIC_NAME.test(nic) && hasNeighbours(nic) ? ask(null, `neigh show dev ${nic} nud all`) : "[]",
    listAsked: (nic) => list(nic, Number.NEGATIVE_INFINITY),
    request: async (ip, nic) => {
      if (isIP(ip) === 0 || !NIC_NAME.test(nic) || !hasNeighbours(nic)) return false;
      if (!(await knowsUse)) return false;
      const { problem } = await batch.ask(`neigh replace ${ip} dev ${nic} use`, SHOW_LOOPBACK);
      return problem === "";
    },
    setOwnMac: async (nic) => {
      if (!NIC_NAME.test(nic)) return false;
      // From a full listing `ip` also learns the index of the NIC, which else takes a new socket.
      const { shown } = await batch.ask(null);
      const mac = parseJsonRecords(shown)?.find((link) => link["ifname"] === nic)?.["address"];
      if (typeof mac !== "string" || !MAC.test(mac)) return false;
      return (await batch.ask(`link set dev ${nic} address ${mac}`)).problem === "";
    },
  };
}

/**
 * True if `ip neigh` has the word `use`, which came with iproute2 5.16. It cannot be tried in the
 * long-lived child: an unknown word ends that, and fails the requests that wait.
 */
async function findOutUse(): Promise<boolean> {
  const help = await runCommand("ip", ["neigh", "help"], { timeoutMs: START_MAX_MS });
  return help.kind === "exited" && help.stderr.includes("[ use ]");
}

/**
 * False for a loopback and the like: all its traffic shares one neighbour entry, and changing that
 * entry would cut the interface off.
 */
const hasNeighbours = oncePerTurn((nic: string): boolean => {
  const flags = readText(`/sys/class/net/${nic}/flags`);
  if (flags !== "") return (Number(flags) & WITHOUT_NEIGHBOURS) === 0;
  // It has gone, or no descriptor is free. Such interfaces have no hardware address.
  return recallInterfaces()[nic]?.some(({ mac }) => /[1-9a-f]/.test(mac)) === true;
});

/** Collects the lines that are given in one turn of the loop, and carries them out at once. */
function together(carryOut: (lines: readonly string[]) => Promise<unknown>) {
  let lines: string[] = [];
  let isDone: Promise<unknown> | null = null;
  return async (line: string): Promise<void> => {
    lines.push(line);
    isDone ??= new Promise((resolve) => setImmediate(resolve)).then(() => {
      const all = lines;
      lines = [];
      isDone = null;
      return carryOut(all);
    });
    await isDone;
  };
}

/** True when the machine with this hardware address has the address, whoever else has it. */
async function askAlone(
  place: Place,
  mac: string,
  how: Asking,
  neighbours: AskableNeighbours,
): Promise<boolean> {
  const gapMs = how.waitMs / how.requests;
  let hasAnswered = false;
  for (let left = how.requests; left > 0 && !hasAnswered; left--) {
    // The kernel sends a request at once only if it has no cached entry.
    await neighbours.forget(place.ip, place.nic);
    await neighbours.ask(place, mac);
    hasAnswered = await isConfirmed(place, mac, gapMs, neighbours);
  }
  // Packets from here must not keep going to a silent machine.
  if (!hasAnswered) await neighbours.forget(place.ip, place.nic);
  return hasAnswered;
}

async function isConfirmed(
  { ip, nic }: Place,
  mac: string,
  gapMs: number,
  neighbours: NeighbourTable,
): Promise<boolean> {
  const askedAt = performance.now();
  for (;;) {
    const isLast = performance.now() >= askedAt + gapMs;
    const known = await neighbours.list(nic, askedAt);
    const found = known.find((one) => canonicalIp(one.ip) === canonicalIp(ip));
    if (found?.mac === mac && found.isReachable) return true;
    if (isLast) return false;
    await waitMs(POLL_MS);
  }
}

/**
 * Time for which the silence of an address is still evidence, in milliseconds. It must last while
 * the takeover that it triggers starts many addresses in a row.
 */
export const SILENCE_FRESH_MS = 500;
const SILENCES_MAX = 512;

interface Silence {
  readonly endedAt: number;
  readonly waitedMs: number;
}

/**
 * Addresses that did not answer a moment ago, when this node checked whether the peer still holds
 * them. The start that follows need not wait for the same silence again; for many addresses in a
 * row, that wait would be most of the outage. Each silence is used once.
 */
export class RecentSilences {
  readonly #now: () => number;
  readonly #silences = new Map<string, Silence>();

  /** `now` is a monotonic clock in milliseconds. */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Notes for how long no answer came; null: one came. */
  note(place: Place, waitedMs: number | null): void {
    const key = placeKey(place);
    this.#silences.delete(key);
    if (waitedMs === null) return;
    const [oldest] = this.#silences.keys();
    if (this.#silences.size >= SILENCES_MAX && oldest !== undefined) this.#silences.delete(oldest);
    this.#silences.set(key, { endedAt: this.#now(), waitedMs });
  }

  /** True when no answer came for at least `waitMs` a moment ago. The entry is used up. */
  take(place: Place, waitMs: number): boolean {
    const key = placeKey(place);
    const silence = this.#silences.get(key);
    this.#silences.delete(key);
    if (silence === undefined || silence.waitedMs < waitMs) return false;
    return this.#now() - silence.endedAt <= SILENCE_FRESH_MS;
  }
}

/** Facts about the other node. */
interface PeerPorts {
  /** Its hardware addresses; empty until it has reported them. */
  readonly peerMacs: () => readonly string[];
  /** True while it is a member of the same ring. */
  readonly isPeerHere: () => boolean;
}

interface Answered {
  readonly owner: string;
  readonly others: readonly string[];
  /** True if the owner did not answer the last request. */
  readonly isMissed: boolean;
}

/**
 * Machines outside the cluster that answered for an address along with the other node, while that
 * node was a member. After the node is lost, their answers say nothing about it.
 */
export class ThirdMachines {
  readonly #peer: PeerPorts;
  readonly #seen = new Map<string, Answered>();

  constructor(peer: PeerPorts) {
    this.#peer = peer;
  }

  /** Notes the hardware addresses of all hosts that answered one request. */
  note(place: Place, macs: readonly string[]): void {
    // After the loss of the peer, the question will be whether it still answers.
    if (!this.#peer.isPeerHere()) return;
    const key = placeKey(place);
    const known = this.#peer.peerMacs();
    const owner = macs.find((mac) => known.includes(mac));
    const others = macs.filter((mac) => !known.includes(mac));
    const before = this.#seen.get(key);
    this.#seen.delete(key);
    if (owner !== undefined && others.length > 0) {
      this.#seen.set(key, { owner, others, isMissed: false });
    } else if (owner === undefined && before?.isMissed === false) {
      // The peer may have been lost during this request.
      this.#seen.set(key, { ...before, isMissed: true });
    }
  }

  /** The other node's hardware address, if it answered along with this machine; otherwise null. */
  ownerBeside(place: Place, mac: string): string | null {
    const seen = this.#seen.get(placeKey(place));
    const isKnown = seen?.others.includes(mac) === true;
    return isKnown && this.#peer.peerMacs().includes(seen.owner) ? seen.owner : null;
  }
}
