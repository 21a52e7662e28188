import { nextRandom, type Random, seededRandom } from "../../sim/random.ts";

/** One fault of a sequence: what, when, where and for how long. */
export interface Strike {
  readonly fault: string;
  readonly atMs: number;
  readonly forMs: number;
  /** By its part at that moment. */
  readonly host: "active" | "passive";
}

/** What a plan has to know of a fault. */
export interface Choice {
  readonly name: string;
  readonly durationsMs: readonly number[];
}

const STRIKES_LEAST = 4;
const STRIKES_MOST = 8;
const SPAN_MS = 45_000;
/** Of ten faults so many hit the active host. */
const ACTIVE_OF_TEN = 6;

/** The sequence of a seed: the same choices and the same seed give the same one. */
export function makePlan(seed: number, choices: readonly Choice[]): readonly Strike[] {
  let random: Random = seededRandom(seed);
  const below = (limit: number): number => {
    const [value, next] = nextRandom(random, limit);
    random = next;
    return value;
  };
  const count = STRIKES_LEAST + below(STRIKES_MOST - STRIKES_LEAST + 1);
  const strikes = Array.from({ length: count }, (): Strike => {
    const choice = choices[below(choices.length)];
    if (choice === undefined) throw new Error("no faults to choose from");
    return {
      fault: choice.name,
      atMs: below(SPAN_MS / 100) * 100,
      forMs: choice.durationsMs[below(choice.durationsMs.length)] ?? 0,
      host: below(10) < ACTIVE_OF_TEN ? "active" : "passive",
    };
  });
  return strikes.sort((a, b) => a.atMs - b.atMs);
}
