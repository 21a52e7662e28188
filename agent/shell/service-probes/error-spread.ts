/**
 * Collects the facts that tell one client's errors from those of a failing service, and finds the
 * pages that are used much or have stopped working. It holds a few paths and addresses in memory.
 * No address leaves it.
 */
import { looksLikeAction, looksLikeQueue } from "../../../base/index.ts";
import {
  BROKEN_PAGE,
  BUSY_PAGE,
  type ErrorVerdict,
  judgeError,
  WITNESSES,
} from "../../core/service-watch/index.ts";

/** For pages and for static files each, so that files cannot displace the pages. */
const PATHS_MAX = 256;
const CLIENTS_MAX = 1024;
const PATH_MAX_CHARACTERS = 128;
const NEVER = Number.NEGATIVE_INFINITY;
const PLAIN_PATH = /^\/[\w\-./]{0,80}$/;
/** Parts of a path that may be a secret, or may lead elsewhere than they seem to. */
const SUSPICIOUS = /\w{20}|[\da-f-]{16}|\/[./]/i;

/** One line of a log. `client` "": the log does not name it. */
export interface LoggedRequest {
  readonly client: string;
  readonly site: string;
  readonly part: string;
  readonly path: string;
  readonly method: string;
  readonly status: number;
  readonly isStatic: boolean;
  readonly isAbandoned: boolean;
  /** True if it has no query, and its path is not one that the configuration names. */
  readonly isOwnPage: boolean;
  /** The rate limit of its part; 0: there is none. */
  readonly spacingMs: number;
  /** The number of lines that it stands for. */
  readonly weight: number;
}

interface Client {
  /** Its successes, less the requests that the server has rejected. */
  balance: number;
  wasServed: boolean;
  /** The last time at which a rate limit has let it through. */
  admittedAtMs: number;
}

/** The recent errors of one address in one part. */
interface Failing {
  readonly client: string;
  readonly sinceMs: number;
  atMs: number;
  /** The last of them at a page that has worked. */
  atPageMs: number;
}

interface WorkingPage {
  readonly site: string;
  readonly path: string;
  /** True once a GET has had the status 200. */
  wasFetched: boolean;
  /** The number of those that a probe could repeat as they were, and the time of the last one. */
  fetches: number;
  fetchedAtMs: number;
  /** The first few clients that have failed since its last success. */
  clients: readonly string[];
  /** The first and the last of these failures. */
  sinceMs: number;
  failedAtMs: number;
}

/** The recent successes and errors in the logs of one server. */
export class ErrorSpread {
  readonly #pages = new Map<string, WorkingPage>();
  readonly #files = new Map<string, WorkingPage>();
  readonly #broken = new Set<WorkingPage>();
  readonly #busy = new Map<string, WorkingPage>();
  readonly #clients = new Map<string, Client>();
  readonly #failing = new Map<string, readonly Failing[]>();
  /** The last success, and the time of the last one of any other address. */
  readonly #served = { client: "", atMs: NEVER, otherAtMs: NEVER };

  /** Takes a line, and says how it counts. */
  note(request: LoggedRequest, nowMs: number): ErrorVerdict {
    const { site, status } = request;
    const known = request.isStatic ? this.#files : this.#pages;
    const path = request.path.slice(0, PATH_MAX_CHARACTERS);
    const page = known.get(site + path) ?? this.#busy.get(site + path);
    if (status < 400) this.#noteSuccess(page ?? this.#add(known, site, path), request, nowMs);
    const verdict = status < 500 ? "counts" : this.#judge(request, page !== undefined, nowMs);
    if (page !== undefined && verdict !== "limited" && (status >= 500 || request.isAbandoned))
      this.#noteFailure(page, request.client, nowMs);
    if (!request.isAbandoned) this.#noteClient(request, verdict, nowMs);
    return verdict;
  }

  /** True if the server has rejected most requests of an address, as of a scanner or a guesser. */
  isUnwanted(client: string): boolean {
    const { balance = 0, wasServed = false } = this.#clients.get(client) ?? {};
    // A ban may come after very few attempts.
    return balance < (wasServed ? -WITNESSES.addresses : 0);
  }

  /** The pages that are worth timing, because clients fetch them again and again. */
  listBusy(): readonly { readonly site: string; readonly path: string }[] {
    return [...this.#busy.values()].map(({ site, path }) => ({ site, path }));
  }

  /**
   * The pages that have worked and now fail for several clients. The busy ones come first, because
   * they have been timed, and otherwise the first to fail.
   */
  listBroken(nowMs: number): readonly { readonly site: string; readonly path: string }[] {
    for (const page of this.#broken) {
      if (nowMs - page.failedAtMs >= BROKEN_PAGE.withinMs) this.#broken.delete(page);
    }
    // Under load a page often fails twice in a row.
    const rank = ({ site, path }: WorkingPage): number => Number(!this.#busy.has(site + path));
    return [...this.#broken]
      .filter(({ sinceMs }) => nowMs - sinceMs >= BROKEN_PAGE.leastMs)
      .sort((a, b) => rank(a) - rank(b))
      .map(({ site, path }) => ({ site, path }));
  }

  #judge(request: LoggedRequest, hasPageWorked: boolean, nowMs: number): ErrorVerdict {
    const { client, part, status, spacingMs, weight } = request;
    if (client === "") return "counts";
    const isRecent = (atMs: number): boolean => nowMs - atMs < WITNESSES.withinMs;
    const recent = (this.#failing.get(part) ?? []).filter(({ atMs }) => isRecent(atMs));
    const others = recent.filter((one) => one.client !== client);
    const first = { client, sinceMs: nowMs, atMs: nowMs, atPageMs: NEVER };
    const own = recent.find((one) => one.client === client) ?? { ...first, client: copy(client) };
    const { wasServed = false, admittedAtMs = NEVER } = this.#clients.get(client) ?? {};
    const served = this.#served;
    const verdict = judgeError({
      ...{ status, spacingMs, hasPageWorked, wasServed },
      // A sample of the log may lack the last request that got through.
      admittedMsAgo: (nowMs - admittedAtMs) / weight,
      othersFailing: others.length,
      othersFailingAtPages: others.filter(({ atPageMs }) => isRecent(atPageMs)).length,
      areOthersServed: (served.client === client ? served.otherAtMs : served.atMs) > own.sinceMs,
    });
    if (verdict === "limited") return verdict;
    own.atMs = nowMs;
    if (hasPageWorked) own.atPageMs = nowMs;
    this.#failing.set(part, [...others.slice(-WITNESSES.addresses), own]);
    return verdict;
  }

  #noteClient({ client, status, spacingMs }: LoggedRequest, verdict: ErrorVerdict, nowMs: number) {
    const known = this.#clients.get(client) ?? this.#addClient(client);
    const isRejected = verdict === "limited" || (status >= 400 && status < 500);
    if (spacingMs > 0 && status !== 503) known.admittedAtMs = nowMs;
    if (isRejected) known.balance -= 1;
    if (status >= 400) return;
    known.balance += 1;
    known.wasServed = true;
    const served = this.#served;
    if (served.client !== client) served.otherAtMs = served.atMs;
    served.client = client;
    served.atMs = nowMs;
  }

  #addClient(client: string): Client {
    const [oldest = ""] = this.#clients.keys();
    if (this.#clients.size >= CLIENTS_MAX) this.#clients.delete(oldest);
    const fresh = { balance: 0, wasServed: false, admittedAtMs: NEVER };
    this.#clients.set(copy(client), fresh);
    return fresh;
  }

  #add(known: Map<string, WorkingPage>, site: string, slice: string): WorkingPage {
    const [oldest] = known;
    if (oldest !== undefined && known.size >= PATHS_MAX) {
      known.delete(oldest[0]);
      this.#broken.delete(oldest[1]);
    }
    const page = {
      site,
      path: copy(slice),
      wasFetched: false,
      fetches: 0,
      fetchedAtMs: 0,
      clients: [],
      sinceMs: 0,
      failedAtMs: 0,
    };
    known.set(site + page.path, page);
    return page;
  }

  #noteSuccess(page: WorkingPage, request: LoggedRequest, nowMs: number): void {
    const { method, status, isOwnPage, isStatic } = request;
    // A redirect to HTTPS, and a HEAD, also pass while the page is broken.
    if (status === 301 || status === 308 || method === "HEAD") return;
    page.clients = [];
    this.#broken.delete(page);
    if (method !== "GET" || status !== 200) return;
    page.wasFetched = true;
    if (!isOwnPage || isStatic) return;
    page.fetches += 1;
    page.fetchedAtMs = nowMs;
    if (page.fetches % BUSY_PAGE.fetches === 0) this.#noteBusy(page, nowMs);
  }

  #noteBusy(page: WorkingPage, nowMs: number): void {
    const key = page.site + page.path;
    if (this.#busy.has(key) || !isHarmlessPath(page.path) || looksLikeQueue(page.path)) return;
    for (const [other, { fetchedAtMs }] of this.#busy) {
      const isFull = this.#busy.size >= BUSY_PAGE.most;
      if (isFull && nowMs - fetchedAtMs >= BUSY_PAGE.unusedMs) this.#busy.delete(other);
    }
    if (this.#busy.size < BUSY_PAGE.most) this.#busy.set(key, page);
  }

  #noteFailure(page: WorkingPage, client: string, nowMs: number): void {
    const recent = nowMs - page.failedAtMs < BROKEN_PAGE.withinMs ? page.clients : [];
    const isNew = recent.length < BROKEN_PAGE.clients && !recent.includes(client);
    page.clients = isNew ? [...recent, copy(client)] : recent;
    if (recent.length === 0) page.sinceMs = nowMs;
    page.failedAtMs = nowMs;
    if (page.wasFetched && page.clients.length >= BROKEN_PAGE.clients) this.#broken.add(page);
  }
}

/** True for a client's path that may be requested by a probe, sent to the peer, and shown. */
export function isHarmlessPath(path: string): boolean {
  return PLAIN_PATH.test(path) && !SUSPICIOUS.test(path) && !looksLikeAction(path);
}

/** A slice would keep the whole piece of the log in memory. */
function copy(slice: string): string {
  return Buffer.from(slice, "latin1").toString("latin1");
}
