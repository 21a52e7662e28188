/** The events of both nodes, kept across restarts, for later investigation. */
import { join } from "node:path";
import { messageOf } from "../../../base/index.ts";
import {
  type ClusterEvent,
  type EventCode,
  eventId,
  eventNumber,
  isEventCode,
  type NodeName,
} from "../../core/model/index.ts";
import { withinMs } from "../clock/index.ts";
import type { LogEvent, WriteLog } from "../log/index.ts";
import { EventFiles, type EventPage, type EventQuery } from "./event-files.ts";

/** Room for the events of one node; a day with a failover each minute takes a tenth of it. */
const FILES_MAX_BYTES = 9 * 1024 * 1024;
const FILE_MAX_BYTES = 1024 * 1024;
/** Events are gathered until none has come for this time. */
const QUIET_MS = 300;
/** Longest time for which a takeover may delay the writing. */
const BUSY_MAX_MS = 5000;
/** Most events that wait for a disk that hangs or is full; the newest are kept. */
const WAITING_MAX = 5000;
/** Longest time for the last events at the end of the process. */
const CLOSE_MAX_MS = 500;

export interface JournalPorts {
  readonly folder: string;
  readonly node: NodeName;
  readonly log: WriteLog;
}

/** An event of this node that has no number yet. */
type Noted = Omit<ClusterEvent, "id" | "node">;

/** The events of both nodes on this host. The folder is made when there is something to write. */
export class Journal {
  readonly #ports: JournalPorts;
  readonly #files = new Map<NodeName, EventFiles>();
  #waiting: Noted[] = [];
  /** Events of the other node that the disk has not taken yet. */
  readonly #late = new Map<NodeName, readonly ClusterEvent[]>();
  #notedAtMs = 0;
  #lastNumber: number | null = null;
  #timer: NodeJS.Timeout | null = null;
  /** One thing at a time: a file that is being packed cannot be read. */
  #work: Promise<unknown> = Promise.resolve();
  #isBusy = (): boolean => false;
  #onWritten = (_events: readonly ClusterEvent[]): void => {};
  #onKept = (_events: readonly ClusterEvent[]): void => {};
  #hasFailed = false;
  #keptCount = 0;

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
  async keep(node: NodeName, events: readonly ClusterEvent[]): Promise<void> {
    const [first] = events;
    // After a pause, the other node sends again the events that are not on disk.
    const isBefore = (each: ClusterEvent): boolean =>
      first === undefined || eventNumber(each) < eventNumber(first);
    const late = (this.#late.get(node) ?? []).filter(isBefore);
    const all = [...late, ...events].slice(-WAITING_MAX);
    const append = async (): Promise<readonly ClusterEvent[]> => {
      await this.#filesOf(node).append(all);
      return [];
    };
    this.#late.set(node, await this.#inTurn(append, all));
    this.#keptCount += events.length;
    this.#onKept(events);
  }

  /** Grows whenever events have been kept, of either node. */
  keptCount(): number {
    return this.#keptCount;
  }

  /** Events of one node; none where the disk cannot be read. Never rejects. */
  read(node: NodeName, query: EventQuery): Promise<EventPage> {
    // Pending events are written first, so that the answer includes them.
    const { length } = this.#waiting;
    if (length > 0 && node === this.#ports.node && !this.#isBusy()) void this.#write();
    return this.#inTurn(() => this.#filesOf(node).read(query), { events: [], hasMore: false });
  }

  /** The newest events of one node, in their order; failures as in `read`. */
  readNewest(node: NodeName, query: Omit<EventQuery, "after">): Promise<readonly ClusterEvent[]> {
    return this.#inTurn(() => this.#filesOf(node).readNewest(query), []);
  }

  /** The number of the last event that is kept of a node; 0: none. Never rejects. */
  lastNumber(node: NodeName): Promise<number> {
    return this.#inTurn(() => this.#filesOf(node).lastNumber(), 0);
  }

  /** Delays writes while `isBusy` is true, for a bounded time. */
  waitWhile(isBusy: () => boolean): void {
    this.#isBusy = isBusy;
  }

  /** Calls back whenever events of this node have been written. */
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
    const events = await this.#inTurn(() => this.#writeWaiting(), []);
    if (events.length === 0) return;
    this.#keptCount += events.length;
    this.#onWritten(events);
    this.#onKept(events);
  }

  async #writeWaiting(): Promise<readonly ClusterEvent[]> {
    const { node } = this.#ports;
    const files = this.#filesOf(node);
    this.#lastNumber ??= await files.lastNumber();
    let last = this.#lastNumber;
    const events = this.#waiting.map((event): ClusterEvent => {
      // The clock may have been set back.
      last = Math.max(last + 1, event.atWallMs);
      return { id: eventId(node, last), node, ...event };
    });
    const waiting = this.#waiting;
    this.#waiting = [];
    try {
      await files.append(events);
    } catch (error) {
      this.#waiting = [...waiting, ...this.#waiting].slice(-WAITING_MAX);
      throw error;
    }
    this.#lastNumber = last;
    return events;
  }

  #filesOf(node: NodeName): EventFiles {
    const folder = join(this.#ports.folder, node);
    const limits = { allMax: FILES_MAX_BYTES, oneMax: FILE_MAX_BYTES };
    const files = this.#files.get(node) ?? new EventFiles(folder, limits);
    this.#files.set(node, files);
    return files;
  }

  /** A disk that fails costs events and nothing else; the log says so once. */
  #inTurn<Result>(act: () => Promise<Result>, otherwise: Result): Promise<Result> {
    const result = this.#work.then(act).then(
      (done) => {
        this.#hasFailed = false;
        return done;
      },
      (error: unknown) => {
        const problem = `events in ${this.#ports.folder}: ${messageOf(error)}`;
        const line = { level: "warning", event: "journalFailed", fields: { problem } } as const;
        if (!this.#hasFailed) this.#ports.log(line);
        this.#hasFailed = true;
        return otherwise;
      },
    );
    this.#work = result;
    return result;
  }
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
