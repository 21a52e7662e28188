// Runs parts side by side within a budget, longest first. A part has these members:
//   name, command  how it is called, and its argument vector
//   seconds        about how long it takes; this only decides the order
//   uses           its share of the budget while it runs, such as { cores: 0.4, pairs: 1 }
//   after          the parts that must pass before it starts, if they are in the queue
// `run-part.mjs` describes the others.
import { setTimeout as sleep } from "node:timers/promises";

const ROUNDING = 1e-6;
/** This many parts run however crowded the machine is, which may be due to other work. */
const RUNNING_LEAST = 2;
const ASK_AGAIN_MS = 500;

/**
 * Calls `run` once for each part, and returns the results in the order in which the parts ended.
 * A part that comes after a failed one has the outcome "not run". `hasRoom` can hold back parts
 * that the budget allows; it is given the number of parts that run at the lowest priority.
 */
export async function runQueue(parts, budget, run, hasRoom = () => true) {
  const waiting = new Set(parts.toSorted((one, other) => other.seconds - one.seconds));
  const running = new Map();
  const results = new Map();
  const isCleared = (name) =>
    results.get(name)?.outcome === "passed" || !parts.some((part) => part.name === name);
  for (;;) {
    const ready = [...waiting].filter(({ after = [] }) => after.every(isCleared));
    const idleCount = [...running.keys()].filter(({ uses }) => "idleCores" in uses).length;
    const isCrowded = running.size - idleCount >= RUNNING_LEAST && !hasRoom(idleCount);
    const next = chooseNext(
      isCrowded ? ready.filter(ignoresCrowding) : ready,
      [...running.keys()],
      budget,
    );
    if (next !== undefined) {
      waiting.delete(next);
      const ended = run(next).then((result) => {
        running.delete(next);
        results.set(next.name, result);
      });
      running.set(next, ended);
    } else if (isCrowded) await Promise.race([...running.values(), sleep(ASK_AGAIN_MS)]);
    else if (running.size > 0) await Promise.race(running.values());
    else break;
  }
  return [...results.values(), ...[...waiting].map(({ name }) => ({ name, outcome: "not run" }))];
}

/** Pairs with systemd follow one another, so a delay of one would lengthen the whole run. */
function ignoresCrowding({ uses }) {
  return "idleCores" in uses || "installers" in uses;
}

/** The first part that fits. One that needs more than the whole budget gets it alone. */
function chooseNext(ready, running, budget) {
  let areCoresReserved = false;
  for (const part of ready) {
    const lacking = Object.keys(part.uses).filter((kind) => {
      const used = running.reduce((sum, { uses }) => sum + (uses[kind] ?? 0), 0);
      return used > 0 && used + part.uses[kind] > budget[kind] + ROUNDING;
    });
    if (lacking.length === 0 && !(areCoresReserved && "cores" in part.uses)) return part;
    // Otherwise small parts would overtake a large one until the very end.
    if (lacking.join() === "cores") areCoresReserved = true;
  }
  return undefined;
}
