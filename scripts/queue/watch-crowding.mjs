// Tells whether the machine has room for another part. The shares in the budget fit a fast machine.
// On a slow one, hosts would miss their deadlines, and the whole run would take longer: a pair that
// waits for a processor still sends heartbeats, runs monitors and is polled.
import { readFileSync } from "node:fs";

const SAMPLE_EVERY_MS = 500;
/** Longer than most lulls of a test, and than a new part needs to show its load. */
const RECENT_SAMPLES = 12;
/** Long enough to hold both the calm and the busy phases of most parts. */
const SAMPLES_KEPT = 480;
/** About what one more pair takes on a slow machine. */
const SPARE_CORES_LEAST = 0.5;
/** A lull is enough to start this many parts. More would overload the machine when it ends. */
const PARTS_IN_LULL_MAX = 3;
/** Leaves room for the peaks of the parts. */
const USUAL_LOAD_MAX = 0.85;

export function watchCrowding(cores) {
  let samples = [];
  let sinceStart = 0;
  let parts = 0;
  let before = readTicks();
  setInterval(() => {
    const now = readTicks();
    const sample = { busy: now.busy - before.busy, all: now.all - before.all, parts };
    samples = [...samples, sample].slice(-SAMPLES_KEPT);
    sinceStart += 1;
    before = now;
  }, SAMPLE_EVERY_MS).unref();
  return {
    noteStart: () => {
      parts += 1;
      sinceStart = 0;
    },
    noteEnd: () => {
      parts -= 1;
    },
    hasRoom: (idleParts) =>
      sinceStart >= RECENT_SAMPLES && hasRoom(samples, { cores, parts, idleParts }),
  };
}

/**
 * True if a part may start beside `parts` others and `idleParts` simulators. A sample has CPU ticks
 * and a part count.
 */
export function hasRoom(samples, { cores, parts, idleParts = 0 }) {
  const sum = (some, of) => some.reduce((total, one) => total + of(one), 0);
  const recent = samples.slice(-RECENT_SAMPLES);
  const load = sum(recent, ({ busy }) => busy) / sum(recent, ({ all }) => all);
  const isLull = cores * (1 - load) >= SPARE_CORES_LEAST;
  const loadOfPart = sum(samples, ({ busy }) => busy) / sum(samples, (one) => one.all * one.parts);
  const usuallyFits = (parts + 1) * loadOfPart <= USUAL_LOAD_MAX;
  if (parts >= PARTS_IN_LULL_MAX) return isLull && usuallyFits;
  // Simulators make use of a lull, and unlike another pair they give way when it ends.
  return usuallyFits || (isLull && idleParts === 0);
}

/** The time of the simulators counts as spare, because they give way. */
function readTicks() {
  const ticks = readFileSync("/proc/stat", "utf8").split(/\s+/, 9).slice(1).map(Number);
  const [, nice, , idle] = ticks;
  const all = ticks.reduce((sum, one) => sum + one);
  return { busy: all - nice - idle, all };
}
