/** The journal: the events of both nodes in files, and their exchange. */

import { statSync } from "node:fs";
import {
  appendFile,
  mkdir,
  readdir,
  readFile,
  rename,
  rm,
  stat,
  truncate,
  writeFile,
} from "node:fs/promises";
import { basename, join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import { asObject, codeOf, messageOf, parseJson, shownCommands } from "../../base/index.ts";
import { openEvent, requireWritable } from "../../migrations/index.ts";
import {
  type ApiReply,
  type ApiRequest,
  type ClusterEvent,
  type EventCode,
  eventId,
  eventNumber,
  eventsFileName,
  isEventCode,
  type NodeName,
  type ShownFile,
} from "../core/model/index.ts";
import { decodeEvent, encodeEvent } from "../wire/index.ts";
import { withinMs } from "./clock.ts";
import type { LogEvent, WriteLog } from "./event-log.ts";
import { LOGGED_AGAIN_AFTER_MS } from "./malfunctions.ts";

// The events of both nodes, kept across restarts, for later investigation.

/** Room for the events of one node; a day with a failover each minute takes a tenth of it. */
const FILES_MAX_BYTES = 9 * 1024 * 1024;
const FILE_MAX_BYTES = 1024 * 1024;
/** Events are gathered until none has come for this time. */
const QUIET_MS = 300;
/** Longest time for which a takeover may delay the writing. */
const BUSY_MAX_MS = 5000;
/** Most events that wait for a disk that hangs or is full; the newest are kept. */
const WAITING_MAX = 5000;
/** Time after which a write that the disk refused, or a query of the peer, is repeated. */
const RETRY_MS = 2000;
/** A disk that takes longer than this for a write is not waited for: a frozen one can be read. */
const STALL_MS = 1000;
/** Longest time for the last events at the end of the process. */
const CLOSE_MAX_MS = 500;
const LIMITS = { allMax: FILES_MAX_BYTES, oneMax: FILE_MAX_BYTES };
/** An empty file beside this node's events. Its time of modification is the last sign of life. */
const ALIVE_FILE = "alive";
/** Older events of this node are gathered here, until all have come. */
const EARLIER_FOLDER = ".earlier";

export interface JournalPorts {
  readonly folder: string;
  readonly node: NodeName;
  readonly log: WriteLog;
  readonly retryMs?: number;
}

/** An event of this node that has no number yet. */
type Noted = Omit<ClusterEvent, "id" | "node">;

/**
 * The events of both nodes on this host. Readers, alerts and the peer get an event without waiting
 * for the disk, which may be the very thing that has failed.
 */
export class Journal {
  readonly #ports: JournalPorts;
  readonly #files = new Map<NodeName, EventFiles>();
  #waiting: Noted[] = [];
  /** By node, the events that the disk has not taken yet. */
  readonly #unwritten = new Map<NodeName, readonly ClusterEvent[]>();
  readonly #lastNumbers = new Map<NodeName, number>();
  #notedAtMs = 0;
  #timer: NodeJS.Timeout | null = null;
  /** One thing at a time: a file that is being packed cannot be read. */
  #work: Promise<unknown> = Promise.resolve();
  /** Readings that do not wait for a stalled write. They take turns, to block one thread only. */
  #workAside: Promise<unknown> = Promise.resolve();
  #nextWrite: Promise<void> | null = null;
  #isBusy = (): boolean => false;
  #onWritten = (_events: readonly ClusterEvent[]): void => {};
  #onKept = (_events: readonly ClusterEvent[]): void => {};
  /** Time at which the present failure was last logged; null: writing works. */
  #failedAtMs: number | null = null;
  #keptCount = 0;
  #isMarking = false;

  constructor(ports: JournalPorts) {
    this.#ports = ports;
  }

  /** Keeps an event of this node, if it is one of those that are kept. Returns at once. */
  note({ event, fields }: Pick<LogEvent, "event" | "fields">): void {
    if (!isEventCode(event)) return;
    this.#waiting.push(noted(event, fields));
    if (this.#waiting.length > WAITING_MAX) this.#waiting.shift();
    this.#notedAtMs = performance.now();
    this.#timer ??= setTimeout(() => this.#writeWhenQuiet(performance.now()), QUIET_MS).unref();
  }

  /** Keeps events that the other node has sent. Never rejects. */
  keep(node: NodeName, events: readonly ClusterEvent[]): Promise<void> {
    this.#add(node, events);
    this.#onKept(events);
    return this.#writeUnwritten();
  }

  /**
   * Puts older events of this node before its own: all or none. `readPage` gives those after a
   * number, none at the end, and null if it fails. False: it has failed. Never rejects.
   */
  async prepend(
    readPage: (after: number) => Promise<readonly ClusterEvent[] | null>,
  ): Promise<boolean> {
    const folder = join(this.#ports.folder, EARLIER_FOLDER);
    const files = new EventFiles(folder, LIMITS);
    const write = (act: () => Promise<void>) => this.#inTurn(() => act().then(() => true), false);
    const clear = () => rm(folder, { recursive: true, force: true });
    let after = 0;
    for (;;) {
      const page = await readPage(after);
      if (page === null) return false;
      const last = page.at(-1);
      if (last === undefined) break;
      if (after === 0 && !(await write(clear))) return false;
      if (!(await write(() => files.append(page)))) return false;
      after = eventNumber(last);
    }
    if (after === 0) return true;
    this.#keptCount += 1;
    return write(() => files.moveTo(join(this.#ports.folder, this.#ports.node)).then(clear));
  }

  /** Notes that this agent still runs, which a quiet pair has no event for. Returns at once. */
  markAlive(): void {
    if (this.#isMarking) return;
    this.#isMarking = true;
    const file = join(this.#ports.folder, this.#ports.node, ALIVE_FILE);
    void this.#inTurn(() => writeFile(file, "", { mode: FILE_MODE }), undefined).then(() => {
      this.#isMarking = false;
    });
  }

  /** The wall-clock time of the last such note; null: there is none. */
  readAlive(): number | null {
    try {
      return Math.floor(statSync(join(this.#ports.folder, this.#ports.node, ALIVE_FILE)).mtimeMs);
    } catch {
      return null; // The time since the last event then counts as not recorded.
    }
  }

  /** Grows whenever events have been kept, of either node. */
  keptCount(): number {
    return this.#keptCount;
  }

  /** Events of one node; none where the disk cannot be read. Never rejects. */
  async read(node: NodeName, query: EventQuery): Promise<EventPage> {
    // Pending events get their numbers first, so that the answer includes them.
    if (node === this.#ports.node && !this.#isBusy()) await this.#numberWaiting();
    const { after, sinceMs, countMax } = query;
    const unwritten = this.#unwritten.get(node) ?? [];
    const isPastFiles = unwritten.some((event) => eventNumber(event) <= after);
    const stored = isPastFiles ? NO_PAGE : await this.#readFiles(node, (all) => all.read(query));
    // Later events alone would leave a gap, which the reader would never ask for again.
    if (stored === null || stored.hasMore) return stored ?? NO_PAGE;
    const events = withLater(stored.events, unwritten).filter(
      (event) => eventNumber(event) > after && event.atWallMs >= sinceMs,
    );
    return { events: events.slice(0, countMax), hasMore: events.length > countMax };
  }

  /** The newest events of one node, in their order; failures as in `read`. */
  async readNewest(
    node: NodeName,
    query: Omit<EventQuery, "after">,
  ): Promise<readonly ClusterEvent[]> {
    const unwritten = this.#unwritten.get(node) ?? [];
    const stored = await this.#readFiles(node, (files) => files.readNewest(query));
    const recent = unwritten.filter(({ atWallMs }) => atWallMs >= query.sinceMs);
    return withLater(stored ?? [], recent).slice(-query.countMax);
  }

  /** The number of the last event that is kept of a node; 0: none. Never rejects. */
  async lastNumber(node: NodeName): Promise<number> {
    if (this.#lastNumbers.has(node)) return this.#lastNumbers.get(node) ?? 0;
    const stored = await this.#readFiles(node, (files) => files.lastNumber());
    return this.#lastNumbers.get(node) ?? stored ?? 0;
  }

  /** Delays writes while `isBusy` is true, for a bounded time. */
  waitWhile(isBusy: () => boolean): void {
    this.#isBusy = isBusy;
  }

  /** Calls back whenever events of this node can be read. */
  onWritten(listener: (events: readonly ClusterEvent[]) => void): void {
    this.#onWritten = listener;
  }

  /** Calls back whenever events of either node have been kept. */
  onKept(listener: (events: readonly ClusterEvent[]) => void): void {
    this.#onKept = listener;
  }

  /** Writes the pending events, as far as time allows. Never rejects. */
  async close(): Promise<void> {
    await withinMs(this.#write(), CLOSE_MAX_MS);
  }

  #writeWhenQuiet(sinceMs: number): void {
    const now = performance.now();
    const isQuiet = now - this.#notedAtMs >= QUIET_MS && !this.#isBusy();
    if (isQuiet || now - sinceMs >= BUSY_MAX_MS) void this.#write();
    else this.#timer = setTimeout(() => this.#writeWhenQuiet(sinceMs), QUIET_MS).unref();
  }

  async #write(): Promise<void> {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    await this.#numberWaiting();
    await this.#writeUnwritten();
  }

  async #numberWaiting(): Promise<void> {
    if (this.#waiting.length === 0) return;
    const { node } = this.#ports;
    const stored = await this.lastNumber(node);
    let last = this.#lastNumbers.get(node) ?? stored;
    const events = this.#waiting.splice(0).map((event): ClusterEvent => {
      // The clock may have been set back.
      last = Math.max(last + 1, event.atWallMs);
      return { id: eventId(node, last), node, ...event };
    });
    if (events.length === 0) return;
    this.#add(node, events);
    this.#onWritten(events);
    this.#onKept(events);
  }

  #add(node: NodeName, events: readonly ClusterEvent[]): void {
    const last = events.at(-1);
    if (last === undefined) return;
    const all = withLater(this.#unwritten.get(node) ?? [], events);
    this.#unwritten.set(node, all.slice(-Math.max(WAITING_MAX, events.length)));
    this.#lastNumbers.set(node, eventNumber(last));
    this.#keptCount += events.length;
  }

  /** All callers share the next write, so none piles up behind a disk that hangs. */
  #writeUnwritten(): Promise<void> {
    this.#nextWrite ??= this.#inTurn(async () => {
      this.#nextWrite = null;
      for (const [node, events] of [...this.#unwritten]) {
        await this.#filesOf(node).append(events);
        const written = new Set(events);
        const rest = (this.#unwritten.get(node) ?? []).filter((event) => !written.has(event));
        if (rest.length > 0) this.#unwritten.set(node, rest);
        else this.#unwritten.delete(node);
      }
      // What was read meanwhile may have been incomplete.
      if (this.#failedAtMs !== null) this.#keptCount += 1;
      this.#failedAtMs = null;
    }, undefined);
    return this.#nextWrite;
  }

  /** Null: the files cannot be read. */
  async #readFiles<Result>(
    node: NodeName,
    read: (files: EventFiles) => Promise<Result>,
  ): Promise<Result | null> {
    const act = () => read(this.#filesOf(node));
    let state: "waiting" | "begun" | "givenUp" = "waiting";
    const inTurn = this.#inTurn(async () => {
      if (state === "givenUp") return null;
      state = "begun";
      return act();
    }, null);
    await withinMs(inTurn, STALL_MS);
    if (state !== "waiting") return inTurn;
    state = "givenUp";
    const aside = this.#workAside.then(act).catch(() => null);
    this.#workAside = aside;
    return aside;
  }

  #filesOf(node: NodeName): EventFiles {
    const folder = join(this.#ports.folder, node);
    const files = this.#files.get(node) ?? new EventFiles(folder, LIMITS);
    this.#files.set(node, files);
    return files;
  }

  /** A disk that fails delays events, and is tried again; the log says so, but rarely. */
  #inTurn<Result>(act: () => Promise<Result>, otherwise: Result): Promise<Result> {
    const result = this.#work.then(act).catch((error: unknown) => {
      const { folder, log, retryMs = RETRY_MS } = this.#ports;
      this.#timer ??= setTimeout(() => void this.#write(), retryMs).unref();
      if (performance.now() - (this.#failedAtMs ?? -Infinity) >= LOGGED_AGAIN_AFTER_MS) {
        this.#failedAtMs = performance.now();
        const problem = `events in ${folder}: ${messageOf(error)}`;
        log({ level: "warning", event: "journalFailed", fields: { problem } });
      }
      return otherwise;
    });
    this.#work = result;
    return result;
  }
}

const NO_PAGE: EventPage = { events: [], hasMore: false };

/** These events, followed by those of `more` that are later. */
function withLater(events: readonly ClusterEvent[], more: readonly ClusterEvent[]) {
  const last = events.at(-1);
  const after = last === undefined ? 0 : eventNumber(last);
  return [...events, ...more.filter((event) => eventNumber(event) > after)];
}

function noted(code: EventCode, fields: LogEvent["fields"]): Noted {
  const texts = Object.entries(fields)
    .map(([name, value]) => [name, String(value)] as const)
    .filter(([, text]) => text !== "");
  return {
    code,
    atWallMs: Date.now(),
    atMonotonicMs: Number(process.hrtime.bigint() / 1_000_000n),
    fields: Object.fromEntries(texts),
  };
}

const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;
const FILE_NAME = /^events-(\d{1,16})\.jsonl(\.gz)?$/;
/** Lines that are read before yielding to the event loop: less than a millisecond. */
const LINES_AT_ONCE = 200;
/** The peer fetches new events a hundred at a time; a move of 256 addresses has fewer than this. */
const RECENT_MAX = 1000;
/** The lines at the end of a file that tell its format. The very last may be cut off or empty. */
const LAST_LINES = 4;

/** The largest sizes, in bytes. */
export interface EventFileLimits {
  /** Of all files of one node together. */
  readonly allMax: number;
  /** Of one file; a larger one is compressed, and the next one begins. */
  readonly oneMax: number;
}

/** A query for events of one node. */
export interface EventQuery {
  /** Number of the last event that is known already; 0: none. */
  readonly after: number;
  /** Wall-clock milliseconds; 0: from the beginning. */
  readonly sinceMs: number;
  readonly countMax: number;
}

/** Events in the order of their numbers. */
export interface EventPage {
  readonly events: readonly ClusterEvent[];
  /** True when there are more after the last one. */
  readonly hasMore: boolean;
}

interface Segment {
  readonly path: string;
  /** Number of the first event in it. */
  readonly first: number;
  readonly isPacked: boolean;
}

/**
 * The events of one node as lines in a few files, of which the oldest are deleted at the size
 * limit. Methods reject as the disk does, and must be called one after the other.
 */
export class EventFiles {
  readonly #folder: string;
  readonly #limits: EventFileLimits;
  /** The file that is written, and the size of its whole lines; null: none since the start. */
  #open: { readonly path: string; readonly size: number } | null = null;
  /** The last events that were written, so that a reader who follows them reads no file. */
  #recent: readonly ClusterEvent[] = [];

  constructor(folder: string, limits: EventFileLimits) {
    this.#folder = folder;
    this.#limits = limits;
  }

  /** The number of the last event; 0: there is none. */
  async lastNumber(): Promise<number> {
    for (const segment of (await this.#list()).toReversed()) {
      const lines = (await readLines(segment)).toReversed();
      const last = lines.map(decodeEvent).find((event) => event !== null);
      if (last !== undefined && last !== null) return eventNumber(last);
    }
    return 0;
  }

  /** Writes events, without waiting for the disk itself. */
  async append(events: readonly ClusterEvent[]): Promise<void> {
    const [first] = events;
    if (first === undefined) return;
    const text = events.map((event) => `${encodeEvent(event)}\n`).join("");
    const { path, size } = this.#open ?? (await this.#begin(first));
    try {
      await appendFile(path, text, { mode: FILE_MODE });
    } catch (error) {
      // Half of a line takes room on a full disk.
      await truncate(path, size).catch(() => {}); // The first failure is the one to tell.
      this.#open = null;
      throw error;
    }
    const written = { path, size: size + Buffer.byteLength(text) };
    this.#open = written;
    this.#recent = [...this.#recent, ...events].slice(-RECENT_MAX);
    if (written.size < this.#limits.oneMax) return;
    this.#open = null;
    // The events are written, and must not be written again. The next file repeats this work.
    await pack(path)
      .then(() => this.#removeOldest())
      .catch(() => {});
  }

  /** Reads at most `countMax` events. Other work gets its turn meanwhile. */
  async read({ after, sinceMs, countMax }: EventQuery): Promise<EventPage> {
    const at = this.#recent.findLastIndex((event) => eventNumber(event) === after);
    if (at >= 0) {
      const later = this.#recent.slice(at + 1).filter(({ atWallMs }) => atWallMs >= sinceMs);
      return {
        events: later.slice(0, countMax).map(hideSecrets),
        hasMore: later.length > countMax,
      };
    }
    const events: ClusterEvent[] = [];
    const segments = await this.#list();
    for (const [index, segment] of segments.entries()) {
      const next = segments[index + 1]?.first ?? Number.POSITIVE_INFINITY;
      // No event in a file is newer than the file's modification time.
      const isOld = next <= after + 1 || (await stat(segment.path)).mtimeMs < sinceMs;
      if (isOld) continue;
      const lines = await readLines(segment);
      for (const [number, line] of lines.entries()) {
        if (number % LINES_AT_ONCE === LINES_AT_ONCE - 1) await nextTurn();
        const event = readEvent(line);
        if (event === null || eventNumber(event) <= after || event.atWallMs < sinceMs) continue;
        if (events.length >= countMax) return { events, hasMore: true };
        events.push(event);
      }
    }
    return { events, hasMore: false };
  }

  /** Reads the newest events, at most `countMax`, that are not older than `sinceMs`. */
  async readNewest({ sinceMs, countMax }: Omit<EventQuery, "after">): Promise<ClusterEvent[]> {
    const events: ClusterEvent[] = [];
    for (const segment of (await this.#list()).toReversed()) {
      for (const [number, line] of (await readLines(segment)).toReversed().entries()) {
        if (number % LINES_AT_ONCE === LINES_AT_ONCE - 1) await nextTurn();
        const event = readEvent(line);
        if (event === null) continue;
        if (event.atWallMs < sinceMs || events.length >= countMax) return events.reverse();
        events.push(event);
      }
    }
    return events.reverse();
  }

  /** Moves the files into a folder of later events. The newest go first, so that no gap opens. */
  async moveTo(folder: string): Promise<void> {
    for (const { path } of (await this.#list()).toReversed())
      await rename(path, join(folder, basename(path)));
  }

  /** A file of a former agent may end in half a line, so a new line is started. */
  async #begin(first: ClusterEvent): Promise<{ readonly path: string; readonly size: number }> {
    await mkdir(this.#folder, { recursive: true, mode: FOLDER_MODE });
    const last = (await this.#list()).at(-1);
    if (last !== undefined) {
      // The numbers of a newer release's events are not known, so none can follow them.
      for (const line of (await readLines(last)).slice(-LAST_LINES))
        requireWritable(openEvent(last.path, parseJson(line)));
    }
    if (last !== undefined && !last.isPacked) {
      const { size } = await stat(last.path);
      if (size < this.#limits.oneMax) {
        await appendFile(last.path, "\n");
        return { path: last.path, size: size + 1 };
      }
      await pack(last.path);
    }
    await this.#removeOldest();
    return { path: join(this.#folder, `events-${eventNumber(first)}.jsonl`), size: 0 };
  }

  /** Files from the oldest to the newest; none without a folder. */
  async #list(): Promise<readonly Segment[]> {
    const names = await readdir(this.#folder).catch((error: unknown) => {
      if (codeOf(error) === "ENOENT" || codeOf(error) === "ENOTDIR") return [];
      throw error;
    });
    const found = names.flatMap((name): readonly Segment[] => {
      const [, first, ending] = FILE_NAME.exec(name) ?? [];
      if (first === undefined) return [];
      return [
        { path: join(this.#folder, name), first: Number(first), isPacked: ending !== undefined },
      ];
    });
    // The agent may have ended between packing a file and removing it.
    const plain = new Set(found.filter(({ isPacked }) => !isPacked).map(({ first }) => first));
    return found
      .filter(({ first, isPacked }) => !isPacked || !plain.has(first))
      .sort((a, b) => a.first - b.first);
  }

  async #removeOldest(): Promise<void> {
    let bytes = this.#limits.oneMax;
    for (const { path } of (await this.#list()).toReversed()) {
      bytes += (await stat(path)).size;
      if (bytes > this.#limits.allMax) await rm(path, { force: true });
    }
  }
}

function readEvent(line: string): ClusterEvent | null {
  const event = decodeEvent(line);
  return event && hideSecrets(event);
}

/** Hides the secrets of a command: earlier builds knew fewer of them. */
function hideSecrets(event: ClusterEvent): ClusterEvent {
  const command = event.fields["command"];
  if (typeof command !== "string") return event;
  return { ...event, fields: { ...event.fields, command: shownCommands(command) } };
}

async function readLines({ path, isPacked }: Segment): Promise<readonly string[]> {
  const bytes = await readFile(path);
  const text = isPacked ? await promisify(gunzip)(bytes) : bytes;
  return text
    .toString("utf8")
    .split("\n")
    .filter((line) => line !== "");
}

async function pack(path: string): Promise<void> {
  const packed = await promisify(gzip)(await readFile(path));
  const unfinished = `${path}.new`;
  await rm(unfinished, { force: true });
  await appendFile(unfinished, packed, { mode: FILE_MODE });
  await rename(unfinished, `${path}.gz`);
  await rm(path, { force: true });
}

// The events of the other node, so that they are known here when it is gone. This node asks for
// those after the last one it has, and the other one answers as soon as there are any: each event
// is here a moment after it was written there, and an idle pair exchanges one query a minute.

/** Time for which a query waits for an event: less than the asking node waits for an answer. */
const WAIT_MAX_MS = 60_000;
export const EVENTS_AT_ONCE = 100;
/** A message between the nodes has to stay small; one event is never cut. */
const ANSWER_CHARACTERS_MAX = 30_000;
/** The four times of a query and its answer are whole milliseconds. */
const ROUNDING_MS = 3;

/**
 * The clock of the answering node when the query came, and when it was answered. Both use the
 * clock's setting at the time of the answer: somebody may have set it while the query waited.
 */
interface AnswerTimes {
  readonly askedAtWallMs: number;
  readonly answeredAtWallMs: number;
}

/** Answers the other node's queries for events of this one; `readClock` in milliseconds. */
export function openEventTeller(
  journal: Journal,
  node: NodeName,
  readClock: () => number = Date.now,
): (name: string, after: number) => Promise<ShownFile> {
  const waiting = new Set<() => void>();
  journal.onWritten(() => {
    for (const goOn of waiting) goOn();
  });
  return async (name, after) => {
    const askedAt = performance.now();
    const query = { after, sinceMs: 0, countMax: EVENTS_AT_ONCE };
    const read = async () => (await journal.read(node, query)).events;
    let wake = (): void => {};
    const written = new Promise<void>((resolve) => {
      wake = resolve;
    });
    // Listens before it reads, so that an event written in between is not missed.
    const timer = setTimeout(wake, WAIT_MAX_MS).unref();
    waiting.add(wake);
    const known = await read();
    if (known.length === 0) await written;
    clearTimeout(timer);
    waiting.delete(wake);
    const events = known.length === 0 ? await read() : known;
    const answeredAtWallMs = readClock();
    const askedAtWallMs = answeredAtWallMs - Math.round(performance.now() - askedAt);
    const times: AnswerTimes = { askedAtWallMs, answeredAtWallMs };
    return { name, text: [JSON.stringify(times), ...linesOf(events)].join("\n"), problem: "" };
  };
}

/** The first of these events that fit into one answer, as lines. */
export function linesOf(events: readonly ClusterEvent[]): readonly string[] {
  const lines = events.map(encodeEvent);
  let length = 0;
  const end = lines.findIndex((line) => {
    length += line.length;
    return length > ANSWER_CHARACTERS_MAX;
  });
  return end < 0 ? lines : lines.slice(0, Math.max(1, end));
}

/** Fetches the events of the other node for as long as it is there. */
export interface PeerEvents {
  /** The other node is there: resumes fetching, if that has stopped. Returns at once. */
  begin(): void;
}

/** What the fetcher asks and tells beside its queries. */
interface PeerHooks {
  readonly isPeerHere?: () => boolean;
  /** Called after each answer, with the time by which the peer's clock is ahead. */
  readonly onAnswer?: (clockAheadMs: number) => void;
}

/** Opens the fetcher; `ask` passes a request to the core and never rejects. */
export function openPeerEvents(
  journal: Journal,
  peer: NodeName,
  ask: (request: ApiRequest) => Promise<ApiReply>,
  { isPeerHere = () => false, onAnswer }: PeerHooks = {},
): PeerEvents {
  let clockAheadMs = 0;
  let isAsking = false;
  let retry: NodeJS.Timeout | undefined;
  const fetchAll = async (): Promise<void> => {
    let after = await journal.lastNumber(peer);
    for (;;) {
      const askedAt = performance.now();
      const names = [eventsFileName(after)];
      const reply = await ask({ kind: "readFiles", node: peer, names });
      if (reply.kind !== "files") {
        // A node whose disk hangs gives no answer, and stays a member.
        if (isPeerHere()) retry = setTimeout(begin, RETRY_MS).unref();
        return;
      }
      const answer = readAnswer(reply.files[0]?.text ?? "");
      if (answer === null) return; // It is damaged.
      clockAheadMs = measureClock(answer.times, performance.now() - askedAt, clockAheadMs);
      const events = answer.events.map((event) => {
        return { ...event, atWallMs: event.atWallMs - clockAheadMs, clockAheadMs };
      });
      await withinMs(journal.keep(peer, events), STALL_MS);
      onAnswer?.(clockAheadMs);
      const last = events.at(-1);
      if (last !== undefined) after = eventNumber(last);
    }
  };
  const begin = (): void => {
    if (isAsking) return;
    isAsking = true;
    clearTimeout(retry);
    void fetchAll().finally(() => {
      isAsking = false;
    });
  };
  return { begin };
}

/** Null: not an answer. */
function readAnswer(text: string) {
  const [first = "", ...lines] = text.split("\n");
  const times = readTimes(first);
  const events = lines.map(decodeEvent).filter((event) => event !== null);
  // A line that cannot be read now will not be readable next time either.
  return times === null || events.length < lines.length ? null : { times, events };
}

/**
 * How far the peer's clock is ahead. An answer gives only bounds, which are wide if a host was
 * paused meanwhile. So the known value stays while it is within them, and hosts whose clocks agree
 * give each event the same time.
 */
function measureClock(times: AnswerTimes, waitedMs: number, knownMs: number): number {
  const nowWallMs = Date.now();
  const mostMs = times.askedAtWallMs - (nowWallMs - waitedMs);
  const leastMs = times.answeredAtWallMs - nowWallMs;
  const isWithin = knownMs >= leastMs - ROUNDING_MS && knownMs <= mostMs + ROUNDING_MS;
  // The way there and the way back usually take about the same time.
  return isWithin ? knownMs : Math.round((leastMs + mostMs) / 2);
}

function readTimes(line: string): AnswerTimes | null {
  const { askedAtWallMs, answeredAtWallMs } = asObject(parseJson(line));
  if (typeof askedAtWallMs !== "number" || typeof answeredAtWallMs !== "number") return null;
  return { askedAtWallMs, answeredAtWallMs };
}
