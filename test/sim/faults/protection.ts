// What keeps a service from having two owners when the hosts hear nothing of each other, by seed.

import { Dice } from "../dice.ts";

/** `nothing`: addresses are asked for, which a full cut prevents. */
export const PROTECTIONS = ["nothing", "fencing", "lying device", "witness", "gateway"] as const;

/** What a cluster has configured. */
export type Protection = (typeof PROTECTIONS)[number];

/**
 * From this seed on faults are close together, every protection is as frequent as the others, and
 * more can go wrong.
 */
export const DENSE_SEED_FIRST = 10_001;

/** True for a seed whose faults are close together. */
export function isDense(seed: number): boolean {
  return seed >= DENSE_SEED_FIRST;
}

/** What the cluster of a seed has. */
export function protectionOf(seed: number): Protection {
  if (isDense(seed)) return new Dice(seed, "protection").pick(PROTECTIONS);
  if (seed % 9 === 2 || seed % 9 === 7) return "witness";
  return seed % 13 === 8 && seed % 7 !== 0 ? "fencing" : "nothing";
}

/** True for the seeds with fencing that also have a witness, which decides when fencing fails. */
export function isBacked(seed: number): boolean {
  return protectionOf(seed) === "fencing" && seed % 2 === 0;
}

/** True for the seeds whose hosts have watchdogs that reset them, whatever else protects them. */
export function hasWatchdogs(seed: number): boolean {
  const protection = protectionOf(seed);
  if (protection === "fencing" || protection === "lying device") return false;
  return isDense(seed) ? new Dice(seed, "watchdogs").happens(250) : seed % 11 === 7;
}

/** True for a run whose pair begins as `lbctl init` and `join` leave it. */
export function isMadeByInit(seed: number): boolean {
  return isDense(seed) && seed % 4 === 2;
}

/** From this seed on, about a third of the faulty time is calm: no fault begins or ends. */
export const CALM_SEED_FIRST = 2_000_000;

/** True for a seed with such stretches. */
export function hasCalmStretches(seed: number): boolean {
  return seed >= CALM_SEED_FIRST;
}
