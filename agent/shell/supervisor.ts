/** The agent as a process of its host: systemd, its priority, and the tools that it leaves. */

import { readFile, writeFile } from "node:fs/promises";
import { setTimeout as pause } from "node:timers/promises";
import { oneLine } from "../../base/index.ts";
import { ENDED_WELL, Helper } from "../../resource-agents/helper-process.ts";
import { readText } from "../../resource-agents/host-checks/index.ts";
import { makeUrgent, runCommand } from "../../resource-agents/index.ts";
import { signalOne } from "../../resource-agents/server-process/processes/end-server.ts";
import { isLiveId } from "../../resource-agents/server-process/processes/find-processes.ts";
import { untilBeatMs } from "./clock.ts";
import type { WriteLog } from "./event-log.ts";
import { childrenOf } from "./host-lists.ts";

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

// Asks systemd what it is doing to this unit. The signal is the same for a restart and a stop.

const ASK_MAX_MS = 2000;
/** Longest wait for operations under way before a restart, and the poll interval. */
const WAIT_MAX_MS = 5000;
const POLL_MS = 20;

/** The environment as the unit sets it. */
export type UnitEnvironment = Readonly<Record<string, string | undefined>>;

/** Facts that decide, besides systemd, between a stop and a restart. */
export interface EndingAgent {
  readonly environment: UnitEnvironment;
  /** True while operations run, or are about to. */
  readonly isBusy: () => boolean;
  /** True once this node leaves, whoever asked for it: then it goes on leaving. */
  readonly isStopping: () => boolean;
}

/**
 * True when the signal that has come is the first half of a restart. By then all starts and stops
 * under way have ended, so that the next agent knows what it finds, or the time to wait for them is
 * over.
 */
export async function endsInRestart(agent: EndingAgent): Promise<boolean> {
  const isRestart = async (): Promise<boolean> =>
    !agent.isStopping() && (await isBeingRestarted(agent.environment));
  if (!(await isRestart())) return false;
  const latestAt = performance.now() + WAIT_MAX_MS;
  while (agent.isBusy() && performance.now() < latestAt) await pause(POLL_MS);
  // A stop that took the place of the restart meanwhile sends no second signal.
  return isRestart();
}

/**
 * True while systemd restarts this unit: it has said that it will start it again. False
 * for everything else, and when systemd does not say.
 */
export async function isBeingRestarted(environment: UnitEnvironment): Promise<boolean> {
  const unit = environment["LB_AGENT_UNIT"] ?? "";
  if (unit === "") return false;
  const words = ["list-jobs", "--no-legend", "--no-pager", "--plain", unit];
  const jobs = await runCommand("systemctl", words, { timeoutMs: ASK_MAX_MS });
  return jobs.kind === "exited" && jobs.status === 0 && hasRestartJob(jobs.stdout, unit);
}

/** Reads lines such as `1234 lb-agent.service restart running`. */
export function hasRestartJob(jobs: string, unit: string): boolean {
  return jobs.split("\n").some((line) => {
    const [, name, type] = line.trim().split(/\s+/);
    return name === unit && type === "restart";
  });
}

const COMMAND_MAX_MS = 5000;
/**
 * The niceness of this session: some kernels share the processor among sessions first, and only
 * then among processes.
 */
const SESSION_FILE = "/proc/self/autogroup";
const SESSION_NICENESS = "-10";

/**
 * Raises the CPU priority of this process. Its children do not inherit that: a server, which has a
 * session of its own, must not starve its neighbours. Returns whether it worked: an older `chrt`
 * refuses, and then only the session's priority is raised.
 */
export async function raisePriority(): Promise<boolean> {
  // Not every kernel has it; without it all processes are compared with each other.
  await raiseOwnSession().catch(() => {});
  const words = ["--reset-on-fork", "--other", "--pid", "0", String(process.pid)];
  const result = await runCommand("chrt", words, { timeoutMs: COMMAND_MAX_MS });
  return result.kind === "exited" && result.status === 0 && makeUrgent(process);
}

/** A session that somebody else leads, such as a person's shell, would stay raised for good. */
async function raiseOwnSession(): Promise<void> {
  const status = await readFile("/proc/self/status", "utf8");
  // The last number is the one of this process's own namespace.
  const leader = /^NSsid:.*\s(\d+)$/m.exec(status)?.[1];
  if (leader === String(process.pid)) await writeFile(SESSION_FILE, SESSION_NICENESS);
}

// Ends the helper programs before the agent does: systemd complains of each that outlives it.

/** They would end by themselves, but only once the agent's end has closed their pipes. */
const HELPER = /^(?:ip|sh|logger|pidwait|arping|ndptool|ping|conntrack|lb-memlock)$/;
/** Its process is called `node`, like a resource agent that is written for Node.js. */
const SELF_TEST = "/lb-self-test.cjs\0";
const TOOLS_WAIT_MAX_MS = 500;
const TOOLS_POLL_MS = 2;

/** True for a child of a daemon that is one of its own helpers, and no resource agent. */
export function isHelperProcess(pid: number): boolean {
  return (
    HELPER.test(readText(`/proc/${pid}/comm`).trim()) ||
    readText(`/proc/${pid}/cmdline`).includes(SELF_TEST)
  );
}

/** Kills the helpers with their children, and waits for them. Resource agents are left alone. */
export function endTools(): void {
  const withChildren = (pid: number): number[] => [pid, ...childrenOf(pid).flatMap(withChildren)];
  const helpers = childrenOf(process.pid).filter(isHelperProcess).flatMap(withChildren);
  for (const pid of helpers) signalOne(pid, "SIGKILL");
  const endsAt = performance.now() + TOOLS_WAIT_MAX_MS;
  // Without a turn of the event loop, in which their owners would start them again.
  while (helpers.some(isLiveId) && performance.now() < endsAt) {
    Atomics.wait(new Int32Array(new SharedArrayBuffer(4)), 0, 0, TOOLS_POLL_MS);
  }
}
