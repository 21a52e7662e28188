/**
 * Turns what a server records anyway into numbers: the end of its access logs, HAProxy's counters,
 * or a status page. Beside numbers, only the path of one broken page reaches the core.
 */

import {
  groupBy,
  type LogLine,
  type ServedCounters,
  type ServedPage,
} from "../../../base/index.ts";
import { askSocket, fetchPage } from "../../../resource-agents/web-checks/index.ts";
import {
  type KnownServer,
  partOf,
  type Requests,
  type TrafficSample,
} from "../../core/service-watch/index.ts";
import { AccessLog, ParseBudget } from "./access-log.ts";
import { ErrorSpread, isHarmlessPath } from "./error-spread.ts";
import { isCheapStatus, isStaticBackend, isStaticPath } from "./static-files.ts";

/** Most bytes that one reading takes from all logs of a server. The rest is estimated from them. */
const READ_MAX_BYTES = 32 * 1024;
const READ_LEAST_BYTES = 4096;
const LOGS_MAX = 64;
const ANSWER_MS = 500;
/** A status page is read after this many segments: fewer are those of the last reading itself. */
const PAGE_SEGMENTS = 30;
/** Most backends that are down and are asked why. */
const DOWN_MAX = 8;
const REQUEST_TIMEOUT = 408;
/** The client has given up: the request was neither served nor refused. */
const ABANDONED: readonly number[] = [REQUEST_TIMEOUT, 499];
/** A log that has not been read by then hangs. Its lines count whenever they come. */
const READ_MAX_MS = 5000;
/** Statuses of a page that is not there. */
export const NOT_FOUND: readonly number[] = [403, 404, 410];

type Sample = TrafficSample["servers"][number];
type CountedPage = ServedPage & { readonly part: string };
type Row = Readonly<Record<string, string>>;

/** The requests for a server or a part. A line of a sampled log counts as a fraction. */
class Counts {
  good = 0;
  bad = 0;
  readonly cheap = { good: 0, bad: 0 };
  notFound = 0;
  abandoned = 0;
  unread = 0;
  isPathServed = false;
  isPageBroken = false;

  add(kind: "good" | "bad", count: number, isCheap: boolean): void {
    this[kind] += count;
    if (isCheap) this.cheap[kind] += count;
  }

  toRequests(): Requests {
    const { cheap, notFound, abandoned, unread, isPathServed, isPageBroken } = this;
    const whole = (count: number): number => Math.max(0, Math.round(count));
    return {
      good: whole(this.good),
      bad: whole(this.bad),
      ...(cheap.good + cheap.bad > 0 && {
        cheap: { good: whole(cheap.good), bad: whole(cheap.bad) },
      }),
      ...(notFound > 0 && { notFound: whole(notFound) }),
      ...(abandoned > 0 && { abandoned: whole(abandoned) }),
      ...(unread > 0 && { unread: whole(unread) }),
      ...(isPathServed && { isPathServed }),
      ...(isPageBroken && { isPageBroken }),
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

/** The records of one server. */
export class ClientRecords {
  readonly #server: KnownServer;
  readonly #logs: readonly { readonly log: AccessLog; readonly pages: readonly CountedPage[] }[];
  readonly #clock: () => number;
  readonly #spread = new ErrorSpread();
  /** Counters include this host's probes, which are taken out here. */
  #tally = new Tally();
  /** The starts of the probes under way, and the number of those noted in this interval. */
  readonly #probes = { open: new Set<{ readonly at: number }>(), noted: 0 };
  #counts: ReadonlyMap<string, number> | null = null;
  #segments = Number.NEGATIVE_INFINITY;

  constructor(server: KnownServer, clock = () => performance.now()) {
    this.#clock = clock;
    this.#server = server;
    const budget = new ParseBudget();
    const files = [...groupBy(server.logs ?? [], ({ file }) => file)].slice(0, LOGS_MAX);
    this.#logs = files.map(([file, logs]) => {
      const formats = logs.map(({ format }) => format);
      return { log: new AccessLog(file, formats, budget), pages: listPagesOf(server, file) };
    });
  }

  /** Notes a probe of this host. The function returned takes its status; 0: it got none. */
  beginProbe(page: ServedPage): (status: number) => void {
    const probe = { at: this.#clock() };
    this.#probes.open.add(probe);
    return (status) => {
      this.#probes.open.delete(probe);
      if (status === 0 || this.#logs.length > 0 || this.#counts === null) return;
      this.#tally.add(partOf(this.#server, page), status, -1);
      this.#probes.noted += 1;
    };
  }

  /**
   * The answers since the last reading; null: none are recorded. `segments`: the kernel's count of
   * those received. `isOwn`: true for an address of either host. `hadOwn`: true if this host has
   * sent requests that were not noted. Counters include them, so that interval does not count.
   */
  async read(
    segments: number,
    isOwn: (ip: string) => boolean,
    hadOwn = () => false,
  ): Promise<Sample | null> {
    const { counters } = this.#server;
    const isBlind = this.#logs.length === 0 && counters?.kind === "page";
    if (this.#logs.length === 0 && counters === undefined) return null;
    if (segments - this.#segments <= (isBlind ? PAGE_SEGMENTS : 0) && !hadOwn()) {
      return this.#toSample(new Tally(), isBlind);
    }
    this.#segments = segments;
    const limit = Math.max(READ_LEAST_BYTES, Math.floor(READ_MAX_BYTES / this.#logs.length));
    const readings = this.#logs.map(({ log, pages }) =>
      log.read(limit, (line, weight) => isProbe(line, isOwn) || this.#count(line, weight, pages)),
    );
    await withinTime(Promise.all(readings), READ_MAX_MS);
    if (this.#logs.length === 0 && counters?.kind === "socket") await this.#readSocket(counters);
    // A server whose workers are all busy cannot tell that it works.
    if (isBlind && !(await this.#readPage(counters))) return null;
    const isMixed = this.#logs.length === 0 && hadOwn();
    const tally = this.#closeInterval();
    return this.#toSample(isMixed ? new Tally() : tally, isBlind);
  }

  close(): void {
    for (const { log } of this.#logs) log.close();
  }

  /**
   * A reading may fall between the server's count of a probe and its answer here, in either order.
   * The difference goes into the next interval, or else the probe would pass for a served client.
   */
  #closeInterval(): Tally {
    const [tally, { open, noted }] = [this.#tally, this.#probes];
    const young = [...open].filter(({ at }) => this.#clock() - at < ANSWER_MS).length;
    const isCounter = this.#logs.length === 0;
    const carried = isCounter ? Math.max(-noted, Math.min(tally.total.good, young)) : 0;
    this.#tally = new Tally();
    this.#probes.noted = 0;
    tally.total.good -= carried;
    this.#tally.total.good += carried;
    return tally;
  }

  #toSample(tally: Tally, isBlind: boolean): Sample {
    const broken = this.#spread.listBroken(this.#clock());
    const unplanned = new Map(broken.map((page) => [page.site + page.path, page]));
    tally.total.isPageBroken = broken.length > 0;
    for (const { site, path, part } of broken.length > 0
      ? this.#logs.flatMap((one) => one.pages)
      : []) {
      if (unplanned.delete(site + path)) tally.partOf(part).isPageBroken = true;
    }
    const brokenPage = [...unplanned.values()].find(({ path }) => isHarmlessPath(path));
    return {
      ...tally.toSample(this.#server.resource, isBlind),
      isOneClient: this.#spread.isOneClient(),
      ...(brokenPage && { brokenPage }),
    };
  }

  #count(line: LogLine, weight: number, pages: readonly CountedPage[]): void {
    const { client = "", method = "", path: target = "" } = line;
    const [host, status] = [line.site?.toLowerCase(), Number(line.status)];
    const isOfSite = ({ site }: CountedPage): boolean => !host || !site || host === site;
    const page = pages.find((one) => target.startsWith(one.path) && isOfSite(one));
    const [path = ""] = target.split("?", 1);
    const isStatic = isStaticPath(path);
    this.#tally.add(page?.part ?? "", status, weight, isStatic || isCheapStatus(status));
    if (page?.path === target && status < 400) this.#tally.partOf(page.part).isPathServed = true;
    // The site's name is that of the configuration, never the one that a client has sent.
    const site = (page ?? pages.find(isOfSite) ?? pages[0])?.site ?? "";
    const isAbandoned = ABANDONED.includes(status);
    this.#spread.note({ client, site, path, method, status, isStatic, isAbandoned }, this.#clock());
  }

  async #readPage({ url, host }: ServedCounters & { kind: "page" }): Promise<boolean> {
    const page = await fetchPage(new URL(url), { host, timeoutMs: ANSWER_MS });
    const count = page.kind === "answered" ? parseFinished(page.body) : null;
    if (count !== null) this.#tally.total.good += this.#grow(new Map([["", count]]))("") - 1;
    return count !== null;
  }

  /** A 503 for a site without a backend is intended, so only errors of backends count. */
  async #readSocket(socket: ServedCounters & { kind: "socket" }): Promise<void> {
    const rows = await showStat(socket, "-1 3 -1");
    // Counters that stay silent while clients come are reported, and probes take their place.
    if (rows.length === 0) return;
    const held = await findMaintained(this.#server, rows);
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
        continue;
      }
      const bad = isHttp ? of("hrsp_5xx") : of("econ");
      this.#tally.total.good -= isHttp ? Math.min(of("cli_abrt"), of("hrsp_4xx")) : bad;
      const [part, isCheap] = [this.#tally.partOf(name), isHttp && isStaticBackend(name)];
      part.add("good", isHttp ? good : good - bad, isCheap);
      if (isCheap) this.#tally.total.cheap.good += good;
      if (isHttp) part.abandoned += of("cli_abrt", "srv_abrt");
      if (!held.includes(name)) this.#tally.add(name, 503, bad, isCheap);
    }
  }

  /** Takes new counts, and tells by how much each has grown. A reload starts them over. */
  #grow(counts: ReadonlyMap<string, number>): (key: string) => number {
    const before = this.#counts ?? counts;
    this.#counts = counts;
    const isNew = [...counts].some(([key, count]) => count < (before.get(key) ?? 0));
    return (key) => (counts.get(key) ?? 0) - (isNew ? 0 : (before.get(key) ?? 0));
  }
}

/** The pages that a log records, the longest path first. */
function listPagesOf(server: KnownServer, file: string): readonly CountedPage[] {
  const pages = server.listeners.flatMap((one) => one.pages).filter(({ log }) => log === file);
  const named = pages.map((page) => ({ ...page, part: partOf(server, page) ?? "" }));
  const unique = [...new Map(named.map((page) => [page.part, page])).values()];
  return unique.sort((a, b) => b.path.length - a.path.length);
}

function isProbe({ client, agent = "", method }: LogLine, isOwn: (ip: string) => boolean): boolean {
  return client ? isOwn(client) : agent.startsWith("lb-cluster") || method === "HEAD";
}

function withinTime(work: Promise<unknown>, ms: number): Promise<unknown> {
  return new Promise((resolve, reject) => {
    const timer = setTimeout(resolve, ms);
    void work.then(resolve, reject).finally(() => clearTimeout(timer));
  });
}

const COLUMNS =
  `stot ereq econ intercepted cli_abrt srv_abrt hrsp_1xx hrsp_2xx hrsp_3xx hrsp_4xx hrsp_5xx`.split(
    " ",
  );

/** The requests that httpd or nginx has finished, by its status page; null: it does not say. */
export function parseFinished(page: string): number | null {
  const accesses = /^Total Accesses: (\d{1,20})\b/m.exec(page)?.[1];
  const [, begun, reading, writing] =
    / (\d{1,20}) ?\nReading: (\d{1,9}) Writing: (\d{1,9})\b/.exec(page) ?? [];
  if (accesses !== undefined) return Number(accesses);
  return begun === undefined ? null : Number(begun) - Number(reading) - Number(writing);
}

/** HAProxy's word on why a request for a group ("": any) may fail although nothing is broken. */
export async function findExcuse(
  server: KnownServer,
  group: string,
): Promise<"maintenance" | "busy" | null> {
  if (server.counters?.kind !== "socket" || server.pid === null) return null;
  const rows = await showStat(server.counters, "-1 3 -1");
  const own = rows.filter(
    (row) => row["svname"] === "FRONTEND" || [row["pxname"], ""].includes(group),
  );
  const isPaused = own.some(({ status = "" }) => /^(?:STOP|PAUSED)/.test(status));
  if (isPaused || (await findMaintained(server, own)).length > 0) return "maintenance";
  const isFull = ({ status, qcur, scur, slim, svname }: Row): boolean =>
    status === "FULL" ||
    Number(qcur) > 0 ||
    (svname === "FRONTEND" && Number(scur) >= Number(slim));
  return own.some(isFull) ? "busy" : null;
}

/** HAProxy's verdict on a group by its own checks; null: it has none. */
export async function readVerdict(server: KnownServer, group: string) {
  if (server.counters?.kind !== "socket" || server.pid === null) return null;
  const states = (await showStat(server.counters, `${group} 4 -1`)).map(({ status }) => status);
  if (isMaintained(server, group, states)) return "maintenance";
  if (states.length === 0 || states.includes("no check")) return null;
  // "UP 1/3" has begun to fail its checks.
  return states.includes("UP") ? "up" : "down";
}

/** The backends that are down because an operator has said so. */
async function findMaintained(
  server: KnownServer,
  rows: readonly Row[],
): Promise<readonly string[]> {
  const down = rows.filter(({ svname, status }) => svname === "BACKEND" && status === "DOWN");
  const names = down.slice(0, DOWN_MAX).map(({ pxname = "" }) => pxname);
  const verdicts = await Promise.all(names.map((name) => readVerdict(server, name)));
  return names.filter((_, at) => verdicts[at] === "maintenance");
}

/** Servers that the files disable show the same state, and are in no group. */
function isMaintained(
  { groups }: KnownServer,
  name: string,
  states: readonly (string | undefined)[],
) {
  const used = groups.find((group) => group.name === name)?.members.length ?? states.length;
  const held = states.filter((state) => state === "MAINT" || state === "DRAIN").length;
  const isServing = states.some((state) => /^(?:UP|no check)/.test(state ?? ""));
  return !isServing && held > Math.max(0, states.length - used);
}

async function showStat({ path, prefix }: ServedCounters & { kind: "socket" }, filter: string) {
  const text = `${prefix}show stat ${filter}\n`;
  const answer = await askSocket({ path }, { text, timeoutMs: ANSWER_MS, until: "closed" });
  const [head = "", ...lines] = answer.kind === "answered" ? answer.text.split("\n") : [];
  const names = head.startsWith("# ") ? head.slice(2).split(",") : [];
  const wanted = [...COLUMNS, "pxname", "svname", "status", "mode", "qcur", "scur", "slim"];
  const places = wanted.map((name) => [name, names.indexOf(name)] as const);
  return lines.flatMap((line): Row[] => {
    // A description with a comma stands between quotes.
    const values = line.replace(/"[^"]*"/g, "").split(",");
    const row = Object.fromEntries(places.map(([name, at]) => [name, values[at] ?? ""]));
    return names.length > 0 && values.length >= names.length ? [row] : [];
  });
}
