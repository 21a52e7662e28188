/**
 * Reads what a server records anyway: the end of its access logs, HAProxy's counters, or a status
 * page.
 */

import type { LogLine, ServedCounters, ServedPage } from "../../../base/index.ts";
import { askSocket, fetchPage } from "../../../linux/web-checks/index.ts";
import type { KnownServer } from "../../core/service-watch/index.ts";
import { AccessLog, ParseBudget } from "./access-log.ts";
import { ClientCounter, COLUMNS, type Row, type Sample } from "./client-counter.ts";

/** Most bytes that one reading takes from all logs of a server. The rest is estimated from them. */
const READ_MAX_BYTES = 32 * 1024;
const READ_LEAST_BYTES = 4096;
const ANSWER_MS = 500;
/** A status page is read after this many segments: fewer are those of the last reading itself. */
const PAGE_SEGMENTS = 30;
/** Most backends that are down and are asked why. */
const DOWN_MAX = 8;
/** A log that has not been read by then hangs. Its lines count whenever they come. */
const READ_MAX_MS = 5000;

/** The records of one server. */
export class ClientRecords {
  readonly #clock: () => number;
  readonly #budget = new ParseBudget();
  #server: KnownServer;
  /** By their files and formats. */
  #logsByForm = new Map<string, AccessLog>();
  #counter: ClientCounter;
  #segments = Number.NEGATIVE_INFINITY;

  constructor(server: KnownServer, clock = () => performance.now()) {
    this.#clock = clock;
    this.#server = server;
    this.#counter = new ClientCounter(server, clock);
    this.#openLogs();
  }

  get #logs(): readonly AccessLog[] {
    return [...this.#logsByForm.values()];
  }

  /** Follows a restart or a reload of the server. A log that it still uses keeps its position. */
  follow(server: KnownServer): void {
    const formOf = (one: KnownServer): string => JSON.stringify({ ...one, pid: null });
    const isSame = server === this.#server || formOf(server) === formOf(this.#server);
    this.#server = server;
    if (isSame) return;
    this.#counter = new ClientCounter(server, this.#clock);
    this.#openLogs();
  }

  /** Notes a probe of this host. The function returned takes its status; 0: it got none. */
  beginProbe(page: ServedPage): (status: number) => void {
    return this.#counter.beginProbe(page);
  }

  /** True for an address that the log shows as a scanner or a guesser. */
  isUnwanted(client: string): boolean {
    return this.#counter.isUnwanted(client);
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
      return this.#counter.describe(isBlind);
    }
    this.#segments = segments;
    const limit = Math.max(READ_LEAST_BYTES, Math.floor(READ_MAX_BYTES / this.#logs.length));
    const readings = this.#logs.map((log) =>
      log.read(limit, (line, weight) => {
        if (!isProbe(line, isOwn)) this.#counter.countLine(log.path, line, weight);
      }),
    );
    await withinTime(Promise.all(readings), READ_MAX_MS);
    if (this.#logs.length === 0 && counters?.kind === "socket") await this.#readSocket(counters);
    // A server whose workers are all busy cannot tell that it works.
    if (isBlind && !(await this.#readPage(counters))) return null;
    return this.#counter.closeInterval(isBlind, this.#logs.length === 0 && hadOwn());
  }

  close(): void {
    for (const log of this.#logs) log.close();
  }

  #openLogs(): void {
    const [before, { logs = [] }] = [this.#logsByForm, this.#server];
    this.#logsByForm = new Map(
      this.#counter.files.map((file) => {
        const formats = logs.flatMap((one) => (one.file === file ? [one.format] : []));
        const form = JSON.stringify([file, formats]);
        return [form, before.get(form) ?? new AccessLog(file, formats, this.#budget)];
      }),
    );
    for (const [form, log] of before) if (!this.#logsByForm.has(form)) log.close();
  }

  async #readPage({ url, host }: ServedCounters & { kind: "page" }): Promise<boolean> {
    const page = await fetchPage(new URL(url), { host, timeoutMs: ANSWER_MS });
    const count = page.kind === "answered" ? parseFinished(page.body) : null;
    if (count !== null) this.#counter.countFinished(count);
    return count !== null;
  }

  async #readSocket(socket: ServedCounters & { kind: "socket" }): Promise<void> {
    const rows = await showStat(socket, "-1 3 -1");
    // Counters that stay silent while clients come are reported, and probes take their place.
    if (rows.length > 0) this.#counter.countRows(rows, await findMaintained(this.#server, rows));
  }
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
