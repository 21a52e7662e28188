/** The agent's log: one line for each event, without secrets. */
import { fstatSync, write } from "node:fs";
import { Socket } from "node:net";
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
import { openLogFile } from "./log-file.ts";

const FILE_MAX_BYTES = 8 * 1024 * 1024;
/** Text on its way to a slow or full disk or to the journal; more lines are dropped and counted. */
const BYTES_WAITING_MAX = 1024 * 1024;
/** Time between two checks that the file is still there. */
const LOOK_EVERY_MS = 10_000;
const FILE_RETRY_MS = 2000;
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
  /** Time between two attempts to write to a disk that refuses. */
  readonly retryMs?: number;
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

/** Opens the log. While its file cannot be written, that is reported and the lines wait. */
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
  readonly #sinks: readonly Sink[];
  readonly #limit = new RateLimit();
  readonly #secrets: string[] = [];
  #droppedTimer: NodeJS.Timeout | null = null;
  #isClosed = false;

  constructor(options: LogOptions) {
    this.#options = options;
    // One logger for each target: a journal that hangs must not keep lines from the file.
    const file = fileSink(options, (problem) =>
      this.write(
        problem === null
          ? { level: "info", event: "logResumed", fields: {} }
          : { level: "warning", event: "logFailed", fields: { problem } },
      ),
    );
    this.#sinks = [file, standardErrorSink(options)].flatMap((sink) => sink ?? []);
  }

  write({ level, event, fields }: LogEvent): void {
    if (this.#isClosed) return;
    if (this.#limit.allows(event, performance.now())) {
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

  #send(entry: LogEvent): void {
    const { level, event } = entry;
    for (const sink of this.#sinks) {
      const message = sink.render(entry);
      if (message === null) continue;
      if (sink.stream.writableLength < BYTES_WAITING_MAX) {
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

/** A target of lines. `stream` lies behind the logger, and holds the lines that wait. */
interface Sink {
  readonly logger: Logger;
  readonly stream: Writable;
  /** The line for an event, of which no character can control a terminal; null: none. */
  readonly render: (event: LogEvent) => string | null;
  /** False for standard error, which stays open for the last words of the process. */
  readonly isOwn: boolean;
}

function fileSink(options: LogOptions, onProblem: (problem: string | null) => void): Sink | null {
  const { file: path, node, fileMaxBytes: maxBytes = FILE_MAX_BYTES } = options;
  const { lookEveryMs = LOOK_EVERY_MS, retryMs = FILE_RETRY_MS } = options;
  if (path === null) return null;
  const stream = openLogFile({ path, maxBytes, lookEveryMs, retryMs, onProblem });
  const render: Sink["render"] = ({ level, event, fields }) =>
    visibleText(JSON.stringify({ at: new Date().toISOString(), level, event, node, ...fields }));
  return { logger: loggerOf(stream), stream, render, isOwn: true };
}

function standardErrorSink({ tellJournal, descriptor }: LogOptions): Sink | null {
  if (tellJournal === undefined) return null;
  const stream = descriptorStream(descriptor ?? STANDARD_ERROR);
  const render: Sink["render"] = (event) => {
    const words = tellJournal(event);
    return words === null ? null : `<${PRIORITIES[event.level]}>${visibleLine(words)}`;
  };
  return { logger: loggerOf(stream), stream, render, isOwn: false };
}

function loggerOf(stream: Writable): Logger {
  const logger = createLogger({
    levels: LEVELS,
    level: "info",
    format: format.printf(({ message }) => String(message)),
    transports: [new transports.Stream({ stream })],
    exitOnError: false,
  });
  return logger.on("error", () => {}); // A closed journal loses lines, never the agent.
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

/** Resolves when all that the sink took has left, or after a second. */
async function endOf({ stream, isOwn }: Sink): Promise<void> {
  const deadlineAtMs = performance.now() + CLOSE_MAX_MS;
  // A new logger passes its first lines on in a later tick.
  do await sleep(CLOSE_POLL_MS);
  while (stream.writableLength > 0 && performance.now() < deadlineAtMs);
  if (isOwn) stream.end();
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
  | "certificatesDeployed"
  | "cibDamaged"
  | "connectionsReset"
  | "connectionsUnkept"
  | "deployerFailed"
  | "deploymentBegun"
  | "deploymentEnded"
  | "diskCleaned"
  | "diskFailed"
  | "drainFailed"
  | "forwardingUntried"
  | "findingMailed"
  | "ipCommandFailed"
  | "journalFailed"
  | "kernelWatchEnded"
  | "linkChanged"
  | "nodeLeftOff"
  | "linesDropped"
  | "logFailed"
  | "logResumed"
  | "notifyFailed"
  | "operationAbandoned"
  | "orderRefused"
  | "peerTextDropped"
  | "probeFailed"
  | "recordingFailed"
  | "rehearsalFailed"
  | "restartFailed"
  | "routesUnkept"
  | "standbyJudged"
  | "storeRefused"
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
