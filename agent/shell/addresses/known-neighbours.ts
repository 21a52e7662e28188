/**
 * Finds out whether this host hears anybody on the link of an address (docs/decisions/0085). The
 * kernel sends the ARP or NDP requests, so no process is started during a takeover.
 */

import { isIP } from "node:net";
import { parseJsonRecords } from "../../../resource-agents/contract.ts";
import type { NeighboursFound } from "../../core/model/index.ts";

/** Most neighbours that are remembered for one link, and most others that are probed with them. */
const NEIGHBOURS_MAX = 4;
/** A neighbour is forgotten when it has missed this many surveys in a row. */
const MISSES_MAX = 3;
/** A survey repeats its probe while a known neighbour is missing, because packets get lost. */
const SURVEY = { waitMs: 300, probesMax: 8 } as const;
/** The table is read this long before the wait ends, so that the result comes in time. */
const READING_MS = 3;
/** An answer that missed its own probe counts for a next one that begins within this time. */
const LATE_ANSWER_MS = 1500;

const MAC = /^[0-9a-f]{2}(:[0-9a-f]{2})+$/;
/** States of the entries that the kernel maintains, and is not probing at the moment. */
const RESOLVED = ["REACHABLE", "STALE", "DELAY"];
/** States of entries that were set by hand. A probe would overwrite them. */
const FIXED = ["PERMANENT", "NOARP"];

export interface NeighbourPorts {
  /** The kernel's neighbours on an interface, as `ip -json neigh show` prints them. */
  readonly show: (nic: string) => Promise<string>;
  /** Has the kernel confirm an entry by unicast. Packets keep flowing meanwhile. */
  readonly confirm: (nic: string, ip: string, mac: string) => Promise<void>;
  /** Has the kernel resolve an address from scratch. */
  readonly resolve: (nic: string, ip: string, waitMs: number) => Promise<unknown>;
  readonly gateways: (nic: string) => readonly string[];
  /** The peer's hardware addresses, and the addresses of both the peer and the service. */
  readonly ofCluster: () => readonly string[];
  readonly wait: (ms: number) => Promise<void>;
  /** A monotonic clock, in milliseconds. */
  readonly now: () => number;
}

interface Entry {
  readonly ip: string;
  readonly mac: string;
  readonly state: string;
}

interface Link {
  /** The neighbours that have answered a survey, each with the number of surveys missed since. */
  readonly known: Map<string, number>;
  /** The neighbours that did not answer the last probe in time, and when that ended. */
  unanswered: { readonly ips: readonly string[]; readonly at: number };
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

  /** Learns who answers on a link. Call it only while the peer is heard. Rejects if `ip` fails. */
  async survey(nic: string): Promise<void> {
    const { known } = this.#linkOf(nic);
    const answered = new Set<string>();
    for (let probes = 0; probes < SURVEY.probesMax; probes++) {
      for (const ip of await this.#probe(nic, SURVEY.waitMs)) answered.add(ip);
      if ([...known.keys()].every((ip) => answered.has(ip))) break;
    }
    for (const [ip, misses] of known) {
      if (answered.has(ip)) known.set(ip, 0);
      else if (misses + 1 < MISSES_MAX) known.set(ip, misses + 1);
      else known.delete(ip);
    }
    for (const ip of answered) if (known.size < NEIGHBOURS_MAX) known.set(ip, 0);
  }

  /**
   * Probes the neighbours on these links for `waitMs`. Undefined: none is known, or `ip` has
   * failed, so nothing suggests that this host is cut off.
   */
  async ask(nics: readonly string[], waitMs: number): Promise<NeighboursFound | undefined> {
    if (!nics.some((nic) => this.knowsAny(nic))) return undefined;
    const probes = nics.map((nic) => this.#probe(nic, waitMs - READING_MS));
    const answered = await Promise.all(probes).catch(() => null);
    if (answered === null) return undefined;
    return answered.flat().length > 0 ? "answered" : "silent";
  }

  /** Sends one request to each neighbour, and returns those that answer. */
  async #probe(nic: string, waitMs: number): Promise<readonly string[]> {
    const { confirm, resolve, wait, now } = this.#ports;
    const [link, beganAt] = [this.#linkOf(nic), now()];
    const before = await this.#read(nic);
    // A router may take longer to answer than one probe waits.
    const awaited = beganAt - link.unanswered.at < LATE_ANSWER_MS ? link.unanswered.ips : [];
    const late = this.#listReachable(before, awaited);
    const asked = this.#choose(nic, before);
    const confirmations = asked.flatMap((ip) => {
      const entry = before.find((one) => one.ip === ip);
      if (entry !== undefined && RESOLVED.includes(entry.state)) return confirm(nic, ip, entry.mac);
      // If no request can be sent to one neighbour, that one counts as silent.
      resolve(nic, ip, waitMs).catch(() => {});
      return [];
    });
    await Promise.all(confirmations);
    await wait(Math.max(0, beganAt + waitMs - now()));
    const answered = this.#listReachable(await this.#read(nic), asked);
    link.unanswered = { ips: asked.filter((ip) => !answered.includes(ip)), at: now() };
    return [...new Set([...answered, ...late])];
  }

  /** The gateways, the known neighbours, and a few more from the kernel's table. */
  #choose(nic: string, entries: readonly Entry[]): readonly string[] {
    const first = [...this.#ports.gateways(nic), ...this.#linkOf(nic).known.keys()];
    const ofCluster = new Set(this.#ports.ofCluster());
    const isUsable = ({ ip, mac, state }: Entry): boolean =>
      !FIXED.includes(state) && !ofCluster.has(ip) && !ofCluster.has(mac);
    const others = entries
      .filter((one) => RESOLVED.includes(one.state) && isUsable(one) && !first.includes(one.ip))
      .toSorted((a, b) => RESOLVED.indexOf(a.state) - RESOLVED.indexOf(b.state))
      .slice(0, NEIGHBOURS_MAX);
    const usable = first.filter(
      (ip) => !ofCluster.has(ip) && entries.every((one) => one.ip !== ip || isUsable(one)),
    );
    return [...new Set([...usable, ...others.map(({ ip }) => ip)])];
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
    const link = this.#links.get(nic) ?? { known: new Map(), unanswered: { ips: [], at: 0 } };
    this.#links.set(nic, link);
    return link;
  }
}
