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
