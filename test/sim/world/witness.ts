// The store or gateway that both hosts reach: one for a run, with answers that come late, get lost,
// or say less than before. It is on a network of its own: a host may lose it and nothing else.

import type {
  WitnessAnswer,
  WitnessConfig,
  WitnessQuery,
  WitnessRecord,
} from "../../../agent/core/model/index.ts";
import { canonicalJson } from "../../../base/index.ts";
import type { Dice } from "../dice.ts";
import { otherSide, type Side } from "./network.ts";
import type { Timeline } from "./timeline.ts";

/** What a query or an answer takes on its way when all is well, at most. */
const WAY_MS = 5;

/** What a gateway says of the other node: it may hold something (agent/shell/witness). */
const UNKNOWN: WitnessRecord = { by: "peer", life: "", count: 0, ring: 0, right: "lease" };

type Records = readonly [WitnessRecord | null, WitnessRecord | null];

/** What goes wrong with the store, and with the ways to it. */
export interface WitnessTroubles {
  /** How many causes keep each host from it. */
  readonly cuts: [number, number];
  isDown: boolean;
  /** Of a thousand queries, and of as many answers, so many get lost. */
  lossPermille: number;
  /** A query or an answer may take so long: longer than anybody waits for it. */
  wayMaxMs: number;
}

/** The store of a run. */
export class SimulatedWitness {
  readonly troubles: WitnessTroubles = {
    cuts: [0, 0],
    isDown: false,
    lossPermille: 0,
    wayMaxMs: WAY_MS,
  };
  readonly #timeline: Timeline;
  readonly #dice: Dice;
  readonly #model: WitnessConfig["model"];
  /** When an answer last came to each host. */
  readonly answeredAtMs: [number, number] = [0, 0];
  /** True for a host whose own last write said that it runs alone. */
  readonly wasSole: [boolean, boolean] = [false, false];
  /** Transactions that changed something: etcd keeps each of them. */
  revision = 0;
  /** When it has last lost records, in whatever way. */
  lostAtMs = Number.NEGATIVE_INFINITY;
  /** When an older copy of the data was put back. */
  #putBackAtMs = Number.NEGATIVE_INFINITY;
  #records: Records = [null, null];
  /** As they were when a copy was made. */
  #backup: Records = [null, null];

  constructor(timeline: Timeline, dice: Dice, model: WitnessConfig["model"]) {
    this.#timeline = timeline;
    this.#dice = dice;
    this.#model = model;
  }

  /** True while both hosts get prompt answers. */
  get isWell(): boolean {
    return this.isWellFor(0) && this.isWellFor(1);
  }

  isWellFor(side: Side): boolean {
    const { cuts, isDown, lossPermille, wayMaxMs } = this.troubles;
    return !isDown && cuts[side] + lossPermille === 0 && wayMaxMs === WAY_MS;
  }

  recordOf(side: Side): WitnessRecord | null {
    return this.#records[side];
  }

  /** A query of one host; `onAnswer` is called when an answer arrives there, if one does. */
  ask(from: Side, query: WitnessQuery, onAnswer: (answer: WitnessAnswer) => void): void {
    this.#travel(from, () => {
      if (this.troubles.isDown) return;
      const answer = this.#carryOut(from, query);
      this.#travel(from, () => {
        this.answeredAtMs[from] = this.#timeline.nowMs;
        onAnswer(answer);
      });
    });
  }

  /** Somebody makes a copy of the data. */
  backUp(): void {
    this.#backup = this.#records;
  }

  /** The data is lost; there may be a copy of an earlier day. */
  lose(how: "all" | "sinceBackup"): void {
    this.#records = how === "all" ? [null, null] : this.#backup;
    this.lostAtMs = this.#timeline.nowMs;
    if (how === "sinceBackup") this.#putBackAtMs = this.#timeline.nowMs;
  }

  /** The record of a host that has not reached the store since may be that of an earlier day. */
  hidesRightOf(side: Side): boolean {
    return this.answeredAtMs[side] <= this.#putBackAtMs;
  }

  #travel(side: Side, arrive: () => void): void {
    const { cuts, lossPermille, wayMaxMs } = this.troubles;
    const wayMs = this.#dice.between(1, wayMaxMs);
    if (cuts[side] === 0 && !this.#dice.happens(lossPermille)) {
      this.#timeline.after(wayMs, arrive);
    }
  }

  /** False for a gateway, which answers pings, and lets every node that it answers go on. */
  get isStore(): boolean {
    return this.#model === "etcd";
  }

  #carryOut(from: Side, { expected, write }: WitnessQuery): WitnessAnswer {
    if (!this.isStore) {
      const records = { own: write.own ?? null, peer: UNKNOWN };
      return { kind: "answered", wasWritten: true, records };
    }
    const [own, peer] = this.#seenFrom(from);
    const isAsExpected = [
      [expected.own, own],
      [expected.peer, peer],
    ].every(([wanted, found]) => {
      return wanted === undefined || canonicalJson(wanted) === canonicalJson(found);
    });
    const next = { own: write.own ?? own, peer: write.peer ?? peer };
    if (isAsExpected && write.own !== undefined) {
      this.revision += 1;
      this.wasSole[from] = write.own.right === "sole";
    }
    if (isAsExpected) this.#records = from === 0 ? [next.own, next.peer] : [next.peer, next.own];
    const [ownNow, peerNow] = this.#seenFrom(from);
    const records = { own: ownNow, peer: peerNow };
    return { kind: "answered", wasWritten: isAsExpected, records };
  }

  #seenFrom(from: Side): Records {
    return [this.#records[from], this.#records[otherSide(from)]];
  }
}
