import type { Witness } from "../../witness/index.ts";
import { mustFencePeer } from "../fencing/fencing-due.ts";
import type { AgentState } from "../state.ts";

/** The witness, if it decides; null: there is none, or fencing decides instead. */
export function witnessInForce(state: AgentState): Witness | null {
  return mustFencePeer(state) ? null : state.witness;
}
