/** Most pending writes, including failed ones that are still to be retried. */
const WAITING_MAX = 64;

/** One write; `write` rejects when it fails. */
export interface Write {
  /** For people: the thing that is written. */
  readonly what: string;
  readonly write: () => Promise<void>;
  /**
   * Treatment of a failed write. `drop`: not retried; the caller asks again. `latest`: retried
   * before the next write, unless that write replaces the same thing. `first`: retried too, and no
   * `drop` write runs until it succeeds, because that would destroy the content that this one
   * saves.
   */
  readonly afterFailure: "drop" | "latest" | "first";
}

/** Writes one at a time, in the order in which they were asked for. */
export class WriteQueue {
  readonly #onFailure: (write: Write, error: unknown) => string;
  /** Resolves after the last write that was asked for. */
  #last: Promise<void> = Promise.resolve();
  #waiting = 0;
  #owed: readonly Write[] = [];
  #isClosed = false;

  /** `onFailure` makes one clear line of a failure; it is called once for each write. */
  constructor(onFailure: (write: Write, error: unknown) => string) {
    this.#onFailure = onFailure;
  }

  /** Never throws: `done` gets null, or why it was not written. */
  add(write: Write, done: (problem: string | null) => void): void {
    const isFull = this.#waiting + this.#owed.length >= WAITING_MAX;
    if (isFull || this.#isClosed) {
      const why = isFull ? `${WAITING_MAX} writes are already waiting` : "closed";
      setImmediate(() => done(`${write.what}: not written: ${why}`));
      return;
    }
    this.#waiting += 1;
    this.#last = this.#last.then(async () => {
      const problem = await this.#run(write);
      this.#waiting -= 1;
      done(problem);
    });
  }

  /** Resolves when all writes asked for have ended; later ones are refused. */
  async close(): Promise<void> {
    this.#isClosed = true;
    await this.#last;
  }

  async #run(write: Write): Promise<string | null> {
    try {
      await this.#makeUpFor(write);
      await write.write();
      return null;
    } catch (error) {
      if (write.afterFailure !== "drop") this.#owed = [...this.#owed, write];
      return this.#onFailure(write, error);
    }
  }

  async #makeUpFor(next: Write): Promise<void> {
    const isNewer = ({ what, afterFailure }: Write): boolean =>
      afterFailure === "latest" && what === next.what;
    const owed = this.#owed.filter((one) => !isNewer(one));
    this.#owed = [];
    let problem: unknown = null;
    for (const one of owed) {
      try {
        await one.write();
      } catch (error) {
        this.#owed = [...this.#owed, one];
        if (one.afterFailure === "first") problem ??= error;
      }
    }
    if (problem !== null && next.afterFailure === "drop") throw problem;
  }
}
