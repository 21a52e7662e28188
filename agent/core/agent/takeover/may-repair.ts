import { decidePresence } from "../../arbitration/index.ts";
import { hasPeer } from "../ring/ring-part.ts";
import type { AgentState } from "../state.ts";

/**
 * True when an address that has gone may be put back in place. A lost peer may have taken it over.
 * That needs as many probes as a takeover, and a repair sends only one.
 */
export function mayRepairHere(state: AgentState): boolean {
  const { arbitration } = state;
  const hasLeft = arbitration.reason === "goodbye" && decidePresence(arbitration) === "offline";
  return hasPeer(state) || hasLeft;
}
