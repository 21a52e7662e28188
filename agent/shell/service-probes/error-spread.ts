/**
 * Collects the facts that tell one client's errors from those of a failing service. It holds a few
 * addresses, and checksums of paths, in memory. None of them leaves it.
 */
import { type ErrorVerdict, judgeError, WITNESSES } from "../../core/service-watch/index.ts";
import { isDelivered } from "./static-files.ts";

/** For pages and for static files each, so that files cannot displace the pages. */
const PATHS_MAX = 256;
const CLIENTS_MAX = 1024;
const PAGE_MAX_CHARACTERS = 256;
const NEVER = Number.NEGATIVE_INFINITY;

/** One line of a log. `client` "": the log does not name it. */
export interface LoggedRequest {
  readonly client: string;
  readonly part: string;
  /** Its site and path, without the query. */
  readonly page: string;
  readonly status: number;
  readonly isStatic: boolean;
  /** The rate limit of its part; 0: there is none. */
  readonly spacingMs: number;
  /** The number of lines that it stands for. */
  readonly weight: number;
}

interface Client {
  /** Its successes, less the requests that the server has rejected. */
  balance: number;
  wasServed: boolean;
  /** Its redirects and rejections, less its cancelled requests; null: it has had a real answer. */
  turnedAway: number | null;
  /** The checksum of the last page that it has got or cancelled; null: it got another answer. */
  lastPage: number | null;
  /** The checksum of the path of its last answer, if that was an error. */
  failedPage: number | null;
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

/** The recent successes and errors in the logs of one server. */
export class ErrorSpread {
  /** Checksums of the pages and of the static files that have had a success. */
  readonly #pages = new Set<number>();
  readonly #files = new Set<number>();
  readonly #clients = new Map<string, Client>();
  readonly #failing = new Map<string, readonly Failing[]>();
  /** The last success, and the time of the last one of any other address. */
  readonly #served = { client: "", atMs: NEVER, otherAtMs: NEVER };

  /** Takes a line, and says how it counts. */
  note(request: LoggedRequest, nowMs: number): ErrorVerdict {
    const known = request.isStatic ? this.#files : this.#pages;
    const page = checksumOf(request.page);
    if (request.status < 400) this.#noteSuccess(known, page);
    const isError = request.status >= 500;
    const verdict = isError
      ? this.#judge(request, { page, hasPageWorked: known.has(page) }, nowMs)
      : "counts";
    const client = this.#clients.get(request.client) ?? this.#addClient(request.client);
    if (!request.isStatic) client.lastPage = isDelivered(request.status) ? page : null;
    client.failedPage = isError ? page : null;
    this.#noteClient(client, request, verdict, nowMs);
    return verdict;
  }

  /**
   * Takes a cancelled request, and says whether a user may have given up. That is not so if it has
   * only repeated the last request of its address, as a long poll does. Nor is it if that address
   * gets only redirects and rejections, and more than it cancels, like a crawler at a login.
   */
  noteCancelled({ client, page }: Pick<LoggedRequest, "client" | "page">): boolean {
    const known = this.#clients.get(client) ?? this.#addClient(client);
    const { lastPage } = known;
    known.lastPage = checksumOf(page);
    if (known.lastPage === lastPage) return false;
    if (client === "" || !known.turnedAway) return true;
    known.turnedAway -= 1;
    return known.turnedAway === 0;
  }

  /** True if an address has had a success, and is no scanner or guesser. */
  wasServed(client: string): boolean {
    return this.#clients.get(client)?.wasServed === true && !this.isUnwanted(client);
  }

  /** True if the server has rejected most requests of an address, as of a scanner or a guesser. */
  isUnwanted(client: string): boolean {
    const { balance = 0, wasServed = false } = this.#clients.get(client) ?? {};
    // A ban may come after very few attempts.
    return balance < (wasServed ? -WITNESSES.addresses : 0);
  }

  #judge(
    request: LoggedRequest,
    { page, hasPageWorked }: { readonly page: number; readonly hasPageWorked: boolean },
    nowMs: number,
  ): ErrorVerdict {
    const { client, part, status, spacingMs, weight } = request;
    if (client === "") return "counts";
    const isRecent = (atMs: number): boolean => nowMs - atMs < WITNESSES.withinMs;
    const recent = (this.#failing.get(part) ?? []).filter(({ atMs }) => isRecent(atMs));
    const others = recent.filter((one) => one.client !== client);
    const first = { client, sinceMs: nowMs, atMs: nowMs, atPageMs: NEVER };
    const own = recent.find((one) => one.client === client) ?? { ...first, client: copy(client) };
    const { wasServed = false, admittedAtMs = NEVER, failedPage } = this.#clients.get(client) ?? {};
    const served = this.#served;
    const verdict = judgeError({
      ...{ status, spacingMs, hasPageWorked, wasServed },
      isRepeated: failedPage === page,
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

  #noteClient(known: Client, request: LoggedRequest, verdict: ErrorVerdict, nowMs: number) {
    const { client, status, spacingMs } = request;
    const isRejected = verdict === "limited" || (status >= 400 && status < 500);
    if (spacingMs > 0 && status !== 503) known.admittedAtMs = nowMs;
    if (isRejected) known.balance -= 1;
    if (isDelivered(status)) known.turnedAway = null;
    else if (status < 500 && known.turnedAway !== null) known.turnedAway += 1;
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
    const fresh = {
      balance: 0,
      wasServed: false,
      turnedAway: 0,
      lastPage: null,
      failedPage: null,
      admittedAtMs: NEVER,
    };
    this.#clients.set(copy(client), fresh);
    return fresh;
  }

  #noteSuccess(known: Set<number>, page: number): void {
    const [oldest = 0] = known.add(page);
    if (known.size > PATHS_MAX) known.delete(oldest);
  }
}

function checksumOf(text: string): number {
  let sum = 0;
  for (let at = 0; at < Math.min(text.length, PAGE_MAX_CHARACTERS); at++) {
    sum = (Math.imul(sum, 31) + text.charCodeAt(at)) | 0;
  }
  return sum;
}

/** A slice would keep the whole piece of the log in memory. */
function copy(slice: string): string {
  return Buffer.from(slice, "latin1").toString("latin1");
}
