// What goes wrong with the witness, by dice of its own in the seeds that have one.

import type { SimulatedWitness } from "../world/witness.ts";
import type { FaultContext, Lasting } from "./faults.ts";

type Begin = (witness: SimulatedWitness, context: FaultContext) => (() => void) | null;

const KINDS: readonly [Begin, ...Begin[]] = [
  cut,
  isolate,
  isolate,
  divide,
  stop,
  loseAnswers,
  slowDown,
  loseData,
];

/** Something happens to the store, or to the way of a host to it. */
export function beginWitnessFault(context: FaultContext): Lasting | null {
  const { sim, dice } = context;
  const kind = dice.pick(KINDS);
  const forMs = dice.between(100, dice.pick([3000, 90_000]));
  const end = sim.witness === null ? null : kind(sim.witness, context);
  return end === null ? null : { forMs, end };
}

function cut({ troubles }: SimulatedWitness, { sim, dice }: FaultContext): () => void {
  const side = dice.pick([0, 1] as const);
  const { name } = sim.hosts[side];
  troubles.cuts[side] += 1;
  sim.write("world", `${name} does not reach the witness`);
  return () => {
    troubles.cuts[side] -= 1;
    sim.write("world", `${name} reaches the witness`);
  };
}

/** The hosts hear nothing of each other, and one of them reaches nobody but clients. */
function isolate(witness: SimulatedWitness, context: FaultContext): () => void {
  const joins = divide(witness, context);
  const reaches = cut(witness, context);
  return () => {
    reaches();
    joins();
  };
}

function divide(_witness: SimulatedWitness, { sim }: FaultContext): () => void {
  sim.partition(1);
  sim.write("world", "partition");
  return () => {
    sim.partition(-1);
    sim.write("world", "partition heals");
  };
}

function stop({ troubles }: SimulatedWitness, { sim }: FaultContext): (() => void) | null {
  if (troubles.isDown) return null;
  troubles.isDown = true;
  sim.write("world", "the witness is down");
  return () => {
    troubles.isDown = false;
    sim.write("world", "the witness is up");
  };
}

function loseAnswers({ troubles }: SimulatedWitness, { sim, dice }: FaultContext): () => void {
  const lossPermille = dice.pick([100, 500, 900]);
  troubles.lossPermille = lossPermille;
  sim.write("world", `${lossPermille / 10} % of what goes to the witness and back is lost`);
  return () => {
    troubles.lossPermille = 0;
    sim.write("world", "nothing that goes to the witness is lost");
  };
}

function slowDown({ troubles }: SimulatedWitness, { sim, dice }: FaultContext): () => void {
  const beforeMs = troubles.wayMaxMs;
  troubles.wayMaxMs = dice.pick([200, 1000, 10_000]);
  sim.write("world", `the witness is slow: up to ${troubles.wayMaxMs} ms each way`);
  return () => {
    troubles.wayMaxMs = Math.min(beforeMs, 5);
    sim.write("world", "the witness is quick");
  };
}

function loseData(witness: SimulatedWitness, { sim, dice }: FaultContext): () => void {
  const wished = dice.pick(["all", "sinceBackup"] as const);
  witness.backUp();
  return () => {
    // An older copy hides that a node goes on alone: what
    // docs/develop/witness-and-fencing.md#the-witness does not cover.
    const isWon = sim.hosts.some(({ agent }) => agent?.state().witness?.separation?.won === "sole");
    const how = isWon ? "all" : wished;
    witness.lose(how);
    sim.write("world", `the witness has lost ${how === "all" ? "its data" : "what is new"}`);
  };
}
