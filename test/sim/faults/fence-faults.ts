// Fence devices that fail, hang or lie, in the seeds that have one.

import type { FenceMood } from "../world/fence-device.ts";
import type { FaultContext, Lasting } from "./faults.ts";

/** The device does nothing for a time, and says so or does not answer. */
export function beginFenceFault(context: FaultContext): Lasting | null {
  return trouble(context, context.dice.pick(["fails", "hangs"]));
}

/** The same, and it may also say that a host is off which runs. */
export function beginFenceLie(context: FaultContext): Lasting | null {
  return trouble(context, context.dice.pick(["lies", "lies", "fails", "hangs"]));
}

function trouble({ sim, dice }: FaultContext, mood: FenceMood): Lasting | null {
  const { fenceDevice } = sim;
  if (fenceDevice.mood !== "works") return null;
  fenceDevice.mood = mood;
  sim.write("world", `the fence device ${fenceDevice.mood}`);
  const end = (): void => {
    fenceDevice.mood = "works";
    sim.write("world", "the fence device works");
  };
  return { forMs: dice.between(1000, 120_000), end };
}
