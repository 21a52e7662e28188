import { type FSWatcher, lstatSync, watch } from "node:fs";
import { isIPv6 } from "node:net";
import { basename, dirname } from "node:path";
import { DRAIN_NIC, messageOf } from "../../../base/index.ts";
import { type Helper, keepHelper } from "../../../linux/helper-process.ts";
import { shownIpv6 } from "../../../linux/host-checks/local-addresses.ts";
import type { AddressTable } from "../../../linux/kernel-addresses.ts";
import type { Watch } from "../../../resource-agents/contract.ts";
import type { WriteLog } from "../event-log.ts";
import { AcceptQueues } from "./accept-queues.ts";
import { ProcessWatch } from "./process-watch.ts";

/** Most watches of one owner; more are refused with a line in the log. */
const WATCHES_OF_OWNER_MAX = 64;
const CHECK_RETRY_MS = 2000;

export interface HintsPorts {
  readonly addresses: Pick<AddressTable, "list" | "nics">;
  /** Something that `owner` watches may have gone: check at once. A hint is never proof. */
  readonly onHint: (owner: string, watch: Watch) => void;
  /** Connections to a server that `owner` watches have waited for `forMs`; 0: none waits now. */
  readonly onWaiting: (owner: string, forMs: number) => void;
  /** The TCP ports on which the watched servers listen, whenever they are looked up. */
  readonly onPorts?: (ports: readonly number[]) => void;
  /** A NIC went up or down. Also called once for every NIC at the start. `isUp` needs a carrier. */
  readonly onLinkChanged: (nic: string, isUp: boolean) => void;
  /** An address was added or renewed, by whomever. */
  readonly onAddressShown?: (shown: AddedAddress) => void;
  readonly log: WriteLog;
}

/** Each folder costs one watch of the kernel, however many files of it are watched. */
const FOLDERS_MAX = 64;

interface WatchedFolder {
  readonly watcher: FSWatcher;
  readonly listeners: Map<string, Set<() => void>>;
}

type AddressWatch = Extract<Watch, { kind: "address" }>;

/** Watches for all owners: one `ip monitor` child, and aligned timers for processes. */
export class Hints {
  readonly #ports: HintsPorts;
  readonly #monitor: KernelMonitor;
  readonly #processes = new ProcessWatch();
  readonly #files = new FileWatch();
  readonly #queues: AcceptQueues;
  readonly #addresses = new Map<string, readonly AddressWatch[]>();
  readonly #pids = new Map<string, Map<number, () => void>>();
  readonly #paths = new Map<string, Map<string, () => void>>();
  readonly #links = new Map<string, boolean>();
  /** Interfaces that have lost their network, by the address that waits for it. */
  readonly #cutOff = new Map<string, string>();
  #retry: NodeJS.Timeout | undefined;
  #isChecking = false;
  #isDoubtLeft = false;
  #isClosed = false;

  constructor(ports: HintsPorts) {
    this.#ports = ports;
    this.#queues = new AcceptQueues(
      ports.onWaiting,
      (owner) => {
        for (const pid of this.processesOf(owner)) ports.onHint(owner, { kind: "process", pid });
      },
      ports.onPorts,
    );
    this.#monitor = new KernelMonitor({
      onLine: (line) => this.#onLine(line),
      onDoubt: () => this.#checkAll(),
      log: ports.log,
    });
  }

  /** Process id of the `ip monitor` child, null while there is none. */
  monitorPid(): number | null {
    return this.#monitor.pid;
  }

  /** Replaces all watches of `owner`. An address that is missing already is reported soon. */
  watch(owner: string, watches: readonly Watch[]): void {
    if (this.#isClosed) return;
    if (watches.length > WATCHES_OF_OWNER_MAX) this.#refuse(owner, `${watches.length} watches`);
    const kept = watches.slice(0, WATCHES_OF_OWNER_MAX);
    this.#watchAddresses(
      owner,
      kept.flatMap((watch) =>
        watch.kind === "address" ? [{ ...watch, ip: canonicalIp(watch.ip) }] : [],
      ),
    );
    const pids = kept.flatMap((watch) => (watch.kind === "process" ? [watch.pid] : []));
    this.#watchProcesses(owner, pids);
    this.#queues.watch(owner, pids);
    this.#watchFiles(
      owner,
      kept.flatMap((watch) => (watch.kind === "file" ? [watch.path] : [])),
    );
  }

  /** The interface of a watched address counts as down while it lacks that address's network. */
  noteCutOff(ip: string, isCutOff: boolean): void {
    const watched = [...this.#addresses.values()].flat().find((one) => one.ip === canonicalIp(ip));
    const nic = this.#cutOff.get(ip) ?? watched?.nic;
    if (nic === undefined || this.#isClosed) return;
    const wasUp = this.#isUp(nic);
    if (isCutOff) this.#cutOff.set(ip, nic);
    else this.#cutOff.delete(ip);
    if (this.#isUp(nic) !== wasUp) this.#ports.onLinkChanged(nic, !wasUp);
  }

  processesOf(owner: string): readonly number[] {
    return [...(this.#pids.get(owner)?.keys() ?? [])];
  }

  /** Ends all watches and the child; nothing is reported afterwards. */
  close(): void {
    this.#isClosed = true;
    this.#monitor.close();
    this.#processes.close();
    this.#files.close();
    this.#queues.close();
    this.#addresses.clear();
    this.#pids.clear();
    this.#paths.clear();
  }

  #watchAddresses(owner: string, wanted: readonly AddressWatch[]): void {
    const before = this.#addresses.get(owner) ?? [];
    if (wanted.length === 0) this.#addresses.delete(owner);
    else this.#addresses.set(owner, wanted);
    // A thing that is newly watched may have gone between the monitor that saw it and this call.
    if (wanted.some((watch) => !before.some((other) => isSame(watch, other)))) this.#checkAll();
  }

  #watchProcesses(owner: string, wanted: readonly number[]): void {
    const before = this.#pids.get(owner) ?? new Map<number, () => void>();
    const after = new Map<number, () => void>();
    this.#pids.set(owner, after);
    for (const pid of new Set(wanted)) {
      const kept = before.get(pid);
      if (kept !== undefined) after.set(pid, kept);
      else this.#watchProcess(owner, pid, after);
    }
    for (const [pid, end] of before) if (!after.has(pid)) end();
    if (after.size === 0) this.#pids.delete(owner);
  }

  #watchProcess(owner: string, pid: number, watched: Map<number, () => void>): void {
    const end = this.#processes.add(pid, () => {
      // Reported once; the next successful monitor names the new processes.
      this.#pids.get(owner)?.delete(pid);
      this.#ports.onHint(owner, { kind: "process", pid });
    });
    if (end === null) this.#refuse(owner, `process ${pid}`);
    else watched.set(pid, end);
  }

  #watchFiles(owner: string, wanted: readonly string[]): void {
    const before = this.#paths.get(owner) ?? new Map<string, () => void>();
    const after = new Map<string, () => void>();
    for (const path of new Set(wanted)) {
      const tell = (): void => this.#ports.onHint(owner, { kind: "file", path });
      const kept = this.#files.has(path) ? before.get(path) : undefined;
      const end = kept ?? this.#files.add(path, tell);
      if (end === null) this.#refuse(owner, `file ${path}`);
      else after.set(path, end);
    }
    for (const [path, end] of before) if (!after.has(path)) end();
    if (after.size === 0) this.#paths.delete(owner);
    else this.#paths.set(owner, after);
  }

  #refuse(owner: string, what: string): void {
    const fields = { resource: owner, reason: `${what}: too many watches or open files` };
    this.#ports.log({ level: "warning", event: "watchRefused", fields });
  }

  #onLine(line: string): void {
    if (this.#isClosed) return;
    const parsed = parseKernelLine(line);
    if (parsed === null) return;
    if (parsed.kind === "link") this.#setLink(parsed.nic, parsed.isUp);
    else if (parsed.kind === "addressShown") this.#ports.onAddressShown?.(parsed);
    else this.#tell((watch) => watch.ip === parsed.ip && watch.nic === parsed.nic);
  }

  #setLink(nic: string, isUp: boolean): void {
    if (this.#links.get(nic) === isUp || nic === DRAIN_NIC) return;
    this.#links.set(nic, isUp);
    this.#ports.onLinkChanged(nic, this.#isUp(nic));
  }

  #isUp(nic: string): boolean {
    return this.#links.get(nic) === true && ![...this.#cutOff.values()].includes(nic);
  }

  #tell(isConcerned: (watch: AddressWatch) => boolean): void {
    for (const [owner, watches] of this.#addresses) {
      for (const watch of watches) if (isConcerned(watch)) this.#ports.onHint(owner, watch);
    }
  }

  /** Checks all watched addresses and links. A request meanwhile causes one more check. */
  #checkAll(): void {
    this.#isDoubtLeft = true;
    if (this.#isChecking || this.#isClosed) return;
    this.#isChecking = true;
    this.#checkOnce()
      .catch((error: unknown) => {
        const reason = messageOf(error);
        this.#ports.log({ level: "warning", event: "ipCommandFailed", fields: { reason } });
        // A link that came back meanwhile would count as down until its next change.
        clearTimeout(this.#retry);
        this.#retry = setTimeout(() => this.#checkAll(), CHECK_RETRY_MS).unref();
      })
      .finally(() => {
        this.#isChecking = false;
      });
  }

  async #checkOnce(): Promise<void> {
    while (this.#isDoubtLeft && !this.#isClosed) {
      this.#isDoubtLeft = false;
      const found = await this.#ports.addresses.list();
      // Used at once: a line that comes later is newer.
      const nics = await this.#ports.addresses.nics();
      if (this.#isClosed) return;
      const names = new Set(nics.map(({ name }) => name));
      for (const { name, isUp } of nics) this.#setLink(name, isUp);
      for (const name of this.#links.keys()) if (!names.has(name)) this.#setLink(name, false);
      const there = new Set(found.map(({ ip, nic }) => `${nic} ${canonicalIp(ip)}`));
      this.#tell((watch) => !there.has(`${watch.nic} ${watch.ip}`));
    }
  }
}

function isSame(a: AddressWatch, b: AddressWatch): boolean {
  return a.ip === b.ip && a.nic === b.nic;
}

/**
 * Reports when files or links are removed, created or replaced, through the kernel's events for
 * their folder. Links are not followed.
 */
class FileWatch {
  readonly #folders = new Map<string, WatchedFolder>();

  /**
   * Calls `onChange` on every event of the file, and soon when it is not there. Returns a function
   * that ends the watch, or null when the folder cannot be watched.
   */
  add(path: string, onChange: () => void): (() => void) | null {
    const folder = this.#open(dirname(path));
    if (folder === null) return null;
    const name = basename(path);
    const listeners = folder.listeners.get(name) ?? new Set();
    folder.listeners.set(name, listeners.add(onChange));
    // It may have gone between the caller's check and this watch.
    const immediate = isThere(path) ? null : setImmediate(onChange);
    return () => {
      if (immediate !== null) clearImmediate(immediate);
      listeners.delete(onChange);
      if (listeners.size === 0) folder.listeners.delete(name);
      if (folder.listeners.size === 0) this.#close(dirname(path), folder);
    };
  }

  /** False once the watch of its folder has ended, as when the folder was removed. */
  has(path: string): boolean {
    return this.#folders.get(dirname(path))?.listeners.has(basename(path)) === true;
  }

  close(): void {
    for (const [path, folder] of this.#folders) this.#close(path, folder);
  }

  #open(path: string): WatchedFolder | null {
    const known = this.#folders.get(path);
    if (known !== undefined) return known;
    if (this.#folders.size >= FOLDERS_MAX) return null;
    try {
      const listeners: WatchedFolder["listeners"] = new Map();
      const tell = (name: string | null): void => {
        const told = name === null ? [...listeners.values()] : [listeners.get(name) ?? new Set()];
        for (const each of told) for (const onChange of each) onChange();
      };
      const lose = (): void => {
        this.#close(path, folder);
        tell(null);
      };
      // The kernel reports the end of the folder itself under that folder's own name.
      const watcher = watch(path, { persistent: false }, (event, name) =>
        event === "rename" && name === basename(path) ? lose() : tell(name),
      );
      const folder = { watcher, listeners };
      watcher.on("error", lose);
      this.#folders.set(path, folder);
      return folder;
    } catch {
      return null; // No such folder, or no watch left: the caller reports it.
    }
  }

  #close(path: string, folder: WatchedFolder): void {
    folder.watcher.close();
    if (this.#folders.get(path) === folder) this.#folders.delete(path);
  }
}

function isThere(path: string): boolean {
  return lstatSync(path, { throwIfNoEntry: false }) !== undefined;
}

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

/** One long-lived `ip -o monitor link address`, started again whenever it ends. */
class KernelMonitor {
  readonly #helper: Pick<Helper, "pid" | "kill">;
  #timers: readonly NodeJS.Timeout[] = [];

  constructor({ onLine, onDoubt, log }: KernelMonitorPorts) {
    this.#helper = keepHelper(["ip", "-o", "monitor", "link", "address"], {
      isUrgent: true,
      onLine,
      // The kernel dropped events (the socket's buffer was full), or something else was lost.
      onComplaint: onDoubt,
      onStart: () => {
        for (const timer of this.#timers) clearTimeout(timer);
        this.#timers = RECHECK_AFTER_MS.map((ms) => setTimeout(onDoubt, ms));
      },
      onEnd: (how, restartsAfterMs) => {
        const fields = { reason: `ip monitor: ${how}`, restartsAfterMs };
        log({ level: "warning", event: "kernelWatchEnded", fields });
      },
    });
  }

  /** The child's process id, null while there is none. */
  get pid(): number | null {
    return this.#helper.pid;
  }

  /** Ends the child for good. */
  close(): void {
    for (const timer of this.#timers) clearTimeout(timer);
    this.#helper.kill();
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
  return isIPv6(ip) ? shownIpv6(ip) : ip;
}
