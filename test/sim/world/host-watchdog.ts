// The watchdog of a host: a part of the machine, which resets it when nobody feeds it in time.

import type { Host } from "./host.ts";
import type { Appointment, Timeline } from "./timeline.ts";

/** So long after the last feeding the host is reset. */
export const WATCHDOG_TIMEOUT_MS = 5000;

/** A watchdog; the machine that it is in calls it dead when its power goes. */
export class HostWatchdog {
  /** How often it has reset the host. */
  resets = 0;
  /** A broken one is fed, and does nothing. */
  isBroken = false;
  readonly #host: Host;
  readonly #timeline: Timeline;
  readonly #onReset: () => void;
  #due: Appointment | null = null;

  constructor(host: Host, timeline: Timeline, onReset: () => void) {
    this.#host = host;
    this.#timeline = timeline;
    this.#onReset = onReset;
  }

  get isRunning(): boolean {
    return this.#due !== null;
  }

  feed(): void {
    this.stop();
    const { kernel } = this.#host;
    // That of a virtual machine stands still with it.
    this.#due = kernel.after(WATCHDOG_TIMEOUT_MS, () => {
      this.#due = null;
      if (this.isBroken || !kernel.isAlive) return;
      this.resets += 1;
      this.#onReset();
    });
  }

  /** In an orderly way, or with the power of the host. */
  stop(): void {
    this.#timeline.cancel(this.#due);
    this.#due = null;
  }
}
