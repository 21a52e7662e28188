/**
 * Turns what a server has recorded into the numbers of one interval. Nothing but numbers
 * reaches the core. It reads nothing itself: client-records.ts does.
 */

import { groupBy, hasLogField, type LogLine, type ServedPage } from "../../../base/index.ts";
import {
  type KnownServer,
  partOf,
  type Requests,
  type TrafficSample,
} from "../../core/service-watch/index.ts";
import { ErrorSpread } from "./error-spread.ts";
import { RedirectShare } from "./redirect-share.ts";
import {
  isCheapStatus,
  isDelivered,
  isPollPath,
  isStaticBackend,
  isStaticPath,
} from "./static-files.ts";

const LOGS_MAX = 64;
const CLIENT_MAX_CHARACTERS = 128;
/** A probe that is younger may have been counted by the server already. */
const PROBE_COUNTED_MS = 500;
/** A counter that has started over has not grown by more than this, by its last interval. */
const JUMP = { times: 10, more: 100 } as const;
/** This status is no evidence of a fault, because browsers leave spare connections unused. */
const REQUEST_TIMEOUT = 408;
const TOO_MANY_REQUESTS = 429;
/** The client has given up: the request was neither served nor refused. */
const CANCELLED = 499;
const ABANDONED: readonly number[] = [REQUEST_TIMEOUT, CANCELLED];
/** Statuses of a page that is not there. */
export const NOT_FOUND: readonly number[] = [403, 404, 410];
/** The counters of HAProxy that are used. */
export const COLUMNS = `stot ereq dreq econ intercepted cli_abrt srv_abrt
  hrsp_1xx hrsp_2xx hrsp_3xx hrsp_4xx hrsp_5xx`.split(/\s+/);

export type Sample = TrafficSample["servers"][number];
/** One row of HAProxy's `show stat`. */
export type Row = Readonly<Record<string, string>>;
type CountedPage = ServedPage & { readonly part: string };

/** The requests for a server or a part. A line of a sampled log counts as a fraction. */
class Counts {
  good = 0;
  bad = 0;
  readonly cheap = { good: 0, bad: 0 };
  notFound = 0;
  abandoned = 0;
  unread = 0;
  unproven = 0;
  isPathServed = false;
  readonly proxied = { good: 0, redirected: 0, errors: 0, errorsOfServed: 0, cancelled: 0 };

  add(kind: "good" | "bad", count: number, isCheap: boolean): void {
    this[kind] += count;
    if (isCheap) this.cheap[kind] += count;
  }

  toRequests(): Requests {
    const { cheap, notFound, abandoned, unread, unproven, isPathServed } = this;
    const whole = (count: number): number => Math.max(0, Math.round(count));
    const { good, redirected, errors, errorsOfServed, cancelled } = this.proxied;
    const proxied = {
      ...{ good: whole(good), errors: whole(errors), cancelled: whole(cancelled) },
      ...(redirected > 0 && { redirected: whole(redirected) }),
      ...(errorsOfServed > 0 && { errorsOfServed: whole(errorsOfServed) }),
    };
    return {
      good: whole(this.good),
      bad: whole(this.bad),
      ...(cheap.good + cheap.bad > 0 && {
        cheap: { good: whole(cheap.good), bad: whole(cheap.bad) },
      }),
      ...(notFound > 0 && { notFound: whole(notFound) }),
      ...(abandoned > 0 && { abandoned: whole(abandoned) }),
      ...(unread > 0 && { unread: whole(unread) }),
      ...(unproven > 0 && { unproven: whole(unproven) }),
      ...(Object.values(proxied).some((count) => count > 0) && { proxied }),
      ...(isPathServed && { isPathServed }),
    };
  }
}

/** The answers of one interval. */
class Tally {
  readonly total = new Counts();
  readonly #parts = new Map<string, Counts>();

  /** `name` null: only in the total. */
  add(name: string | null, status: number, count: number, isCheap = false): void {
    if (status < 100) return;
    const part = name === null ? new Counts() : this.partOf(name);
    if (ABANDONED.includes(status)) {
      for (const counts of [this.total, part]) {
        counts.abandoned += count;
        if (status === REQUEST_TIMEOUT) counts.unread += count;
      }
      return;
    }
    const kind = status < 500 ? "good" : "bad";
    this.total.add(kind, count, isCheap);
    if (status < 400 || status >= 500) part.add(kind, count, isCheap);
    if (NOT_FOUND.includes(status)) part.notFound += count;
  }

  partOf(name: string): Counts {
    const part = this.#parts.get(name) ?? new Counts();
    this.#parts.set(name, part);
    return part;
  }

  toSample(resource: string, isBlind: boolean): Sample {
    const parts = [...this.#parts].map(([name, part]) => ({ name, ...part.toRequests() }));
    return { resource, isBlind, ...this.total.toRequests(), parts };
  }
}

/** Counts the clients of one server. */
export class ClientCounter {
  readonly #server: KnownServer;
  /** By the file of their log. */
  readonly #pages: ReadonlyMap<string, readonly CountedPage[]>;
  /** True if requests outside of the proxied prefixes may reach a backend, as by a pattern. */
  readonly #hasOtherBackends: boolean;
  readonly #clock: () => number;
  readonly #spread = new ErrorSpread();
  readonly #redirects = new RedirectShare();
  /** Counters include this host's probes, which are taken out here. */
  #tally = new Tally();
  /** The starts of the probes under way, and the number of those noted in this interval. */
  readonly #probes = { open: new Set<{ readonly at: number }>(), noted: 0 };
  #counts: ReadonlyMap<string, number> | null = null;
  /** The largest growth of a counter in the last interval. */
  #lastGrowth = 0;
  /** By backend: the requests that HAProxy has denied, and still holds in its tarpit. */
  readonly #tarpitted = new Map<string, number>();

  constructor(server: KnownServer, clock: () => number) {
    this.#clock = clock;
    this.#server = server;
    this.#hasOtherBackends = hasOtherBackends(server);
    const files = [...groupBy(server.logs ?? [], ({ file }) => file).keys()].slice(0, LOGS_MAX);
    this.#pages = new Map(files.map((file) => [file, listPagesOf(server, file)]));
  }

  /** The logs whose lines it takes. */
  get files(): readonly string[] {
    return [...this.#pages.keys()];
  }

  /** True for an address that the log shows as a scanner or a guesser. */
  isUnwanted(client: string): boolean {
    return this.#spread.isUnwanted(client);
  }

  /** Notes a probe of this host. The function returned takes its status; 0: it got none. */
  beginProbe(page: ServedPage): (status: number) => void {
    const probe = { at: this.#clock() };
    this.#probes.open.add(probe);
    return (status) => {
      this.#probes.open.delete(probe);
      if (status === 0 || this.#pages.size > 0 || this.#counts === null) return;
      const part = partOf(this.#server, page);
      this.#tally.add(part, status, -1);
      if (part !== null && status < 400)
        this.#tally.partOf(part).proxied[status < 300 ? "good" : "redirected"] -= 1;
      if (part !== null && status >= 500) this.#tally.partOf(part).proxied.errors -= 1;
      this.#probes.noted += 1;
    };
  }

  /** Takes one line of a log. `weight`: the number of lines that it stands for. */
  countLine(file: string, line: LogLine, weight: number): void {
    const { path: target = "" } = line;
    // A format may take the address from a header, which the client writes.
    const client = line.client?.slice(0, CLIENT_MAX_CHARACTERS) ?? "";
    const [host, logged] = [line.site?.toLowerCase(), Number(line.status)];
    const pages = this.#pages.get(file) ?? [];
    const isOfSite = ({ site }: CountedPage): boolean => !host || !site || host === site;
    const page = pages.find((one) => target.startsWith(one.path) && isOfSite(one));
    const [path = ""] = target.split("?", 1);
    const [part, isStatic] = [page?.part ?? "", isStaticPath(path)];
    const spacingMs = page?.spacingMs ?? 0;
    const request = { client, part, page: `${host} ${path}`, status: logged, isStatic, spacingMs };
    const verdict = ABANDONED.includes(logged)
      ? "counts"
      : this.#spread.note({ ...request, weight }, this.#clock());
    const status = verdict === "limited" ? TOO_MANY_REQUESTS : logged;
    const isProxied = page?.isPassed === true || page?.group !== undefined;
    const isCounted = isProxied && !isStatic && verdict !== "unproven";
    const isOfApplication = isCounted && this.#redirects.isWorkOfPart(part, status);
    const isCheap = isStatic || (isCheapStatus(status) && !isOfApplication);
    if (verdict === "unproven") this.#tally.partOf(part).unproven += weight;
    else this.#tally.add(part, status, weight, isCheap);
    if (page?.path === target && status < 400) this.#tally.partOf(part).isPathServed = true;
    if (!(isProxied || (this.#hasOtherBackends && !isStatic))) return;
    const { proxied } = this.#tally.partOf(part);
    if (isDelivered(status)) proxied.good += weight;
    else if (status >= 300 && status < 400) proxied.redirected += weight;
    if (status === CANCELLED && this.#spread.noteCancelled(request) && !isPollPath(path))
      proxied.cancelled += weight;
    if (status < 500) return;
    const wasServed = client !== "" && this.#spread.wasServed(client);
    if (wasServed || verdict === "counts") proxied.errors += weight;
    if (wasServed) proxied.errorsOfServed += weight;
  }

  /** Takes the number of finished requests from a status page, which includes its own. */
  countFinished(count: number): void {
    this.#tally.total.good += this.#grow(new Map([["", count]]))("") - 1;
  }

  /**
   * Takes HAProxy's counters. A 503 for a site without a backend is intended, so only errors of
   * backends count. `held`: the backends that are in maintenance.
   */
  countRows(rows: readonly Row[], held: readonly string[]): void {
    const keyOf = (row: Row, name: string): string => `${row["pxname"]} ${row["svname"]} ${name}`;
    const grown = this.#grow(
      new Map(
        rows.flatMap((row) => COLUMNS.map((name) => [keyOf(row, name), Number(row[name]) || 0])),
      ),
    );
    for (const row of rows) {
      const of = (...names: string[]) =>
        names.reduce((sum, one) => sum + grown(keyOf(row, one)), 0);
      const [name = "", isHttp] = [row["pxname"], row["mode"] === "http"];
      const good = isHttp ? of("hrsp_1xx", "hrsp_2xx", "hrsp_3xx") : of("stot");
      if (row["svname"] === "FRONTEND") {
        this.#tally.total.good += Math.max(0, good + of("hrsp_4xx") - of("ereq", "intercepted"));
        // The frontend's own refusals also go on while all backends hang.
        this.#tally.total.cheap.good += Math.max(0, of("hrsp_4xx") - of("ereq"));
        continue;
      }
      const bad = isHttp ? of("hrsp_5xx") - this.#countTarpitted(row, of) : of("econ");
      const aborted = isHttp ? Math.min(of("cli_abrt"), of("hrsp_4xx")) : 0;
      this.#tally.total.good -= isHttp ? aborted : bad;
      this.#tally.total.cheap.good -= aborted;
      const [part, isCheap] = [this.#tally.partOf(name), isHttp && isStaticBackend(name)];
      part.add("good", isHttp ? good : good - bad, isCheap);
      if (isCheap) this.#tally.total.cheap.good += good;
      if (isHttp) part.abandoned += of("cli_abrt", "srv_abrt");
      if (isHttp) part.proxied.good += of("hrsp_2xx");
      if (isHttp) part.proxied.redirected += of("hrsp_3xx");
      part.proxied.cancelled += aborted;
      if (held.includes(name)) continue;
      this.#tally.add(name, 503, bad, isCheap);
      if (isHttp) part.proxied.errors += bad;
    }
  }

  /** The numbers since the last call. `isVoid`: they include requests of this host. */
  closeInterval(isBlind = false, isVoid = false): Sample {
    const tally = this.#takeTally();
    return this.describe(isBlind, isVoid ? new Tally() : tally);
  }

  /** The sample of a tally; by default, that of an interval without requests. */
  describe(isBlind: boolean, tally = new Tally()): Sample {
    return tally.toSample(this.#server.resource, isBlind);
  }

  /**
   * A reading may fall between the server's count of a probe and its answer here, in either order.
   * The difference goes into the next interval, or else the probe would pass for a served client.
   */
  #takeTally(): Tally {
    const [tally, { open, noted }] = [this.#tally, this.#probes];
    const young = [...open].filter(({ at }) => this.#clock() - at < PROBE_COUNTED_MS).length;
    const isCounter = this.#pages.size === 0;
    const carried = isCounter ? Math.max(-noted, Math.min(tally.total.good, young)) : 0;
    this.#tally = new Tally();
    this.#probes.noted = 0;
    tally.total.good -= carried;
    this.#tally.total.good += carried;
    return tally;
  }

  /** The errors of a backend that are its own refusals. A tarpit answers 500, after a delay. */
  #countTarpitted(row: Row, grown: (name: string) => number): number {
    const name = row["pxname"] ?? "";
    const denied = (this.#tarpitted.get(name) ?? 0) + grown("dreq");
    const ended = Math.min(denied, grown("hrsp_5xx"));
    const left = Math.min(denied - ended - grown("hrsp_4xx"), Number(row["scur"]) || 0);
    this.#tarpitted.set(name, Math.max(0, left));
    return ended;
  }

  /**
   * Takes new counts, and tells by how much each has grown. A reload starts them over: at zero, or
   * at the values of HAProxy's `stats-file`. Those are far more than one interval can have added.
   */
  #grow(counts: ReadonlyMap<string, number>): (key: string) => number {
    const before = this.#counts ?? counts;
    this.#counts = counts;
    const isNew = [...counts].some(([key, count]) => count < (before.get(key) ?? 0));
    const grown = (key: string) => (counts.get(key) ?? 0) - (isNew ? 0 : (before.get(key) ?? 0));
    const most = [...counts.keys()].reduce((found, key) => Math.max(found, grown(key)), 0);
    if (isNew && most > JUMP.times * this.#lastGrowth + JUMP.more) return () => 0;
    this.#lastGrowth = most;
    return grown;
  }
}

function hasOtherBackends(server: KnownServer): boolean {
  const { listeners, groups, loopbackGroups = [], applications = [], logs = [] } = server;
  const named = new Set(listeners.flatMap(({ pages }) => pages.map(({ group }) => group)));
  const unnamed = [...groups, ...loopbackGroups].filter(({ name }) => !named.has(name));
  const lacksPaths = logs.some(({ format }) => !hasLogField(format, "path", "request"));
  return unnamed.length + applications.length > 0 || (lacksPaths && groups.length > 0);
}

/** The pages that a log records, the longest path first. */
function listPagesOf(server: KnownServer, file: string): readonly CountedPage[] {
  const pages = server.listeners.flatMap((one) => one.pages).filter(({ log }) => log === file);
  const named = pages.map((page) => ({ ...page, part: partOf(server, page) ?? "" }));
  const unique = [...new Map(named.map((page) => [page.part, page])).values()];
  return unique.sort((a, b) => b.path.length - a.path.length);
}
