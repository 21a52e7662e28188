/**
 * Reports the ports of this host, and counts the clients of those that the peer lacks. A pair with
 * the same ports on both hosts counts nothing. Source:
 * docs/develop/watch-and-rating.md#ports-of-the-standby.
 */
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { isDeepStrictEqual } from "node:util";
import { canonicalAddress, compareText, groupBy } from "../../base/index.ts";
import {
  findSocketOwners,
  type ListeningSocket,
  readListening,
  readUnitState,
  unitOfProcess,
} from "../../linux/host-checks/index.ts";
import { PORT_USE_TABLE, renderPortUse } from "../../linux/nft/index.ts";
import type { PortDuties } from "../core/agent/index.ts";
import {
  followPortUse,
  isAccepted,
  isPortNeeded,
  NO_PORT_USE,
  type PortCounts,
} from "../core/inspection/index.ts";
import type { HostPort, HostPorts, PortOwner } from "../core/model/index.ts";
import { CountingTable, parseElements } from "../shell/counting-table.ts";

/** With more sockets, as for a range of ports, the hosts are not compared. */
const LISTENING_MAX = 2000;
/** Most ports whose owner is searched, which reads the open files of all processes. */
const LACKING_MAX = 32;
/** Time for which each glance of the inspector looks again, after the hosts' ports have changed. */
const HURRY_MS = 60_000;
/** Least time between two readings, so that one burst of a scanner counts once. */
const READING_GAP_MS = 4000;

type Lacking = HostPorts["used"][number];

export class PortKeeper {
  /** Grows when the peer should get a new report. */
  news = 0;
  readonly #duties: () => PortDuties;
  readonly #table: CountingTable;
  #owners = new Map<string, PortOwner>();
  #lacking: readonly Lacking[] = [];
  #use = NO_PORT_USE;
  /** The table's counts at its last reading, by set and place. */
  #counted = new Map<string, number>();
  #readAtMs = Number.NEGATIVE_INFINITY;
  #hurryUntilMs = 0;
  /** The peer's report, and the ports that only one host had, at the last look. */
  #peer: HostPorts | null = null;
  #differences = "";
  #report: HostPorts | undefined;
  #look: Promise<void> | null = null;
  #isClosed = false;

  constructor(runFolder: string, duties: () => PortDuties) {
    this.#duties = duties;
    this.#table = new CountingTable({
      table: PORT_USE_TABLE,
      mark: join(runFolder, "ports-table"),
    });
  }

  /** The report for an inspection. Absent: there is no address, or there are too many sockets. */
  async report(): Promise<HostPorts | undefined> {
    await this.#lookOnce();
    return this.#report;
  }

  /** Call it every few seconds. It looks only while something is changing, or is wrong here. */
  async glance(peer: HostPorts | null): Promise<void> {
    const isDue =
      peer !== this.#peer ||
      (peer?.used.length ?? 0) > 0 ||
      this.#use.isUndecided ||
      performance.now() < this.#hurryUntilMs;
    if (!isDue) return;
    const before = this.#summarize();
    await this.#lookOnce();
    if (!isDeepStrictEqual(before, this.#summarize())) this.news += 1;
  }

  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#table.remove();
  }

  /** The parts of the report that concern the peer. */
  #summarize() {
    const { listening = [], used = [], haveMostClients = false } = this.#report ?? {};
    const there = portsOf(this.#peer?.listening ?? []);
    const shared = listening.filter(({ port }) => there.has(port));
    return { shared, used, haveMostClients };
  }

  #lookOnce(): Promise<void> {
    this.#look ??= this.#lookNow().finally(() => {
      this.#look = null;
    });
    return this.#look;
  }

  async #lookNow(): Promise<void> {
    const duties = this.#duties();
    const { addresses, peer, stopped } = duties;
    const open = ["0.0.0.0", "::", ...addresses];
    const all = addresses.length === 0 ? [] : readListening();
    const sockets = onePerPlace(all.filter(({ ip }) => open.includes(canonicalAddress(ip))));
    const listening = sockets.map(({ ip, port }) => ({ ip, port }));
    const ports = portsOf(listening);
    const isCompared = addresses.length > 0 && listening.length <= LISTENING_MAX;
    this.#peer = peer;
    this.#lacking = isCompared ? await this.#listLacking(sockets, duties) : [];
    const counts = await this.#count([...ports], duties);
    const lacking = this.#lacking.map(placeOf);
    const nowMs = Math.floor(performance.now());
    if (counts !== null) this.#use = followPortUse(this.#use, { counts, lacking }, nowMs);
    const { usedAt, haveMostClients } = this.#use;
    const used = this.#lacking.filter((one) => usedAt.has(placeOf(one)));
    this.#report = isCompared ? { listening, stopped, used, haveMostClients } : undefined;
    const missing = (peer?.listening ?? []).filter(({ port }) => !ports.has(port));
    const differences = JSON.stringify([lacking, missing, lacking.length > 0 && duties.held]);
    if (differences !== this.#differences) this.#hurryUntilMs = nowMs + HURRY_MS;
    this.#differences = differences;
  }

  /** While the peer is away, it is taken to lack what it lacked before. */
  async #listLacking(sockets: readonly ListeningSocket[], duties: PortDuties) {
    const { addresses, peer, starts, skipped } = duties;
    const there = groupBy(peer?.listening ?? [], ({ port }) => String(port));
    const known = this.#owners;
    const owners = new Map<string, PortOwner>();
    const found = new Map<string, Lacking>();
    for (const socket of sockets.filter(({ port }) => !skipped.includes(String(port)))) {
      const { inode, port } = socket;
      const places = addresses
        .map((ip) => ({ ip, port }))
        .filter((one) => !found.has(placeOf(one)) && isAccepted([socket], one))
        .filter((one) =>
          peer === null
            ? isAccepted(this.#lacking, one)
            : !isAccepted(there.get(String(port)) ?? [], one),
        );
      if (places.length === 0 || owners.size >= LACKING_MAX) continue;
      const owner = known.get(inode) ?? (await describeOwner(inode));
      owners.set(inode, owner);
      if (!isPortNeeded(port, owner, starts)) continue;
      for (const one of places) found.set(placeOf(one), { ...one, program: owner.program });
    }
    this.#owners = owners;
    return [...found.values()].sort(comparePlaces);
  }

  /** The counts since the last reading; null: it is too early for another. */
  async #count(ports: readonly number[], { held, peer, peerAddresses }: PortDuties) {
    const isWanted = peer !== null && this.#lacking.some(({ ip }) => held.includes(ip));
    if (!isWanted || this.#isClosed) {
      await this.#table.remove();
      return [];
    }
    if (performance.now() - this.#readAtMs < READING_GAP_MS) return null;
    this.#readAtMs = performance.now();
    const rules = renderPortUse({ addresses: held, peerAddresses, ports });
    const elements = parseElements((await this.#table.list(rules)) ?? "").map(
      ({ set, ip, port, packets }) => ({ set, place: placeOf({ ip, port: port ?? 0 }), packets }),
    );
    const before = this.#counted;
    const after = new Map(elements.map(({ set, place, packets }) => [`${set} ${place}`, packets]));
    this.#counted = after;
    return [...new Set(elements.map(({ place }) => place))].map((place): PortCounts => {
      const added = (set: string): number =>
        (after.get(`${set} ${place}`) ?? 0) - (before.get(`${set} ${place}`) ?? 0);
      const [connections, requests] = [added("connections"), added("requests")];
      return { place, connections, requests, replies: added("replies") };
    });
  }
}

async function describeOwner(inode: string): Promise<PortOwner> {
  await nextTurn(); // Several searches in a row must not hold up the agent.
  const [first] = findSocketOwners(inode);
  const unit = (first && unitOfProcess(first.pid)) ?? "";
  // What an agent starts by itself runs in the unit of lb-agent.
  const isOfHost = unit !== "" && unit !== unitOfProcess(process.pid);
  const startsAtBoot = isOfHost && readUnitState(unit) === "enabled";
  return { program: first?.name ?? "", unit, startsAtBoot };
}

/** Each place once: a server may have a socket for each of its workers. */
function onePerPlace(sockets: readonly ListeningSocket[]): readonly ListeningSocket[] {
  const places = new Map(sockets.map((one) => [placeOf(one), one]));
  return [...places.values()].sort(comparePlaces);
}

function portsOf(places: readonly HostPort[]): ReadonlySet<number> {
  return new Set(places.map(({ port }) => port));
}

function placeOf({ ip, port }: HostPort): string {
  return `${canonicalAddress(ip)} ${port}`;
}

function comparePlaces(a: HostPort, b: HostPort): number {
  return a.port - b.port || compareText(a.ip, b.ip);
}
