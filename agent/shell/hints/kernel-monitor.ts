import { type ChildProcess, spawn } from "node:child_process";
import { isIPv6, SocketAddress } from "node:net";
import { makeUrgent } from "../../../resource-agents/index.ts";
import { splitLines } from "../heartbeat/index.ts";
import type { WriteLog } from "../log/index.ts";

/** A child that lived shorter than this did not work at all: the next one waits. */
const SHORT_LIFE_MS = 1000;
const RESTART_WAIT_MIN_MS = 50;
const RESTART_WAIT_MAX_MS = 5000;
/** Longest line of the child, in characters: far beyond any that `ip` writes. */
const LINE_MAX = 65_536;
/** The child gives no sign when it starts to listen, so all is checked again after these delays. */
const RECHECK_AFTER_MS = [10, 100, 1000];

export interface KernelMonitorPorts {
  /** One line of the child's output, as it came. */
  readonly onLine: (line: string) => void;
  /** Events may have been missed: check everything that is watched. */
  readonly onDoubt: () => void;
  readonly log: WriteLog;
}

/** An address as the kernel shows it. */
export interface ShownAddress {
  readonly ip: string;
  readonly prefixLength: number;
  readonly nic: string;
}

/** An address that was added or renewed. */
export interface AddedAddress extends ShownAddress {
  /** It has no lifetime, so it is not a lease. */
  readonly isPermanent: boolean;
}

/** The meaning of one line of `ip -o monitor link address` for the hints. */
type KernelLine =
  | { readonly kind: "addressDeleted"; readonly ip: string; readonly nic: string }
  /** Added or renewed: the kernel reports both in the same way. */
  | ({ readonly kind: "addressShown" } & AddedAddress)
  | { readonly kind: "link"; readonly nic: string; readonly isUp: boolean };

const BANNER = /^\[[A-Z]+\]/;
const ADDRESS =
  /^(Deleted )?\d+: ([^\s@]+)\S*\s+inet6? ([0-9a-fA-F.:]+)(?: peer [^/\s]+)?(?:\/(\d+)|\s)/;
const LINK = /^(Deleted )?\d+: ([^\s@:]+)(?:@[^\s:]*)?: <([^>]*)>/;

/**
 * One long-lived `ip -o monitor link address`, started again at once whenever it ends (with growing
 * waits when it does not work at all). States: running → waiting (ended) → running; closed.
 */
export class KernelMonitor {
  readonly #ports: KernelMonitorPorts;
  readonly #timers = new Set<NodeJS.Timeout>();
  #child: ChildProcess | null = null;
  #startedAtMs = 0;
  #waitMs = 0;
  #isClosed = false;

  constructor(ports: KernelMonitorPorts) {
    this.#ports = ports;
    this.#start();
  }

  /** The child's process id, null while there is none. */
  get pid(): number | null {
    return this.#child?.pid ?? null;
  }

  /** Ends the child for good. */
  close(): void {
    this.#isClosed = true;
    for (const timer of this.#timers) clearTimeout(timer);
    this.#timers.clear();
    this.#child?.kill("SIGKILL");
  }

  #start(): void {
    this.#startedAtMs = performance.now();
    const child = spawn("ip", ["-o", "monitor", "link", "address"], {
      stdio: ["ignore", "pipe", "pipe"],
    });
    makeUrgent(child);
    this.#child = child;
    // Read by lines and at once: the delay of a hint is the delay of one pipe.
    splitLines(child.stdout, LINE_MAX, {
      onLine: this.#ports.onLine,
      onTooLong: () => child.kill("SIGKILL"),
    });
    // The kernel dropped events (the socket's buffer was full), or something else was lost.
    child.stderr.on("data", () => this.#ports.onDoubt());
    let hasEnded = false;
    const end = (how: string): void => {
      if (hasEnded) return;
      hasEnded = true;
      this.#ended(how);
    };
    child.on("error", (error) => end(error.message));
    child.on("exit", (status, signal) => end(signal ?? `exit status ${status}`));
    for (const ms of RECHECK_AFTER_MS) this.#later(ms, this.#ports.onDoubt);
  }

  #ended(how: string): void {
    this.#child = null;
    if (this.#isClosed) return;
    const livedMs = performance.now() - this.#startedAtMs;
    const isBroken = livedMs < SHORT_LIFE_MS;
    this.#waitMs = isBroken
      ? Math.min(RESTART_WAIT_MAX_MS, Math.max(RESTART_WAIT_MIN_MS, this.#waitMs * 2))
      : 0;
    const fields = { reason: `ip monitor: ${how}`, restartsAfterMs: this.#waitMs };
    this.#ports.log({ level: "warning", event: "kernelWatchEnded", fields });
    if (this.#waitMs === 0) this.#start();
    else this.#later(this.#waitMs, () => this.#start());
  }

  #later(ms: number, run: () => void): void {
    const timer = setTimeout(() => {
      this.#timers.delete(timer);
      run();
    }, ms);
    this.#timers.add(timer);
  }
}

/**
 * Reads a line of `ip -o monitor link address`; null: it is not understood.
 */
export function parseKernelLine(line: string): KernelLine | null {
  const text = line.replace(BANNER, "");
  const link = LINK.exec(text);
  if (link !== null) {
    const flags = (link[3] ?? "").split(",");
    const isUp = link[1] === undefined && flags.includes("UP") && flags.includes("LOWER_UP");
    return { kind: "link", nic: link[2] ?? "", isUp };
  }
  const address = ADDRESS.exec(text);
  if (address === null) return null;
  const place = { nic: address[2] ?? "", ip: canonicalIp(address[3] ?? "") };
  if (address[1] !== undefined) return { kind: "addressDeleted", ...place };
  const prefixLength = Number(address[4] ?? (isIPv6(place.ip) ? 128 : 32));
  const isPermanent = text.includes(" valid_lft forever");
  return { kind: "addressShown", ...place, prefixLength, isPermanent };
}

/** One spelling for every way to write the same address; other texts are returned as they are. */
export function canonicalIp(ip: string): string {
  return isIPv6(ip) ? new SocketAddress({ address: ip, family: "ipv6" }).address : ip;
}
