/** The agent's log: one line for each event, without secrets. */
import { fstatSync, mkdirSync, stat, write } from "node:fs";
import { Socket } from "node:net";
import { basename, dirname } from "node:path";
import { Writable } from "node:stream";
import { setTimeout as sleep } from "node:timers/promises";
import { createLogger, format, type Logger, transports } from "winston";
import {
  HIDDEN,
  isSecretName,
  shownCommands,
  visibleLine,
  visibleText,
  withoutAssignedSecrets,
  withoutSecrets,
} from "../../base/index.ts";
import type { LogEventName } from "../core/model/index.ts";

const FILE_MODE = 0o640;
const FOLDER_MODE = 0o750;
const FILE_MAX_BYTES = 8 * 1024 * 1024;
const FILES_MAX = 4;
/** Lines on their way to a slow disk or journal; more are dropped and counted. */
const LINES_WAITING_MAX = 1000;
const BYTES_WAITING_MAX = 1024 * 1024;
/** Time between two checks that the file is still there. */
const LOOK_EVERY_MS = 10_000;
const STANDARD_ERROR = 2;
const STANDARD_ERROR_RETRY_MS = 100;
/** Longest time that `close` waits for the last lines. */
const CLOSE_MAX_MS = 1000;
const CLOSE_POLL_MS = 2;
const LEVELS = { error: 0, warning: 1, info: 2 };
/** Priorities of journald, as its prefix `<N>` names them. */
const PRIORITIES: Readonly<Record<LogLevel, number>> = { error: 3, warning: 4, info: 6 };

export interface LogOptions {
  /** The file, rotated at 8 MiB, four kept; null: none. Its folder is made when missing. */
  readonly file: string | null;
  /** The sentence for journald, on standard error; null leaves the event out. Absent: no lines. */
  readonly tellJournal?: (event: LogEvent) => string | null;
  readonly node: string;
  readonly fileMaxBytes?: number;
  /** Time between two checks whether the file was deleted; the next line then begins a new one. */
  readonly lookEveryMs?: number;
  /** Gets each event that is written, without secrets. */
  readonly onWritten?: (event: LogEvent) => void;
  /** The file descriptor to use in place of standard error's. */
  readonly descriptor?: number;
}

/** The log of one process. */
export interface EventLog {
  /** One JSON line; never blocks, never throws; too many lines of one event are only counted. */
  readonly write: WriteLog;
  /** Replaces this text in all later lines. Texts of less than 8 characters are refused. */
  readonly hide: (secret: string) => void;
  /** Resolves when all written lines have left, or after a second. */
  readonly close: () => Promise<void>;
}

/** Lines of one event name in one window; more are counted, not written. */
export const LINES_IN_WINDOW_MAX = 50;
/** Higher limits for events that come once for each resource when many of them move. */
const LINES_OF_EVENT_MAX: Partial<Record<EventName, number>> = {
  operationFinished: 1000,
  addressAnnounced: 500,
};
export const WINDOW_MS = 10_000;

interface Window {
  startedAtMs: number;
  lines: number;
  dropped: number;
}

interface Dropped {
  readonly event: EventName;
  readonly count: number;
}

/**
 * Opens the log. A file that cannot be written is not a failure of the agent: the lines are lost.
 */
export function openLog(options: LogOptions): EventLog {
  const log = new BoundedLog(options);
  return {
    write: (entry) => log.write(entry),
    hide: (secret) => log.hide(secret),
    close: () => log.close(),
  };
}

class BoundedLog {
  readonly #options: LogOptions;
  #sinks: readonly Sink[];
  #lookedAtMs = performance.now();
  readonly #limit = new RateLimit();
  readonly #secrets: string[] = [];
  #droppedTimer: NodeJS.Timeout | null = null;
  #isClosed = false;

  constructor(options: LogOptions) {
    this.#options = options;
    // One logger for each target: a journal that hangs must not keep lines from the file.
    this.#sinks = [fileSink(options), standardErrorSink(options)].flatMap((sink) => sink ?? []);
  }

  write({ level, event, fields }: LogEvent): void {
    if (this.#isClosed) return;
    const nowMs = performance.now();
    const { lookEveryMs = LOOK_EVERY_MS } = this.#options;
    if (nowMs - this.#lookedAtMs >= lookEveryMs) this.#lookForFile(nowMs);
    if (this.#limit.allows(event, nowMs)) {
      const shown = redactFields(fields, this.#secrets);
      this.#send({ level, event, fields: shown });
      this.#options.onWritten?.({ level, event, fields: shown });
    } else {
      this.#sayDroppedLater();
    }
  }

  hide(secret: string): void {
    if (secret.length >= 8) this.#secrets.push(secret);
  }

  async close(): Promise<void> {
    if (this.#isClosed) return;
    this.#sayDropped();
    this.#isClosed = true;
    if (this.#droppedTimer !== null) clearTimeout(this.#droppedTimer);
    await Promise.all(this.#sinks.map(endOf));
  }

  /** Somebody may have cleaned up: lines written to a deleted file would never be seen. */
  #lookForFile(nowMs: number): void {
    this.#lookedAtMs = nowMs;
    const { file } = this.#options;
    if (file === null) return;
    stat(file, (error) => {
      if (error?.code !== "ENOENT" || this.#isClosed) return;
      const [gone, ...others] = this.#sinks;
      const made = fileSink(this.#options);
      if (gone?.stream !== null || made === null) return;
      this.#sinks = [made, ...others];
      void endOf(gone);
    });
  }

  #send(entry: LogEvent): void {
    const { level, event } = entry;
    for (const sink of this.#sinks) {
      const message = sink.render(entry);
      if (message === null) continue;
      if (!isFull(sink)) {
        sink.unsent.count += 1;
        sink.logger.log({ level, message });
      } else {
        this.#limit.countDropped(event, performance.now());
        this.#sayDroppedLater();
      }
    }
  }

  #sayDroppedLater(): void {
    this.#droppedTimer ??= setTimeout(() => this.#sayDropped(), WINDOW_MS).unref();
  }

  #sayDropped(): void {
    this.#droppedTimer = null;
    for (const { event, count } of this.#limit.takeDropped()) {
      this.#send({ level: "warning", event: "linesDropped", fields: { of: event, count } });
    }
  }
}

/** A target of lines. `stream` is what lies behind the transport, if it is ours. */
interface Sink {
  readonly logger: Logger;
  readonly stream: Writable | null;
  /** The line for an event, of which no character can control a terminal; null: none. */
  readonly render: (event: LogEvent) => string | null;
  /** Lines given to the logger that its transport has not yet taken. */
  readonly unsent: { count: number };
}

function isFull({ stream, unsent }: Sink): boolean {
  return unsent.count >= LINES_WAITING_MAX || (stream?.writableLength ?? 0) >= BYTES_WAITING_MAX;
}

function fileSink({ file, fileMaxBytes, node }: LogOptions): Sink | null {
  if (file === null) return null;
  try {
    mkdirSync(dirname(file), { recursive: true, mode: FOLDER_MODE });
    const transport = new transports.File({
      dirname: dirname(file),
      filename: basename(file),
      options: { flags: "a", mode: FILE_MODE },
      maxsize: fileMaxBytes ?? FILE_MAX_BYTES,
      maxFiles: FILES_MAX,
      tailable: true,
    });
    return sinkOf(transport, null, ({ level, event, fields }) =>
      visibleText(JSON.stringify({ at: new Date().toISOString(), level, event, node, ...fields })),
    );
  } catch {
    return null; // The folder cannot be made: the lines still go to standard error.
  }
}

function standardErrorSink({ tellJournal, descriptor }: LogOptions): Sink | null {
  if (tellJournal === undefined) return null;
  const stream = descriptorStream(descriptor ?? STANDARD_ERROR);
  return sinkOf(new transports.Stream({ stream }), stream, (event) => {
    const words = tellJournal(event);
    return words === null ? null : `<${PRIORITIES[event.level]}>${visibleLine(words)}`;
  });
}

function sinkOf(
  transport: transports.FileTransportInstance | transports.StreamTransportInstance,
  stream: Writable | null,
  render: Sink["render"],
): Sink {
  const logger = createLogger({
    levels: LEVELS,
    level: "info",
    format: format.printf(({ message }) => String(message)),
    transports: [transport],
    exitOnError: false,
  });
  // A full disk or a closed journal loses lines, never the agent.
  // The inspector reports a log folder that cannot be written.
  logger.on("error", () => {});
  transport.on("error", () => {});
  const unsent = { count: 0 };
  transport.on("logged", () => {
    unsent.count -= 1;
  });
  return { logger, stream, render, unsent };
}

/**
 * A stream that never blocks: `process.stderr` writes pipes and sockets in the main thread, so a
 * journal that hangs would hold up the cluster. Only files are written in a thread of the pool: one
 * that hangs there would keep the process from ending.
 */
function descriptorStream(descriptor: number): Writable {
  const kind = fstatSync(descriptor);
  if (kind.isFIFO() || kind.isSocket()) {
    const socket = new Socket({ fd: descriptor, readable: false, writable: true });
    socket.on("error", () => {}); // The reader has gone: the lines are lost, the agent goes on.
    return socket.unref();
  }
  return new Writable({
    decodeStrings: true,
    write(chunk: Buffer, _encoding, done) {
      writeAll(descriptor, chunk, done);
    },
  });
}

function writeAll(descriptor: number, chunk: Buffer, done: (error?: Error | null) => void): void {
  write(descriptor, chunk, (error, written) => {
    if (error?.code === "EAGAIN") {
      setTimeout(() => writeAll(descriptor, chunk, done), STANDARD_ERROR_RETRY_MS).unref();
    } else if (error !== null || written >= chunk.length) {
      done(); // There is nowhere left to report it: the lines are lost, the agent goes on.
    } else {
      writeAll(descriptor, chunk.subarray(written), done);
    }
  });
}

/**
 * Resolves when all that the sink took has left, or after a second. The logger is ended only when
 * it is empty: the file transport loses the end of a burst otherwise. Standard error itself stays
 * open for the last words of the process.
 */
async function endOf({ logger, stream, unsent }: Sink): Promise<void> {
  const deadlineAtMs = performance.now() + CLOSE_MAX_MS;
  while (unsent.count + (stream?.writableLength ?? 0) > 0 && performance.now() < deadlineAtMs) {
    await sleep(CLOSE_POLL_MS);
  }
  await new Promise<void>((resolve) => {
    const timer = setTimeout(resolve, Math.max(CLOSE_POLL_MS, deadlineAtMs - performance.now()));
    for (const transport of logger.transports) {
      transport.once("finish", () => {
        clearTimeout(timer);
        resolve();
      });
    }
    logger.end();
  });
}

/** Bounds the lines of each event name; its size is bounded by the closed list of names. */
export class RateLimit {
  readonly #windows = new Map<EventName, Window>();

  /** True when one more line may be written at `nowMs` (monotonic). */
  allows(event: EventName, nowMs: number): boolean {
    const window = this.#windows.get(event);
    if (window === undefined || nowMs - window.startedAtMs >= WINDOW_MS) {
      const dropped = window?.dropped ?? 0;
      this.#windows.set(event, { startedAtMs: nowMs, lines: 1, dropped });
      return true;
    }
    if (window.lines < (LINES_OF_EVENT_MAX[event] ?? LINES_IN_WINDOW_MAX)) {
      window.lines += 1;
      return true;
    }
    window.dropped += 1;
    return false;
  }

  /** Counts one line that was dropped for another reason. */
  countDropped(event: EventName, nowMs: number): void {
    const window = this.#windows.get(event) ?? { startedAtMs: nowMs, lines: 0, dropped: 0 };
    window.dropped += 1;
    this.#windows.set(event, window);
  }

  /** Returns the numbers of lines that were dropped since the last call. */
  takeDropped(): readonly Dropped[] {
    const dropped: Dropped[] = [];
    for (const [event, window] of this.#windows) {
      if (window.dropped > 0) dropped.push({ event, count: window.dropped });
      window.dropped = 0;
    }
    return dropped;
  }
}

/** The closed list of events that the shell logs in addition to the core's. */
export type ShellEventName =
  | "addressAnnounced"
  | "agentFailed"
  | "agentSaid"
  | "agentStarted"
  | "alertFailed"
  | "cibDamaged"
  | "connectionsReset"
  | "connectionsUnkept"
  | "deployerFailed"
  | "deploymentBegun"
  | "deploymentEnded"
  | "diskCleaned"
  | "diskFailed"
  | "drainFailed"
  | "ipCommandFailed"
  | "journalFailed"
  | "kernelWatchEnded"
  | "linkChanged"
  | "nodeLeftOff"
  | "linesDropped"
  | "notifyFailed"
  | "operationAbandoned"
  | "orderRefused"
  | "probeFailed"
  | "recordingFailed"
  | "rehearsalFailed"
  | "restartFailed"
  | "routesUnkept"
  | "unitBack"
  | "unitStops"
  | "unmanagedUnsaved"
  | "watchRefused";

/** Every name that a line of the log can have. */
export type EventName = LogEventName | ShellEventName;

/** Urgency of a line; the same words as in the core's `log` effect. */
type LogLevel = "info" | "warning" | "error";

/** The fields of a line beside its event: flat, so that every program can search them. */
type LogFields = Readonly<Record<string, string | number | boolean>>;

/** One event to be logged. */
export interface LogEvent {
  readonly level: LogLevel;
  readonly event: EventName;
  readonly fields: LogFields;
}

/** Takes an event for the log: returns at once, never throws. */
export type WriteLog = (entry: LogEvent) => void;

const VALUE_MAX_CHARACTERS = 2048;
const COMMAND_MAX_CHARACTERS = 500;
/** An authkey as text: 32 bytes in hexadecimal digits. */
const LONG_HEXADECIMAL = /\b[0-9a-f]{64,}\b/gi;

/** A copy of the fields without secrets and with bounded texts. */
export function redactFields(fields: LogFields, secrets: readonly string[]): LogFields {
  return Object.fromEntries(
    Object.entries(fields).map(([name, value]) => {
      if (isSecretName(name)) return [name, HIDDEN];
      return [name, typeof value === "string" ? redactText(value, secrets) : value];
    }),
  );
}

/**
 * A command line for people, without the values that it assigns to secrets, without these
 * `secrets`, and of bounded length.
 */
export function hideSecrets(command: string, secrets: readonly string[] = []): string {
  // As they are, and as a command line quotes them.
  const written = secrets.flatMap((secret) => [secret, secret.replaceAll("'", "'\\''")]);
  return cut(
    redactText(shownCommands(withoutSecrets(command, written)), []),
    COMMAND_MAX_CHARACTERS,
  );
}

function redactText(text: string, secrets: readonly string[]): string {
  const known = secrets
    .reduce((left, secret) => left.replaceAll(secret, HIDDEN), text)
    .replace(LONG_HEXADECIMAL, HIDDEN);
  // Cut last: half of a secret would no longer be recognised.
  return cut(withoutAssignedSecrets(known), VALUE_MAX_CHARACTERS);
}

function cut(text: string, charactersMax: number): string {
  return text.length > charactersMax ? `${text.slice(0, charactersMax)}…` : text;
}
