/** Decides when the files of the servers are compared, and passes the reports on. */
import { isDeepStrictEqual } from "node:util";
import { withinMs } from "../../agent/shell/clock.ts";
import type { SiteReport } from "../../base/index.ts";
import { ComparedSite, type SitePorts } from "./compared-site.ts";
import { type CallPorts, type Occasion, PeerCalls, type SiteCall } from "./peer-calls.ts";

/** Time between two comparisons: a bit less than two routine inspections, which start them. */
const INTERVAL_MS = 55_000;
/** The same while the hosts differ, or a comparison is incomplete. */
const AMISS_INTERVAL_MS = 25_000;
/** An operator's request has to be answered within 35 s. */
const PATIENCE_MS = 25_000;

export interface ComparerPorts extends Omit<SitePorts, "calls">, CallPorts {
  /** The servers whose files both hosts compare. */
  readonly listServers: () => readonly string[];
  /** True during operations and deployments. These get the host to themselves. */
  readonly isBusy: () => boolean;
  readonly onCompared: (reports: readonly SiteReport[]) => void;
}

interface WaitingRound {
  occasion: Occasion;
  /** An operator has been told that it is pending. */
  isOverdue: boolean;
}

/** Compares all servers in rounds, one round at a time. */
export class SiteComparer {
  readonly #ports: ComparerPorts;
  readonly #calls: PeerCalls;
  readonly #sites = new Map<string, ComparedSite>();
  #reported: readonly SiteReport[] = [];
  #dueAtMs = 0;
  /** The time from which a new manifest of the peer may start a round at once. */
  #wakesAtMs = 0;
  /** Counts the rings: a report is only valid in the one in which it was begun. */
  #ring = 0;
  /** The last round that was queued, and its reason if it has not begun yet. */
  #round: Promise<void> = Promise.resolve();
  #waiting: WaitingRound | null = null;
  /** True: a round is wanted as soon as the node is not busy. */
  #isOwed = false;

  constructor(ports: ComparerPorts) {
    this.#ports = ports;
    this.#calls = new PeerCalls(ports, (call) => this.#serve(call));
  }

  /** Takes a text from the peer. */
  take(text: string): void {
    this.#calls.take(text);
  }

  /** The core drops all reports with a ring. */
  noteNewRing(): void {
    this.#ring += 1;
    this.#reported = [];
    this.#calls.failAll();
  }

  /** Something has changed that makes a comparison worthwhile. */
  noteChange(): void {
    this.#isOwed = true;
  }

  /** Starts the comparison that a change has asked for, unless the node is busy. */
  noteTurn(): void {
    if (this.#isOwed && !this.#ports.isBusy()) void this.#queue("change");
  }

  /** Starts a routine comparison if one is due. */
  compareIfDue(): void {
    if (performance.now() >= this.#dueAtMs) void this.#queue("routine");
  }

  /** Compares for an operator. If that takes too long, the reports say so. */
  async compareNow(): Promise<void> {
    const ended = this.#queue("asked").then(() => true);
    const round = this.#waiting;
    if ((await withinMs(ended, PATIENCE_MS)) !== null) return;
    if (round !== null) round.isOverdue = true;
    this.#reportPending();
  }

  /** True for a unit with data on this host. Rejects if its files cannot be read. */
  restartsInPlace(resource: string): Promise<boolean> {
    return this.#siteOf(resource).restartsInPlace();
  }

  #reportPending(): void {
    const servers = this.#ports.listServers();
    this.#report(servers.map((id) => this.#siteOf(id).describeUnfinished("pending")));
  }

  /** Requests that come during a round share the next one. */
  #queue(occasion: Occasion): Promise<void> {
    if (occasion !== "routine") this.#isOwed = false;
    if (this.#waiting !== null) {
      if (occasion === "asked" || this.#waiting.occasion === "routine")
        this.#waiting.occasion = occasion;
      return this.#round;
    }
    const waiting = { occasion, isOverdue: false };
    const begin = (): Promise<void> => {
      this.#waiting = null;
      return this.#compareAll(waiting.occasion);
    };
    this.#waiting = waiting;
    this.#round = this.#round.then(begin, begin);
    return this.#round;
  }

  async #compareAll(occasion: Occasion): Promise<void> {
    const [ring, startedAtMs] = [this.#ring, performance.now()];
    this.#dueAtMs = startedAtMs + INTERVAL_MS;
    const reports: SiteReport[] = [];
    for (const id of this.#ports.listServers())
      reports.push(await this.#siteOf(id).compare(occasion));
    if (reports.some(isAmiss)) this.#dueAtMs = startedAtMs + AMISS_INTERVAL_MS;
    if (ring !== this.#ring) return;
    // This round may have read the files before the edit that the operator asks about.
    if (this.#waiting?.isOverdue) this.#reportPending();
    else this.#report(reports);
  }

  #report(reports: readonly SiteReport[]): void {
    if (isDeepStrictEqual(reports, this.#reported)) return;
    this.#reported = reports;
    this.#ports.onCompared(reports);
  }

  #serve(call: SiteCall): Promise<unknown> {
    const site = this.#siteOf(call.resource);
    // Without a pause, the hosts would keep waking each other while a file is being written.
    const mayWake = performance.now() >= this.#wakesAtMs;
    if (call.kind === "version" && call.occasion !== "asked" && !site.knows(call.own)) {
      this.#dueAtMs = 0;
      if (mayWake) [this.#isOwed, this.#wakesAtMs] = [true, performance.now() + INTERVAL_MS];
    }
    return site.serve(call);
  }

  #siteOf(resource: string): ComparedSite {
    const ports = { ...this.#ports, calls: this.#calls };
    const site = this.#sites.get(resource) ?? new ComparedSite(resource, ports);
    this.#sites.set(resource, site);
    return site;
  }
}

function isAmiss({ differences, uncompared }: SiteReport): boolean {
  return differences.length > 0 || uncompared.some(({ reason }) => reason === "pending");
}
