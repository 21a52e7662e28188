import { oneLine } from "../../../base/index.ts";
import { ENDED_WELL, Helper } from "../../../resource-agents/helper-process.ts";
import type { WriteLog } from "../log/index.ts";

const NOTIFY_MAX_MS = 10_000;
const STATUS_MAX_CHARACTERS = 256;
/** Messages that wait while one is on its way. */
const MESSAGES_WAITING_MAX = 8;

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
 * Time between two signs of life for systemd: half of its limit, in milliseconds; null: it wants
 * none, or wants them from another process.
 */
export function watchdogIntervalMs(environment: SupervisorEnvironment, pid: number): number | null {
  const limitMs = Number(environment["WATCHDOG_USEC"] ?? "") / 1000;
  const forPid = environment["WATCHDOG_PID"];
  if (!isSupervised(environment) || !(limitMs >= 2)) return null;
  return forPid === undefined || forPid === String(pid) ? Math.floor(limitMs / 2) : null;
}

/**
 * The connection to systemd, through `systemd-notify`: the unit needs NotifyAccess=all. Without
 * systemd all calls do nothing.
 */
export class Supervisor {
  readonly #ports: SupervisorPorts;
  readonly #socket: string;
  #last: Promise<void> = Promise.resolve();
  #waiting = 0;
  #timer: NodeJS.Timeout | null = null;
  #told = "";
  #isFailing = false;

  constructor(ports: SupervisorPorts) {
    this.#ports = ports;
    this.#socket = ports.environment["NOTIFY_SOCKET"] ?? "";
  }

  /** The agent serves; signs of life begin. */
  ready(status: string): void {
    this.#told = statusLine(status);
    void this.#send(["READY=1", `STATUS=${this.#told}`]);
    const intervalMs = watchdogIntervalMs(this.#ports.environment, process.pid);
    if (intervalMs === null || this.#timer !== null) return;
    this.#timer = setInterval(() => {
      // A sign of life that is sent without a check would prove nothing.
      if (this.#ports.isWell()) void this.#send(["WATCHDOG=1"]);
    }, intervalMs);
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
    return this.#send(["STOPPING=1", `STATUS=${status}`]);
  }

  close(): void {
    if (this.#timer !== null) clearInterval(this.#timer);
    this.#timer = null;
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
  const environment = { PATH: process.env["PATH"] ?? "/usr/bin:/bin", NOTIFY_SOCKET: socket };
  return new Promise((resolve) => {
    let said = "";
    const timer = setTimeout(() => helper.fail("no answer in time"), NOTIFY_MAX_MS);
    const helper = new Helper(["systemd-notify", ...words], {
      environment,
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

function statusLine(text: string): string {
  return oneLine(text, STATUS_MAX_CHARACTERS);
}
