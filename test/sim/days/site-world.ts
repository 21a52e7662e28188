// Plays the requests of a day against the firewall, the server and the backends of the host that
// has the address. It has a clock of its own, which catches up whenever somebody looks.

import type { Request as JudgedRequest } from "../../support/rating/judge-rating.ts";
import type { Dice } from "../dice.ts";
import type { Side } from "../world/network.ts";
import { Timeline } from "../world/timeline.ts";
import { needsLogin } from "./application.ts";
import { isWithin, type Route, type Site } from "./compose-site.ts";
import { type DayFault, type FaultEffects, TENANT } from "./day-faults.ts";
import { DayLedger } from "./day-ledger.ts";
import { HostRecords } from "./host-records.ts";
import { type Ending, HABITS } from "./server-habits.ts";

/** A client repeats its SYN at these times, and a host its answer. */
const REPEATS_MS = [0, 1000, 3000, 7000, 15_000, 31_000] as const;
/** The servers give up on a backend after this long. */
const BACKEND_TIMEOUT_MS = 60_000;
/** Under loss: the requests that end before their client gives up. */
const LOSSY_PERMILLE = 700;
/** An application with a lock-out bears so many refusals of one host, as fail2ban does. */
const REFUSALS_MAX = 5;
/** A client that has no answer after this long waits. One that leaves sooner was impatient. */
const WAITING_MS = 1000;
/** As in backend-connections.ts. */
const AWAITED = { requests: 3, ms: 1500 } as const;
const FAILURES: readonly Ending[] = ["failed", "refused", "timedOut"];
/** The pair is set up in this time before the day begins. */
export const SETUP_MS = 12_000;

/** One request of anybody. */
export interface Request {
  readonly client: string;
  readonly route: Route;
  /** By default that of the route. */
  readonly path?: string;
  readonly method?: string;
  /** The client leaves after this time. */
  readonly patienceMs: number;
  /** True if it uses a connection that is open already. */
  readonly isKeptAlive?: boolean;
  /** The number of requests that it stands for; by default one. */
  readonly weight?: number;
  /** What a working site makes of it, if that is not the usual answer of its route. */
  readonly ending?: Ending;
  readonly status?: number;
  readonly answerMs?: number;
  /** True if it has no credentials. */
  readonly isAnonymous?: boolean;
  /** True if a firewall drops it, or if it never completes the handshake. */
  readonly isBlocked?: boolean;
  readonly isHalfOpen?: boolean;
}

/** How a request ends, and when. */
export interface Answer {
  readonly ending: Ending;
  readonly tookMs: number;
  /** Absent: the usual one of the ending. */
  readonly status?: number;
}

/** What the backends get to see of a request. */
type Asked = Pick<Request, "route" | "path" | "answerMs" | "isAnonymous">;

/** What a visitor got, and when the request ended. */
interface Outcome extends JudgedRequest {
  readonly endedAt: number;
}

export class SiteWorld {
  readonly site: Site;
  readonly clock = new Timeline();
  readonly records: readonly [HostRecords, HostRecords];
  readonly fault: DayFault | null;
  /** What real visitors got for their pages, in the order of the ends. */
  readonly outcomes: Outcome[] = [];
  readonly ledger = new DayLedger();
  /** The host that clients reach; null: none. */
  holder: Side | null = null;
  /** The time of the pair's setup, in which polls end although the day's clock stands still. */
  setupMs = 0;
  /** The hosts that have the fault now. */
  struck: readonly Side[] = [];
  readonly #dice: Dice;
  /** For each client of a limited route: the time until which its allowance is used up. */
  readonly #buckets = new Map<string, number>();
  /** By host and group of backends: the requests that were refused for lack of credentials. */
  readonly #refusals = new Map<string, number>();
  /** The requests for which a host's server has a connection to a backend, and no answer yet. */
  readonly #open = new Set<{ side: Side; group: string; sentAt: number; weight: number }>();

  constructor(site: Site, fault: DayFault | null, dice: Dice) {
    this.site = site;
    this.fault = fault;
    this.#dice = dice;
    this.records = [new HostRecords(site.server), new HostRecords(site.server)];
  }

  get isNight(): boolean {
    return this.site.nights.some((night) => isWithin(night, this.clock.nowMs));
  }

  /** The time of the day; negative during the setup. */
  get nowMs(): number {
    return this.setupMs > 0 ? this.setupMs - SETUP_MS : this.clock.nowMs;
  }

  effectsOn(side: Side): FaultEffects {
    return this.fault !== null && this.struck.includes(side) ? this.fault : {};
  }

  /** `then` learns whether the client got a good answer. */
  send(request: Request, then: (isServed: boolean) => void = () => {}): void {
    this.#connect(request, 0, then);
  }

  /** What the backends of a route do with a request that reaches them now. */
  answer(side: Side, asked: Asked): Answer {
    const { route, path = route.path, answerMs: usualMs = this.#drawMs(route) } = asked;
    const [{ backends, isOfTenant, isBelowPaths }, { nowMs }] = [this.effectsOn(side), this.clock];
    if (this.isStopped(route.group)) return { ending: "refused", tookMs: 2 };
    const isPublicPrefix = path === route.path && !needsLogin(this.site.application, path);
    const isSpared = isOfTenant ? route.group !== TENANT : isBelowPaths && isPublicPrefix;
    const mood = isSpared ? undefined : backends;
    const turnedAway = mood === undefined || isBelowPaths ? this.#checkLogin(side, asked) : null;
    if (turnedAway !== null) return turnedAway;
    if (mood === undefined) return { ending: "answered", tookMs: usualMs };
    if (mood === "refuse" || mood === "500")
      return { ending: mood === "500" ? "failed" : "refused", tookMs: 2 };
    const heldMs = (this.fault?.span[1] ?? nowMs) - nowMs;
    // A stream or an upload is not silent while it lasts.
    const isFlowing = route.kind === "stream" || route.kind === "upload";
    return heldMs + (isFlowing ? 0 : usualMs) < BACKEND_TIMEOUT_MS
      ? { ending: "answered", tookMs: heldMs + usualMs }
      : { ending: "timedOut", tookMs: BACKEND_TIMEOUT_MS };
  }

  /** True if the kernel would show several requests that wait for a group of backends. */
  isAwaited(side: Side, group: string): boolean {
    const latestAt = this.clock.nowMs - AWAITED.ms;
    const waiting = [...this.#open].filter(
      (one) => one.side === side && one.group === group && one.sentAt <= latestAt,
    );
    return waiting.reduce((sum, { weight }) => sum + weight, 0) >= AWAITED.requests;
  }

  /** True for the backends that have been switched off on purpose. */
  isStopped(group: string): boolean {
    return group === "forum" || (group === "blue" && this.clock.nowMs >= this.site.spareStopsAtMs);
  }

  /** True if an application refuses all that comes from this host, its clients included. */
  #isLockedOut(side: Side, group: string): boolean {
    const refusals = this.#refusals.get(`${side} ${group}`) ?? 0;
    return Boolean(this.site.application.login?.lockedStatus) && refusals >= REFUSALS_MAX;
  }

  /** The answer of the login; null: it lets the request through. */
  #checkLogin(side: Side, { route, path = route.path, isAnonymous }: Asked): Answer | null {
    const { application } = this.site;
    const { login } = application;
    if (login === null || !needsLogin(application, path)) return null;
    const refuse = (status: number): Answer => ({ ending: "notFound", status, tookMs: 2 });
    if (login.lockedStatus && this.#isLockedOut(side, route.group))
      return refuse(login.lockedStatus);
    if (!isAnonymous) return null;
    if (login.status === 302) return { ending: "redirected", tookMs: 2 };
    const key = `${side} ${route.group}`;
    this.#refusals.set(key, (this.#refusals.get(key) ?? 0) + 1);
    return refuse(login.status);
  }

  #drawMs({ kind, answerMs: [leastMs, mostMs] }: Route): number {
    const [{ messagesAtMs, redeployment }, nowMs] = [this.site, this.clock.nowMs + this.setupMs];
    if (kind === "poll")
      return Math.min(mostMs, (messagesAtMs.find((atMs) => atMs > nowMs) ?? Infinity) - nowMs);
    // The server waits for a backend that is restarting, and then takes the next one.
    const isRetried = isWithin(redeployment, nowMs) && this.#dice.happens(300);
    return this.#dice.between(leastMs, mostMs) + (isRetried ? 1000 : 0);
  }

  #connect(request: Request, attempt: number, then: (isServed: boolean) => void): void {
    const { client, patienceMs, weight = 1, isBlocked, isHalfOpen, isKeptAlive } = request;
    const side = this.holder;
    const { syn, isLossy, isExpired } = side === null ? UNHEARD : this.effectsOn(side);
    const records = this.records[side ?? 0];
    const [waitedMs = 0, nextMs = Infinity] = REPEATS_MS.slice(attempt);
    if (side === null || syn !== undefined || isBlocked || isHalfOpen) {
      const fate = isBlocked || syn === "dropped" || syn === "rejected" ? "dropped" : "halfOpen";
      if (!isBlocked && !isHalfOpen) this.#noteTrouble(request.route, 0, 0);
      if (syn !== "unheard") records.knock(client, fate, weight);
      if (isHalfOpen && syn === undefined) this.#repeat(records, client);
      const isLast = isHalfOpen || syn === "rejected" || nextMs >= patienceMs;
      const next = () => (isLast ? then(false) : this.#connect(request, attempt + 1, then));
      this.clock.after(syn === "rejected" ? 0 : Math.min(nextMs, patienceMs) - waitedMs, next);
      return;
    }
    if (!isKeptAlive || attempt > 0 || isExpired) records.knock(client, "connected", weight);
    records.transmit(client, weight, isLossy === true);
    const isLost = isLossy && !this.#dice.happens(LOSSY_PERMILLE);
    if (isExpired || isLost) this.#noteTrouble(request.route, 0, isLost ? patienceMs : 0);
    if (isExpired || isLost) this.clock.after(isLost ? patienceMs : 0, () => then(false));
    else this.#serve(side, { ...request, patienceMs: patienceMs - waitedMs }, then);
  }

  /** The host repeats its answer to a client that never completes the handshake. */
  #repeat(records: HostRecords, client: string): void {
    for (const ms of REPEATS_MS.slice(1)) this.clock.after(ms, () => records.repeatAnswer(client));
  }

  #serve(side: Side, request: Request, then: (isServed: boolean) => void): void {
    const { client, patienceMs, weight = 1, ending: own } = request;
    const isLocal = own === "bare" || own === "denied";
    const given: Answer =
      isLocal || this.#isLimited(request)
        ? { ending: isLocal ? own : "limited", tookMs: 1 }
        : this.answer(side, request);
    const ending = given.ending === "answered" ? (own ?? "answered") : given.ending;
    const hasLeft = given.tookMs > patienceMs;
    const isRecordedAtOnce = hasLeft && !HABITS[this.site.server].cancelled.isDeferred;
    const records = this.records[side];
    const recorded = given.status === undefined ? request : { ...request, status: given.status };
    this.#noteAnswer(request, { ending, tookMs: given.tookMs });
    // Only nginx closes the connection to the backend when the client leaves.
    const openMs = isRecordedAtOnce ? patienceMs : given.tookMs;
    if (openMs >= AWAITED.ms && ending !== "leftStream") {
      const open = { side, group: request.route.group, sentAt: this.clock.nowMs, weight };
      this.#open.add(open);
      this.clock.after(openMs, () => this.#open.delete(open));
    }
    this.clock.after(Math.min(given.tookMs, patienceMs), () => {
      records.close(client, this.clock.nowMs);
      if (!hasLeft || isRecordedAtOnce) records.write(recorded, hasLeft ? "cancelled" : ending);
      then(!hasLeft && ending === "answered");
    });
    if (hasLeft && !isRecordedAtOnce)
      this.clock.after(given.tookMs, () => records.write(recorded, ending));
  }

  #noteAnswer({ route, patienceMs, weight = 1 }: Request, { ending, tookMs }: Answer): void {
    const [sentAt, lastsMs] = [this.clock.nowMs, Math.min(tookMs, patienceMs)];
    const isAnswered = tookMs <= patienceMs;
    // The client of an event stream has its answer from the start.
    if (lastsMs >= WAITING_MS && !(isAnswered && ending === "leftStream"))
      this.#noteTrouble(route, WAITING_MS, lastsMs);
    else if (FAILURES.includes(ending)) this.#noteTrouble(route, lastsMs, lastsMs);
    if (isAnswered && (ending === "answered" || ending === "leftStream"))
      this.ledger.successes.push({ sentAt, endedAt: sentAt + tookMs, weight });
  }

  #noteTrouble(route: Route, fromInMs: number, untilInMs: number): void {
    const { nowMs } = this.clock;
    this.ledger.troubles.push({ route, span: [nowMs + fromInMs, nowMs + untilInMs] });
  }

  /** A leaky bucket for each client, as nginx has. */
  #isLimited({ client, route: { path, limit } }: Request): boolean {
    if (limit === undefined) return false;
    const [key, { nowMs }] = [`${client} ${path}`, this.clock];
    const emptyAtMs = Math.max(nowMs, this.#buckets.get(key) ?? 0);
    if (emptyAtMs - nowMs > limit.burst * limit.spacingMs) return true;
    this.#buckets.set(key, emptyAtMs + limit.spacingMs);
    return false;
  }
}

const UNHEARD: FaultEffects = { syn: "unheard" };
