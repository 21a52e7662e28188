import { appendFile, mkdir, readdir, readFile, rename, rm, stat, truncate } from "node:fs/promises";
import { join } from "node:path";
import { setImmediate as nextTurn } from "node:timers/promises";
import { promisify } from "node:util";
import { gunzip, gzip } from "node:zlib";
import { shownCommands } from "../../../base/index.ts";
import { type ClusterEvent, eventNumber } from "../../core/model/index.ts";
import { decodeEvent, encodeEvent } from "../../wire/index.ts";

const FILE_MODE = 0o600;
const FOLDER_MODE = 0o700;
const FILE_NAME = /^events-(\d{1,16})\.jsonl(\.gz)?$/;
/** Lines that are read before yielding to the event loop: less than a millisecond. */
const LINES_AT_ONCE = 200;

/** The largest sizes, in bytes. */
export interface EventFileLimits {
  /** Of all files of one node together. */
  readonly allMax: number;
  /** Of one file; a larger one is compressed, and the next one begins. */
  readonly oneMax: number;
}

/** A question for events of one node. */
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
      await truncate(path, size).catch(() => {});
      this.#open = null;
      throw error;
    }
    const written = { path, size: size + Buffer.byteLength(text) };
    this.#open = written;
    if (written.size < this.#limits.oneMax) return;
    this.#open = null;
    await pack(path);
    await this.#removeOldest();
  }

  /** Reads at most `countMax` events. Other work gets its turn meanwhile. */
  async read({ after, sinceMs, countMax }: EventQuery): Promise<EventPage> {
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

  /** A file of a former agent may end in half a line, so a new line is started. */
  async #begin(first: ClusterEvent): Promise<{ readonly path: string; readonly size: number }> {
    await mkdir(this.#folder, { recursive: true, mode: FOLDER_MODE });
    const last = (await this.#list()).at(-1);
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
    const names = await readdir(this.#folder).catch(() => []);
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

/** Hides the secrets of a command: earlier builds knew fewer of them. */
function readEvent(line: string): ClusterEvent | null {
  const event = decodeEvent(line);
  const command = event?.fields["command"];
  if (event === null || typeof command !== "string") return event;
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
