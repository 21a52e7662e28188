import { isIPv6, SocketAddress } from "node:net";
import { type Helper, keepHelper } from "../../../resource-agents/helper-process.ts";
import type { WriteLog } from "../log/index.ts";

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
export class KernelMonitor {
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
  return isIPv6(ip) ? new SocketAddress({ address: ip, family: "ipv6" }).address : ip;
}
