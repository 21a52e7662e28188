import type { ChildProcess } from "node:child_process";
import { createInterface } from "node:readline";
import { monotonicMs, pause, wallToMonotonicMs } from "../clock.ts";
import { endChild } from "../run-command.ts";
import type { WatchClient } from "./watch.ts";

/** With 10 ms or less `ping` does not sleep between two requests, and starves the hosts. */
const INTERVAL_MIN_MS = 15;
/** Of all addresses together: the client shares its processors with the hosts. */
const REQUESTS_PER_MS_MAX = 4;
/** So many intervals without an answer are an outage of an address. */
const SILENT_INTERVALS_MIN = 4;

/** The client asks many addresses by `ping`: each every 15 ms, or 200 every 50 ms. */
export class AddressPings {
  /** When each address answered, monotonic ms. */
  readonly #answeredAt = new Map<string, number[]>();
  /** When answers came that had skipped requests, once for each of those. */
  #lostAt: number[] = [];
  readonly #pings: readonly ChildProcess[];
  readonly #offsetMs = wallToMonotonicMs();
  readonly #intervalMs: number;
  /** An address that has not answered since then is not back. */
  #lookedAt = 0;

  constructor(client: WatchClient, addresses: readonly string[]) {
    this.#intervalMs = Math.max(INTERVAL_MIN_MS, Math.ceil(addresses.length / REQUESTS_PER_MS_MAX));
    this.#pings = addresses.map((address) => {
      const times: number[] = [];
      this.#answeredAt.set(address, times);
      const args = ["-D", "-n", "-i", String(this.#intervalMs / 1000), address];
      const ping = client.spawn("ping", args, { stdio: ["ignore", "pipe", "inherit"] });
      if (ping.stdout === null) throw new Error("ping: no output");
      let last: number | undefined;
      createInterface({ input: ping.stdout }).on("line", (line) => {
        const at = parseAnswer(line, this.#offsetMs);
        if (at === undefined) return;
        times.push(at);
        const sequence = Number(/ icmp_seq=(\d+)/.exec(line)?.[1]);
        for (let left = countSkipped(last, sequence); left > 0; left--) this.#lostAt.push(at);
        last = sequence;
      });
      return ping;
    });
  }

  /** By address, from `sinceAt` to the end of its longest silence after it, as `backAfterMs`. */
  backAfterMs(sinceAt: number): (number | null)[] {
    const asked = { sinceAt, untilAt: this.#lookedAt, intervalMs: this.#intervalMs };
    return [...this.#answeredAt.values()].map((times) => backAfterMs(times, asked));
  }

  /** Number of requests to all addresses that were found unanswered from `sinceAt` on. */
  countLost(sinceAt: number): number {
    return this.#lostAt.filter((at) => at >= sinceAt).length;
  }

  /** Resolves when each address has answered since this call, or when the time is over. */
  async untilAllAnswer(limitMs: number): Promise<void> {
    const sinceAt = monotonicMs();
    this.#lookedAt = sinceAt;
    const isSilent = (times: readonly number[]): boolean => (times.at(-1) ?? 0) < sinceAt;
    while ([...this.#answeredAt.values()].some(isSilent) && monotonicMs() - sinceAt < limitMs) {
      await pause(this.#intervalMs);
    }
  }

  /** Forgets what was seen before. */
  forgetBefore(at: number): void {
    this.#lostAt = this.#lostAt.filter((each) => each >= at);
    for (const times of this.#answeredAt.values()) {
      times.splice(
        0,
        Math.max(
          0,
          times.findLastIndex((each) => each < at),
        ),
      );
    }
  }

  /** Resolves when all processes are gone. */
  async close(): Promise<void> {
    await Promise.all(this.#pings.map(endChild));
  }
}

/** When the answer of a line of `ping -D` came; undefined for any other line. */
export function parseAnswer(line: string, offsetMs: number): number | undefined {
  const [, seconds] = /^\[(\d+\.\d+)\] \d+ bytes from /.exec(line) ?? [];
  return seconds === undefined ? undefined : Number(seconds) * 1000 + offsetMs;
}

/** Number of requests between two that were answered; `ping` counts them in 16 bits. */
export function countSkipped(last: number | undefined, sequence: number): number {
  const step = (sequence - (last ?? sequence)) & 0xffff;
  return step === 0 || step >= 0x8000 ? 0 : step - 1;
}

/** From when to when an address was asked, and how often. */
interface Asked {
  readonly sinceAt: number;
  readonly untilAt: number;
  readonly intervalMs: number;
}

/**
 * From `sinceAt` to the end of the longest silence that ends after it; 0 when there was none of
 * note, null when no answer came from `untilAt` on.
 */
export function backAfterMs(
  times: readonly number[],
  { sinceAt, untilAt, intervalMs }: Asked,
): number | null {
  const since = times.filter((at) => at >= sinceAt);
  if (!since.some((at) => at >= untilAt)) return null;
  const gaps = since.map((at, index) => {
    const before = index === 0 ? times.findLast((each) => each < sinceAt) : since[index - 1];
    return { at, silentMs: at - (before ?? sinceAt) };
  });
  const longest = gaps.reduce((a, b) => (b.silentMs > a.silentMs ? b : a));
  return longest.silentMs < SILENT_INTERVALS_MIN * intervalMs
    ? 0
    : Math.round(longest.at - sinceAt);
}
