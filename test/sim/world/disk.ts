import {
  type Cib,
  type CibNotes,
  NO_NOTES,
  type PeerExemptions,
  renderCibVersion,
  type StoredPromises,
  type UnsharedChange,
} from "../../../agent/core/model/index.ts";
import type { Disk } from "../../../agent/ports/index.ts";
import type { Dice } from "../dice.ts";
import type { Life } from "./life.ts";

const WRITE_LEAST_MS = 1;
const WRITE_MOST_MS = 12;
const SLOW_LEAST_MS = 300;
const SLOW_MOST_MS = 4000;

/** What a host's disk holds; it outlives every process and every boot. */
export interface DiskContent {
  cib: Cib | null;
  /** What is kept beside it. */
  notes: CibNotes;
  /** What was in its place before, and is kept beside it. */
  formerCib: Cib | null;
  readonly setAside: Cib[];
  unshared: readonly UnsharedChange[];
  /** Absent: there is no file. */
  peerMark?: PeerExemptions;
  ringSeq: number;
  /** Kept in one file with it. */
  leftRing?: number;
  promises: StoredPromises;
}

/** How a disk works at present. */
export type DiskMood = "well" | "slow" | "failing";

interface Write {
  readonly land: () => void;
  readonly done: (problem: string | null) => void;
}

/**
 * A host's disk: one write at a time, in order. A crash loses the writes that were not finished;
 * the one under way may have come to its end or not, since a rename is whole or nothing.
 */
export class SimulatedDisk {
  readonly content: DiskContent = {
    cib: null,
    notes: NO_NOTES,
    formerCib: null,
    setAside: [],
    unshared: [],
    ringSeq: 0,
    promises: { isGiven: false, isHeld: false },
  };
  mood: DiskMood = "well";
  /** The last configuration that it was given was not written. */
  hasRefusedCib = false;
  /** Copies to set aside that were refused. As in `ClusterDisk`, they precede any later write. */
  readonly owed: Cib[] = [];
  readonly #dice: Dice;
  readonly #onCib: (cib: Cib) => void;
  #queue: Write[] = [];

  constructor(dice: Dice, onCib: (cib: Cib) => void) {
    this.#dice = dice;
    this.#onCib = onCib;
  }

  /** True when nothing is being written. */
  get isIdle(): boolean {
    return this.#queue.length === 0;
  }

  /** The port of one agent process; `kernel` is the host's life, which carries out the writes. */
  open(agent: Life, kernel: Life): Disk {
    const write = (what: string, land: () => void, done: Write["done"]): void => {
      if (this.mood === "failing") {
        const problem = `${what}: not written: no space left on device`;
        agent.after(this.#dice.between(WRITE_LEAST_MS, WRITE_MOST_MS), () => done(problem));
        return;
      }
      this.#queue.push({ land, done: (problem) => agent.run(() => done(problem)) });
      if (this.#queue.length === 1) this.#begin(kernel);
    };
    return {
      writeCib: ({ cib, notes }, done) => {
        this.hasRefusedCib = this.mood === "failing";
        const land = (): void => {
          this.content.formerCib = this.content.cib;
          this.content.cib = cib;
          this.content.notes = notes;
          this.#onCib(cib);
        };
        write(`cib ${renderCibVersion(cib.version)}`, land, done);
      },
      writeUnshared: (changes) => {
        if (this.mood !== "failing") this.content.unshared = changes; // It takes no time here.
      },
      setAside: ({ cib }, _label, done) => {
        const land = (): void => {
          this.content.setAside.push(cib);
        };
        if (this.mood === "failing") this.owed.push(cib);
        write("cib set aside", land, done);
      },
      dropSetAside: () => {}, // Its names are not those of files.
      writePromises: (promises, done) => {
        const land = (): void => {
          this.content.promises = promises;
        };
        write("promises", land, done);
      },
      writePeerMark: (mark, done) => {
        const land = (): void => {
          if (mark.ids.length > 0 || mark.fencing !== "off") this.content.peerMark = mark;
          else delete this.content.peerMark;
        };
        write("mark of the peer", land, done);
      },
      writeLeftRing: (ring, done) => {
        const land = (): void => {
          this.content.leftRing = ring;
          this.content.ringSeq = Math.max(ring, this.content.ringSeq);
        };
        write("goodbye", land, done);
      },
      writeRingSeq: (seq, done) => {
        const land = (): void => {
          this.content.ringSeq = Math.max(seq, this.content.ringSeq);
        };
        write("ring sequence", land, done);
      },
    };
  }

  /** The writer is gone: what waited is lost, what was under way is there or not. */
  abandon(): void {
    const [underWay] = this.#queue;
    this.#queue = [];
    if (underWay !== undefined && this.#dice.happens(500)) this.#land(underWay);
    this.owed.length = 0;
  }

  /**
   * The disk had said that its last write was there, and after a crash it is half of it: the agent
   * finds the file damaged, and reads the one before it. The number of the last ring may be lost as
   * well. Null when there is no file before it.
   */
  tear(): Cib | null {
    const { cib, formerCib } = this.content;
    if (cib === null || formerCib === null) return null;
    this.content.cib = formerCib;
    this.content.notes = NO_NOTES;
    this.content.formerCib = null;
    if (this.#dice.happens(500)) this.content.ringSeq = 0;
    return formerCib;
  }

  #land(write: Write): void {
    this.content.setAside.push(...this.owed.splice(0));
    write.land();
  }

  #begin(kernel: Life): void {
    const [write] = this.#queue;
    if (write === undefined) return;
    const [least, most] =
      this.mood === "slow" ? [SLOW_LEAST_MS, SLOW_MOST_MS] : [WRITE_LEAST_MS, WRITE_MOST_MS];
    kernel.after(this.#dice.between(least, most), () => {
      if (this.#queue[0] !== write) return;
      this.#queue.shift();
      this.#land(write);
      this.#begin(kernel);
      write.done(null);
    });
  }
}
