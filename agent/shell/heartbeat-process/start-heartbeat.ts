import { type ChildProcess, spawn } from "node:child_process";
import { readFileSync, rmSync, writeFileSync } from "node:fs";
import { join } from "node:path";
import { makeUrgent, splitLines } from "../../../linux/helper-process.ts";
import {
  type LeaseRings,
  mayAskAgain,
  NO_LEASE_RINGS,
  noteLeaseRing,
} from "../../core/guard/index.ts";
import type {
  ClusterConfig,
  HeartbeatCommand,
  HeartbeatReport,
  LeaseRequest,
  RingId,
  WatchdogFacts,
} from "../../core/model/index.ts";
import { encodeHeartbeatLine, HEARTBEAT_LINE_MAX, parseHeartbeatReport } from "../../wire/index.ts";
import { untilBeatMs } from "../clock.ts";
import { V8_SETTINGS } from "../engine-settings.ts";
import { hostMonotonicMs, placeOf, stopWatchdog } from "../heartbeat/index.ts";

export interface HeartbeatOptions {
  /** The built `lb-heartbeat.cjs`. */
  readonly scriptPath: string;
  /** Put in front of Node.js, such as `ip netns exec a`; usually empty. */
  readonly launcher?: readonly string[];
  /** Compiles all code at the start: that costs memory, and spares a takeover about 5 ms. */
  readonly isEager?: boolean;
  /**
   * Every report but `ping`, which is answered here from the main loop, so that an agent that hangs
   * is noticed. The death of the process comes as `fatal`, once, unless it was told to leave.
   */
  onReport(report: HeartbeatReport): void;
  /** Asked at every `ping`, which is answered only when this is true; true when it is left out. */
  isWell?(): boolean;
  /**
   * Silence after which the process is killed. It pings every second, so silence means that it
   * hangs, and its successor needs its ports. Time in which the agent itself did not run does not
   * count. Default: 5000 ms.
   */
  readonly silenceMaxMs?: number;
}

/** Reason why a request about a lease did not succeed. */
export interface LeaseTrouble {
  readonly problem: string;
  /**
   * Something stalled. A lease may be granted when it is asked for again. One that was to be
   * released is no longer renewed, but its removal is not confirmed.
   */
  readonly isLate: boolean;
  /** It was undone, or has waited for an `ip` that hung: its ARP check no longer counts. */
  readonly isOutdated?: true;
}

const HAS_ENDED: LeaseTrouble = { problem: "the heartbeat process has ended", isLate: false };

/** The agent's end of its heartbeat process. */
export interface Heartbeat {
  readonly pid: number | undefined;
  /** Sends one command; after the end of the process it is dropped. */
  send(command: HeartbeatCommand): void;
  /**
   * Notes that the agent has handled an event. This counts as the answer to a ping that is stuck
   * behind many events.
   */
  noteWork(): void;
  /**
   * Adds an address and keeps it; null when it is held, otherwise why not. The request applies to
   * the ring that was reported last. It is refused if the ring has changed by then, unless the
   * change took nothing from this node.
   */
  holdLease(request: LeaseRequest): Promise<LeaseTrouble | null>;
  /** Deletes an address; null when it is gone, otherwise why not. */
  releaseLease(ip: string, nic: string): Promise<LeaseTrouble | null>;
  /** True once for an address that the process has adopted from its predecessor. */
  takeAdopted(ip: string, nic: string): boolean;
  /** Number of rings that were reported so far. */
  countRings(): number;
  /**
   * Says goodbye and ends the process; resolves when it has ended. With `holdForSec` the addresses
   * stay for so many seconds, and the peer does not take them over meanwhile. The process may
   * then stay for them, which resolves this too.
   */
  leave(holdForSec?: number): Promise<void>;
  /**
   * Cuts the pipe to the process at once, dropping unwritten commands: the process goes on as
   * after a crash of this agent. Reports nothing more.
   */
  abandon(): void;
}

const LEAVE_TIMEOUT_MS = 3000;
const SILENCE_MAX_MS = 5000;
/** Silence is counted in checks: a pause of the host counts as one check, however long it was. */
const SILENT_LOOKS_MAX = 5;
const ERROR_CHARACTERS_MAX = 2000;
/** Pings come every second: this long after one, the next must be waiting in the pipe. */
const PING_LATE_MS = 1200;
/** Work replaces answers for at most this long: an agent that stops reading its pipe is unwell. */
const WORK_COUNTS_MAX_MS = 5000;
const WORK_TOLD_EVERY_MS = 200;

/** The program and its arguments. */
export function heartbeatCommand(scriptPath: string, isEager = false): readonly string[] {
  const eager = isEager ? V8_SETTINGS.heartbeatEagerCommand : [];
  return [process.execPath, ...V8_SETTINGS.heartbeatCommand, ...eager, scriptPath];
}

interface Client {
  readonly child: ChildProcess;
  readonly options: HeartbeatOptions;
  readonly requests: Map<number, (trouble: LeaseTrouble | null) => void>;
  readonly ended: Promise<void>;
  /** Number of checks since the process's last line. */
  silentLooks: number;
  /** Timer of those checks. It starts with the first line, which may take long on a slow host. */
  watch: NodeJS.Timeout | null;
  pingedAtMs: number;
  workToldAtMs: number;
  errors: string;
  adopted: Set<string>;
  onStaying: () => void;
  nextRequestId: number;
  rings: LeaseRings;
  ringCount: number;
  isLeaving: boolean;
  hasEnded: boolean;
  hasFailed: boolean;
}

/** Starts the process; send it `configure` next. It watches this process through its pipe. */
export function startHeartbeat(options: HeartbeatOptions): Heartbeat {
  const client = startClient(options);
  const send = (command: HeartbeatCommand): void => sendCommand(client, command);
  return {
    pid: client.child.pid,
    send,
    noteWork: () => noteWork(client),
    holdLease: (request) => holdLease(client, request),
    releaseLease: (ip, nic) =>
      askLease(client, (requestId) => send({ kind: "releaseLease", requestId, ip, nic })),
    takeAdopted: (ip, nic) => client.adopted.delete(placeOf(ip, nic).name),
    countRings: () => client.ringCount,
    leave: (holdForSec) => {
      client.isLeaving = true;
      send(holdForSec === undefined ? { kind: "leave" } : { kind: "leaveHolding", holdForSec });
      const timer = setTimeout(() => client.child.kill("SIGKILL"), LEAVE_TIMEOUT_MS);
      const staying = new Promise<void>((resolve) => {
        client.onStaying = resolve;
      });
      return Promise.race([client.ended, staying]).finally(() => clearTimeout(timer));
    },
    abandon: () => {
      client.isLeaving = true;
      client.child.stdin?.destroy();
    },
  };
}

function startClient(options: HeartbeatOptions): Client {
  const [program, ...words] = [
    ...(options.launcher ?? []),
    ...heartbeatCommand(options.scriptPath, options.isEager),
  ];
  const child = spawn(program ?? process.execPath, words, { stdio: ["pipe", "pipe", "pipe"] });
  makeUrgent(child); // It has to load before it can ask for its real-time priority.
  const ended = new Promise<void>((resolve) => {
    child.once("close", () => resolve());
    child.once("error", () => resolve());
  });
  const client: Client = {
    child,
    options,
    requests: new Map(),
    ended,
    silentLooks: 0,
    watch: null,
    pingedAtMs: Number.NEGATIVE_INFINITY,
    workToldAtMs: 0,
    errors: "",
    adopted: new Set(),
    onStaying: () => {},
    nextRequestId: 1,
    rings: NO_LEASE_RINGS,
    ringCount: 0,
    isLeaving: false,
    hasEnded: false,
    hasFailed: false,
  };
  child.stdin.on("error", () => {}); // It has ended: `close` follows.
  child.stderr.on("data", (bytes: Buffer) => {
    client.errors = (client.errors + bytes.toString()).slice(-ERROR_CHARACTERS_MAX);
  });
  splitLines(child.stdout, HEARTBEAT_LINE_MAX, {
    onLine: (line) => takeLine(client, line),
    onTooLong: () => child.kill("SIGKILL"),
  });
  child.once("error", (error) => end(client, `heartbeat process: ${error.message}`));
  child.once("close", (status, signal) => {
    const how = signal === null ? `status ${status}` : signal;
    const said = client.errors.trim().split("\n").at(-1) ?? "";
    end(client, `heartbeat process: ended with ${how}${said === "" ? "" : `: ${said}`}`);
  });
  return client;
}

/** Kills a silent process, even one that a signal has stopped; `close` follows. */
function watchSilence(client: Client): void {
  if (client.isLeaving) return; // It sends no more pings, and may be keeping the addresses.
  client.silentLooks += 1;
  if (client.silentLooks <= SILENT_LOOKS_MAX) {
    client.watch = laterLook(client);
    return;
  }
  client.errors = "killed: it was silent";
  client.child.kill("SIGKILL");
}

function laterLook(client: Client): NodeJS.Timeout {
  const lookMs = (client.options.silenceMaxMs ?? SILENCE_MAX_MS) / SILENT_LOOKS_MAX;
  return setTimeout(() => watchSilence(client), untilBeatMs(lookMs));
}

function takeLine(client: Client, line: string): void {
  client.silentLooks = 0;
  client.watch ??= laterLook(client);
  const report = parseHeartbeatReport(line);
  if (report === null) {
    const text = `heartbeat process: unexpected line "${line.slice(0, 200)}"`;
    client.options.onReport({ kind: "warning", text });
    return;
  }
  switch (report.kind) {
    case "ping":
      client.pingedAtMs = performance.now();
      if (client.options.isWell?.() ?? true)
        sendCommand(client, { kind: "alive", ping: report.ping });
      break;
    case "adopted":
      client.adopted = new Set(report.places);
      break;
    case "staying":
      client.onStaying();
      break;
    case "leaseHeld":
      answerRequest(client, report, report.isLate === true);
      break;
    case "leaseReleased":
      answerRequest(client, report, true);
      break;
    case "ringChanged":
      client.rings = noteLeaseRing(client.rings, report);
      client.ringCount += 1;
      client.options.onReport(report);
      break;
    default:
      client.hasFailed ||= report.kind === "fatal";
      client.options.onReport(report);
  }
}

function noteWork(client: Client): void {
  const nowMs = performance.now();
  const unreadMs = nowMs - client.pingedAtMs;
  if (unreadMs < PING_LATE_MS || unreadMs > WORK_COUNTS_MAX_MS) return;
  if (nowMs - client.workToldAtMs < WORK_TOLD_EVERY_MS) return;
  client.workToldAtMs = nowMs;
  sendCommand(client, { kind: "alive", ping: null });
}

function sendCommand(client: Client, command: HeartbeatCommand): void {
  if (client.hasEnded) return;
  // A right counts from now, however late the heartbeat process reads it.
  const dated =
    command.kind === "grantRight" ? { ...command, writtenAtMs: hostMonotonicMs() } : command;
  client.child.stdin?.write(encodeHeartbeatLine(dated));
}

async function holdLease(client: Client, request: LeaseRequest): Promise<LeaseTrouble | null> {
  const ring = client.rings.present;
  const writtenAtMs = hostMonotonicMs();
  const ask = (known: RingId | null): Promise<LeaseTrouble | null> =>
    askLease(client, (requestId) =>
      sendCommand(client, { kind: "holdLease", requestId, request, ring: known, writtenAtMs }),
    );
  const trouble = await ask(ring);
  const isOvertaken = trouble !== null && mayAskAgain(client.rings, ring, trouble);
  return isOvertaken ? ask(client.rings.present) : trouble;
}

function askLease(client: Client, ask: (requestId: number) => void): Promise<LeaseTrouble | null> {
  return new Promise((resolve) => {
    if (client.hasEnded) return resolve(HAS_ENDED);
    const requestId = client.nextRequestId++;
    client.requests.set(requestId, resolve);
    // Requests that come together are written together, and so share their queries to the kernel.
    client.child.stdin?.cork();
    process.nextTick(() => client.child.stdin?.uncork());
    ask(requestId);
  });
}

function answerRequest(
  client: Client,
  {
    requestId,
    problem,
    isOutdated,
  }: Omit<HeartbeatReport & { readonly kind: "leaseHeld" }, "kind">,
  isLate: boolean,
): void {
  const resolve = client.requests.get(requestId);
  client.requests.delete(requestId);
  resolve?.(problem === null ? null : { problem, isLate, ...(isOutdated && { isOutdated }) });
}

function end(client: Client, text: string): void {
  if (client.hasEnded) return;
  client.hasEnded = true;
  if (client.watch !== null) clearTimeout(client.watch);
  for (const resolve of client.requests.values()) resolve(HAS_ENDED);
  client.requests.clear();
  if (!client.isLeaving && !client.hasFailed) client.options.onReport({ kind: "fatal", text });
}

// A watchdog keeps running while the agent is restarted. The next agent has to stop it if it is
// configured not to use it. So the device's name is stored while it runs, in a folder that a reboot
// clears.

const NAME = "watchdog";

/** Notes that the watchdog is fed, or that it is not fed any more. */
export function markWatchdog(
  runFolder: string,
  { watchdog }: ClusterConfig,
  { timeoutMs }: WatchdogFacts,
): void {
  const path = join(runFolder, NAME);
  try {
    if (timeoutMs > 0 && watchdog !== undefined) writeFileSync(path, watchdog.device);
    else rmSync(path, { force: true });
  } catch {
    // The folder is not writable. The mark matters only if the next agent is configured without
    // this watchdog.
  }
}

/** Stops a watchdog that a former agent here has left running and that this one does not feed. */
export function stopLeftWatchdog(runFolder: string, { watchdog }: ClusterConfig): void {
  const path = join(runFolder, NAME);
  let device: string;
  try {
    device = readFileSync(path, "utf8");
  } catch {
    return; // None runs.
  }
  if (device === watchdog?.device) return;
  stopWatchdog(device);
  rmSync(path, { force: true });
}
