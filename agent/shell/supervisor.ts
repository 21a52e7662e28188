/** Reports to systemd: readiness, status and signs of life. */

import { oneLine } from "../../base/index.ts";
import { ENDED_WELL, Helper } from "../../linux/helper-process.ts";
import { untilBeatMs } from "./clock.ts";
import type { WriteLog } from "./event-log.ts";

const NOTIFY_MAX_MS = 10_000;
const STATUS_MAX_CHARACTERS = 256;
/** Messages that wait while one is on its way. */
const MESSAGES_WAITING_MAX = 8;
/** Signs of life within systemd's limit. The agent survives a stall of the limit less one gap. */
const SIGNS_PER_LIMIT = 5;
/** While a sign of life is overdue, the agent checks this often whether it is well again. */
const OVERDUE_POLL_MS = 50;
/**
 * `logger` sends each line of its input as one datagram, after a syslog header that contains this
 * tag. systemd reads a datagram line by line, and ignores the lines that it does not know.
 */
const WATCHDOG_TAG = "lb-agent\nWATCHDOG=1\nX_SENDER=lb-agent";

/** The environment as systemd sets it for a unit of `Type=notify`. */
export type SupervisorEnvironment = Readonly<Record<string, string | undefined>>;

export interface SupervisorPorts {
  readonly environment: SupervisorEnvironment;
  /** Asked before each sign of life: false when the heartbeat process has not answered lately. */
  readonly isWell: () => boolean;
  readonly log: WriteLog;
}

/** True under a supervisor that starts a dead agent again and waits for its signs of life. */
export function isSupervised(environment: SupervisorEnvironment): boolean {
  return (environment["NOTIFY_SOCKET"] ?? "") !== "";
}

/**
 * Time between two signs of life for systemd: a fifth of its limit, in milliseconds; null: it wants
 * none, or wants them from another process.
 */
export function watchdogIntervalMs(environment: SupervisorEnvironment, pid: number): number | null {
  const limitMs = Number(environment["WATCHDOG_USEC"] ?? "") / 1000;
  const forPid = environment["WATCHDOG_PID"];
  if (!isSupervised(environment) || !(limitMs >= SIGNS_PER_LIMIT)) return null;
  const isMeant = forPid === undefined || forPid === String(pid);
  return isMeant ? Math.floor(limitMs / SIGNS_PER_LIMIT) : null;
}

/**
 * The connection to systemd. Node.js has no datagrams on unix sockets, so children send them, and
 * the unit needs NotifyAccess=all. Signs of life go through one long-lived `logger`, which works on
 * a host that cannot fork. The rare other messages use `systemd-notify`. Without systemd all calls
 * do nothing.
 */
export class Supervisor {
  readonly #ports: SupervisorPorts;
  readonly #socket: string;
  #last: Promise<void> = Promise.resolve();
  #waiting = 0;
  #timer: NodeJS.Timeout | null = null;
  #sender: Helper | null = null;
  #told = "";
  /** The agent's state in systemd's words. It is sent again after a message was lost. */
  #phase: "READY=1" | "STOPPING=1" | null = null;
  #isFailing = false;

  constructor(ports: SupervisorPorts) {
    this.#ports = ports;
    this.#socket = ports.environment["NOTIFY_SOCKET"] ?? "";
  }

  /** The agent serves; signs of life begin. */
  ready(status: string): void {
    this.#told = statusLine(status);
    this.#phase = "READY=1";
    void this.#send([this.#phase, `STATUS=${this.#told}`]);
    const intervalMs = watchdogIntervalMs(this.#ports.environment, process.pid);
    if (intervalMs === null || this.#timer !== null) return;
    this.#sender = this.#openSender();
    const beat = (): void => {
      // A sign of life that is sent without a check would prove nothing. Right after a stall the
      // check fails, because timers run before input is read; the next beat could be too late.
      const isWell = this.#ports.isWell();
      if (isWell) this.#sendSignOfLife();
      this.#timer = setTimeout(beat, isWell ? untilBeatMs(intervalMs) : OVERDUE_POLL_MS);
    };
    this.#timer = setTimeout(beat, untilBeatMs(intervalMs));
  }

  /** One line that `systemctl status` shows; the same one again is not sent. */
  status(text: string): void {
    const line = statusLine(text);
    if (line === this.#told) return;
    this.#told = line;
    void this.#send([`STATUS=${line}`]);
  }

  /** The agent is ending cleanly; signs of life go on until `close`. Resolves once it is sent. */
  stopping(status = "stopping"): Promise<void> {
    this.#told = status;
    this.#phase = "STOPPING=1";
    return this.#send([this.#phase, `STATUS=${status}`]);
  }

  close(): void {
    if (this.#timer !== null) clearTimeout(this.#timer);
    this.#timer = null;
    this.#sender?.kill();
    this.#sender = null;
  }

  #sendSignOfLife(): void {
    if (this.#isFailing && this.#waiting === 0 && this.#phase !== null) {
      void this.#send([this.#phase, `STATUS=${this.#told}`]);
    }
    if (this.#sender !== null) {
      this.#sender.write("alive\n");
      return;
    }
    // A new sender may fail as the last one did, so this sign does not depend on it.
    void this.#send(["WATCHDOG=1"]);
    this.#sender = this.#openSender();
  }

  /** Null for a socket in the abstract namespace, which `logger` cannot reach. */
  #openSender(): Helper | null {
    if (!this.#socket.startsWith("/")) return null;
    const target = ["--udp", "--socket", this.#socket, "--socket-errors=on"];
    const sender = new Helper(["logger", ...target, "--tag", WATCHDOG_TAG], {
      // With TZ it does not look at /etc/localtime for each line, on a disk that may hang.
      environment: { PATH: searchPath(), TZ: "UTC0" },
      isUrgent: true,
      onComplaint: (text) => sender.fail(text),
      onEnd: () => {
        this.#sender = null;
      },
    });
    return sender;
  }

  /** Resolves when the message has left or failed. One child at a time keeps the order. */
  #send(words: readonly string[]): Promise<void> {
    if (this.#socket === "") return Promise.resolve();
    if (this.#waiting >= MESSAGES_WAITING_MAX) {
      this.#logFailure(`${MESSAGES_WAITING_MAX} messages are already waiting`);
      return this.#last;
    }
    this.#waiting += 1;
    this.#last = this.#last.then(async () => {
      const problem = await notify(words, this.#socket);
      this.#waiting -= 1;
      if (problem === null) this.#isFailing = false;
      else this.#logFailure(problem);
    });
    return this.#last;
  }

  #logFailure(reason: string): void {
    if (this.#isFailing) return;
    this.#isFailing = true;
    this.#ports.log({ level: "warning", event: "notifyFailed", fields: { reason } });
  }
}

function notify(words: readonly string[], socket: string): Promise<string | null> {
  const environment = { PATH: searchPath(), NOTIFY_SOCKET: socket };
  return new Promise((resolve) => {
    let said = "";
    const timer = setTimeout(() => helper.fail("no answer in time"), NOTIFY_MAX_MS);
    const helper = new Helper(["systemd-notify", ...words], {
      environment,
      // systemd kills an agent whose sign of life waits behind the host's other work.
      isUrgent: true,
      onComplaint: (text) => {
        said = text;
      },
      onEnd: (reason) => {
        clearTimeout(timer);
        resolve(reason === ENDED_WELL ? null : statusLine(`systemd-notify: ${said || reason}`));
      },
    });
  });
}

function searchPath(): string {
  return process.env["PATH"] ?? "/usr/bin:/bin";
}

function statusLine(text: string): string {
  return oneLine(text, STATUS_MAX_CHARACTERS);
}

/** Longest silence of either part: after it the supervisor hears nothing more of this agent. */
const SILENCE_MAX_MS = 5000;

/** A sign of life needs a recent line from the heartbeat process, and a recent turn of the core. */
export class SignsOfLife {
  readonly #now: () => number;
  #heardAt: number;
  #turnedAt: number;

  /** At the start both count as just seen. */
  constructor(now: () => number) {
    this.#now = now;
    this.#heardAt = now();
    this.#turnedAt = now();
  }

  /** The heartbeat process has said something. */
  noteHeard(): void {
    this.#heardAt = this.#now();
  }

  /** The core has taken an event, and its effects were performed. */
  noteTurn(): void {
    this.#turnedAt = this.#now();
  }

  isWell(): boolean {
    return this.#now() - Math.min(this.#heardAt, this.#turnedAt) < SILENCE_MAX_MS;
  }
}
