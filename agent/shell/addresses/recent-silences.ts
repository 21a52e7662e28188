import { type Place, placeKey } from "./address-place.ts";

/**
 * Time for which the silence of an address is still evidence, in milliseconds. It must last while
 * the takeover that it triggers starts many addresses in a row.
 */
export const SILENCE_FRESH_MS = 500;
const SILENCES_MAX = 512;

interface Silence {
  readonly endedAt: number;
  readonly waitedMs: number;
}

/**
 * Addresses that did not answer a moment ago, when this node checked whether the peer still holds
 * them. The start that follows need not wait for the same silence again; for many addresses in a
 * row, that wait would be most of the outage. Each silence is used once.
 */
export class RecentSilences {
  readonly #now: () => number;
  readonly #silences = new Map<string, Silence>();

  /** `now` is a monotonic clock in milliseconds. */
  constructor(now: () => number = () => performance.now()) {
    this.#now = now;
  }

  /** Notes for how long no answer came; null: one came. */
  note(place: Place, waitedMs: number | null): void {
    const key = placeKey(place);
    this.#silences.delete(key);
    if (waitedMs === null) return;
    const [oldest] = this.#silences.keys();
    if (this.#silences.size >= SILENCES_MAX && oldest !== undefined) this.#silences.delete(oldest);
    this.#silences.set(key, { endedAt: this.#now(), waitedMs });
  }

  /** True when no answer came for at least `waitMs` a moment ago. The entry is used up. */
  take(place: Place, waitMs: number): boolean {
    const key = placeKey(place);
    const silence = this.#silences.get(key);
    this.#silences.delete(key);
    if (silence === undefined || silence.waitedMs < waitMs) return false;
    return this.#now() - silence.endedAt <= SILENCE_FRESH_MS;
  }
}
