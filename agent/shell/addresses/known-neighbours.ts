/**
 * Finds out whether this host hears anybody on the link of an address
 * (docs/develop/ownership.md#a-host-that-hears-nobody-is-probably-the-one-that-is-cut-off). The
 * kernel sends the ARP or NDP requests, so no process is started during a takeover.
 *
 * A router may forward packets while it answers no request. The kernel then keeps its entry for as
 * long as TCP confirms it, and a probe must not end that. So a host that serves never invalidates
 * an entry, and every probe puts back the entries of the neighbours that have not answered.
 */

import { isIP } from "node:net";
import { parseJsonRecords } from "../../../linux/json-records.ts";
import type { NeighboursFound, Reach } from "../../core/model/index.ts";
import { canonicalIp } from "../hints/index.ts";
import type { Place } from "./address-place.ts";

/** Most neighbours that are remembered for one link, and most others that a survey tries. */
const NEIGHBOURS_MAX = 4;
/** A neighbour is forgotten when it has missed this many surveys in a row. */
const MISSES_MAX = 3;
/**
 * A survey sends one request a second, because switches with ARP inspection shut a port that sends
 * 15. A silent neighbour gets two: one by unicast and one by broadcast.
 */
const SURVEY = { waitMs: 300, gapMs: 700, requestsMax: 2 } as const;
/** The table is read this long before the wait ends, so that the result comes in time. */
const READING_MS = 3;
/** An answer that missed its own probe counts for a next one that begins within this time. */
const LATE_ANSWER_MS = 1500;

const MAC = /^[0-9a-f]{2}(:[0-9a-f]{2})+$/;
/** States of the entries that the kernel maintains, and is not probing at the moment. */
const RESOLVED = ["REACHABLE", "STALE", "DELAY"];
/** States in which the kernel sends packets to the neighbour without waiting for an answer. */
const USABLE = [...RESOLVED, "PROBE"];
/** States of entries that were set by hand. A probe would overwrite them. */
const FIXED = ["PERMANENT", "NOARP"];

export interface NeighbourPorts {
  /** The kernel's neighbours on an interface, as `ip -json neigh show` prints them. */
  readonly show: (nic: string) => Promise<string>;
  /** Has the kernel confirm an entry by unicast. Packets keep flowing meanwhile. */
  readonly confirm: (nic: string, ip: string, mac: string) => Promise<void>;
  /** Has the kernel resolve an address by broadcast. Packets wait for the answer. */
  readonly resolve: (nic: string, ip: string, waitMs: number) => Promise<unknown>;
  /** Ends the kernel's requests, and leaves a usable entry with this hardware address. */
  readonly restore: (nic: string, ip: string, mac: string) => Promise<void>;
  readonly gateways: (nic: string) => readonly string[];
  /** The peer's hardware addresses, and the addresses of both the peer and the service. */
  readonly ofCluster: () => readonly string[];
  /** True while this host may have an address of the service. */
  readonly isServing: () => boolean;
  /** True while the peer is heard, so that no takeover is probing the neighbours. */
  readonly isCalm: () => boolean;
  readonly wait: (ms: number) => Promise<void>;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
}

/** One probe of a takeover. */
export interface NeighbourQuery {
  readonly waitMs: number;
  /** The peer has been silent since the previous probe, so late answers to that one count. */
  readonly isRepeated: boolean;
  /** Called when the requests are out. */
  readonly onSent: () => void;
}

/** The result of such a probe; see the event `addressesProbed`. */
export interface LinkFound {
  readonly neighbours?: NeighboursFound;
  readonly reach: Reach;
}

/** The neighbours that one probe has tried on one link. */
interface Tried {
  readonly ips: readonly string[];
  readonly gateways: readonly string[];
  readonly answered: readonly string[];
  readonly isAnyKnown: boolean;
}

interface Entry {
  readonly ip: string;
  readonly mac: string;
  readonly state: string;
}

interface Link {
  readonly nic: string;
  /** The neighbours that have answered a survey, each with the number of surveys missed since. */
  readonly known: Map<string, number>;
  /** Neighbours whose next request is a broadcast: some ignore unicast, or have been replaced. */
  readonly byBroadcast: Set<string>;
  /** The neighbours that did not answer the last probe of a takeover in time, and when it ended. */
  unanswered: { readonly ips: readonly string[]; readonly at: number };
  /** Counts the surveys, so that each tries other entries of a long table. */
  surveys: number;
}

/** The third machines that answer on each link. */
export class KnownNeighbours {
  readonly #ports: NeighbourPorts;
  readonly #links = new Map<string, Link>();

  constructor(ports: NeighbourPorts) {
    this.#ports = ports;
  }

  knowsAny(nic: string): boolean {
    return (this.#links.get(nic)?.known.size ?? 0) > 0;
  }

  /**
   * Learns who answers on a link. A host that serves only reads what the kernel has confirmed by
   * itself. Rejects if `ip` fails.
   */
  async survey(nic: string): Promise<void> {
    const link = this.#linkOf(nic);
    link.surveys += 1;
    const entries = await this.#read(nic);
    const first = this.#listFirst(link, entries);
    const chosen = [...first, ...this.#listOthers(link, entries, first)];
    const confirmed = this.#listReachable(entries, chosen);
    for (const ip of confirmed) noteAnswer(link, ip);
    for (const ip of chosen.filter((one) => !confirmed.includes(one))) {
      if (!link.known.has(ip) && link.known.size >= NEIGHBOURS_MAX) continue;
      const hasAnswered = await this.#surveyOne(link, ip);
      if (hasAnswered === true) noteAnswer(link, ip);
      if (hasAnswered === false) noteMiss(link, ip);
    }
  }

  /** Probes the neighbours on the links of these addresses. Never rejects. */
  async ask(places: readonly Place[], query: NeighbourQuery): Promise<LinkFound> {
    const probes = [...new Set(places.map(({ nic }) => nic))].map((nic) => {
      const addresses = places.filter((one) => one.nic === nic).map(({ ip }) => canonicalIp(ip));
      return this.#askLink(this.#linkOf(nic), addresses, query);
    });
    // If `ip` has failed, nothing suggests that this host is cut off.
    return Promise.all(probes).then(sumUp, () => ({ reach: "unknown" }));
  }

  /** Says whether a neighbour answers; null: it could not be probed without disturbing traffic. */
  async #surveyOne(link: Link, ip: string): Promise<boolean | null> {
    const { isCalm, isServing, wait, now } = this.#ports;
    for (let requests = 0; requests < SURVEY.requestsMax; requests++) {
      if (isServing() || !isCalm()) return null;
      const before = await this.#read(link.nic);
      if (this.#listReachable(before, [ip]).length > 0) return true;
      // Packets have just gone there, and the kernel is about to find out by itself.
      if (before.some((one) => one.ip === ip && one.state === "DELAY")) return null;
      const answered = await this.#probe(link, [ip], before, { untilAt: now() + SURVEY.waitMs });
      await wait(SURVEY.gapMs);
      if (answered.length > 0) return true;
    }
    return false;
  }

  async #askLink(link: Link, addresses: readonly string[], query: NeighbourQuery): Promise<Tried> {
    const beganAt = this.#ports.now();
    // The addresses are being probed too, and a restored entry would look like their answer.
    const before = (await this.#read(link.nic)).filter(({ ip }) => !addresses.includes(ip));
    // A router may take longer to answer than one probe waits.
    const isRecent = query.isRepeated && beganAt - link.unanswered.at < LATE_ANSWER_MS;
    const late = this.#listReachable(before, isRecent ? link.unanswered.ips : []);
    const ips = this.#choose(link, before, addresses.map(isIP));
    const untilAt = beganAt + query.waitMs - READING_MS;
    const answered = await this.#probe(link, ips, before, { untilAt, onSent: query.onSent });
    link.unanswered = { ips: ips.filter((ip) => !answered.includes(ip)), at: this.#ports.now() };
    return {
      ips,
      gateways: this.#ports.gateways(link.nic).filter((ip) => ips.includes(ip)),
      answered: [...answered, ...late],
      isAnyKnown: ips.some((ip) => link.known.has(ip)),
    };
  }

  /**
   * The neighbours for one probe of a takeover. They are of the address's own family if there are
   * any: a firewall can drop all of IPv6 and still let ARP pass.
   */
  #choose(link: Link, entries: readonly Entry[], families: readonly number[]): readonly string[] {
    const all = this.#listFirst(link, entries);
    const isOfFamily = (ip: string): boolean => families.includes(isIP(ip));
    const isWanted = all.some(isOfFamily) ? isOfFamily : () => true;
    const first = all.filter(isWanted).slice(0, NEIGHBOURS_MAX);
    const candidates = entries.filter(({ ip }) => isWanted(ip));
    const others = this.#listOthers(link, candidates, first);
    return [...first, ...others.slice(0, Math.max(1, NEIGHBOURS_MAX - first.length))];
  }

  /** Sends one request to each of these neighbours, and returns those that answer in time. */
  async #probe(
    link: Link,
    ips: readonly string[],
    before: readonly Entry[],
    { untilAt, onSent }: { readonly untilAt: number; readonly onSent?: () => void },
  ) {
    const { confirm, resolve, restore, isServing, wait, now } = this.#ports;
    const { nic, byBroadcast } = link;
    const usable = before.filter(({ ip, state }) => ips.includes(ip) && USABLE.includes(state));
    for (const ip of byBroadcast) if (before.every((one) => one.ip !== ip)) byBroadcast.delete(ip);
    const byUnicast = usable.filter(({ ip }) => isServing() || !byBroadcast.has(ip));
    for (const ip of ips.filter((one) => byUnicast.every((entry) => entry.ip !== one))) {
      // If no request can be sent to one neighbour, that one counts as silent.
      resolve(nic, ip, untilAt - now()).catch(() => {});
    }
    await Promise.all(byUnicast.map(({ ip, mac }) => confirm(nic, ip, mac)));
    onSent?.();
    await wait(Math.max(0, untilAt - now()));
    const after = await this.#read(nic);
    const restorations = usable.flatMap(({ ip, mac }) => {
      const entry = after.find((one) => one.ip === ip);
      // An announcement may have changed the hardware address meanwhile.
      if (entry !== undefined && RESOLVED.includes(entry.state)) return [];
      if (!byBroadcast.delete(ip)) byBroadcast.add(ip);
      return restore(nic, ip, entry?.state === "PROBE" ? entry.mac : mac);
    });
    await Promise.all(restorations);
    return this.#listReachable(after, ips);
  }

  /** The gateways and the known neighbours, as far as they may be probed. */
  #listFirst({ nic, known }: Link, entries: readonly Entry[]): readonly string[] {
    const ofCluster = this.#ports.ofCluster();
    const barred = entries.filter((one) => !mayProbe(one, ofCluster)).map(({ ip }) => ip);
    const ips = new Set([...this.#ports.gateways(nic), ...known.keys()]);
    return [...ips].filter((ip) => !ofCluster.includes(ip) && !barred.includes(ip));
  }

  /** A few more from the kernel's table: those that it has confirmed, then the rest in turn. */
  #listOthers(link: Link, entries: readonly Entry[], first: readonly string[]): readonly string[] {
    const ofCluster = this.#ports.ofCluster();
    const others = entries.filter(
      (one) => RESOLVED.includes(one.state) && mayProbe(one, ofCluster) && !first.includes(one.ip),
    );
    const from = (link.surveys * NEIGHBOURS_MAX) % Math.max(1, others.length);
    return [...others.slice(from), ...others.slice(0, from)]
      .toSorted((a, b) => RESOLVED.indexOf(a.state) - RESOLVED.indexOf(b.state))
      .slice(0, NEIGHBOURS_MAX)
      .map(({ ip }) => ip);
  }

  #listReachable(entries: readonly Entry[], ips: readonly string[]): readonly string[] {
    const ofCluster = this.#ports.ofCluster();
    return ips.filter((ip) =>
      entries.some(
        (one) => one.ip === ip && one.state === "REACHABLE" && !ofCluster.includes(one.mac),
      ),
    );
  }

  async #read(nic: string): Promise<readonly Entry[]> {
    const records = parseJsonRecords(await this.#ports.show(nic)) ?? [];
    return records.flatMap(({ dst: ip, lladdr, state, extern_learn: isExternal }) => {
      if (typeof ip !== "string" || isIP(ip) === 0) return [];
      const mac = typeof lladdr === "string" && MAC.test(lladdr) ? lladdr : "";
      const [shown = ""] = Array.isArray(state) ? state : [];
      // A routing daemon maintains such an entry.
      return [{ ip, mac, state: isExternal === undefined ? String(shown) : "PERMANENT" }];
    });
  }

  #linkOf(nic: string): Link {
    const link = this.#links.get(nic) ?? {
      nic,
      known: new Map(),
      byBroadcast: new Set(),
      unanswered: { ips: [], at: 0 },
      surveys: 0,
    };
    this.#links.set(nic, link);
    return link;
  }
}

function sumUp(links: readonly Tried[]): LinkFound {
  const leadsToClients = ({ gateways, answered }: Tried): boolean =>
    answered.some((ip) => gateways.length === 0 || gateways.includes(ip));
  if (links.some(({ answered }) => answered.length > 0)) {
    return { neighbours: "answered", reach: links.some(leadsToClients) ? "clients" : "unknown" };
  }
  if (links.some(({ isAnyKnown }) => isAnyKnown)) return { neighbours: "silent", reach: "nobody" };
  // An old entry that has never answered is not missed, but a gateway is.
  return { reach: links.some(({ gateways }) => gateways.length > 0) ? "nobody" : "unknown" };
}

function mayProbe({ ip, mac, state }: Entry, ofCluster: readonly string[]): boolean {
  return !FIXED.includes(state) && !ofCluster.includes(ip) && !ofCluster.includes(mac);
}

function noteAnswer({ known }: Link, ip: string): void {
  if (known.has(ip) || known.size < NEIGHBOURS_MAX) known.set(ip, 0);
}

function noteMiss({ known }: Link, ip: string): void {
  const misses = (known.get(ip) ?? MISSES_MAX) + 1;
  if (misses < MISSES_MAX) known.set(ip, misses);
  else known.delete(ip);
}
