/**
 * The short wait (`witness-fast-takeover`): the owner's guard renews addresses only on a recent
 * echo, so their lifetime runs beside the token timeout instead of after it
 * (docs/develop/witness-and-fencing.md#the-gate).
 */
import type { Instant } from "../../../../base/index.ts";
import { isAddressAgent, readProperty } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { listAddressIds } from "./addresses-elsewhere.ts";
import { isStonithEnabled } from "./fencing-due.ts";
import { listMoving } from "./moving-resources.ts";
import { traitsIn } from "./network-paths.ts";
import { listLeased } from "./ownership.ts";

/** True when the configuration allows the short wait. Only addresses end by themselves. */
export function wantsShortWait(state: AgentState, now: Instant): boolean {
  const { cib, witness } = state;
  if (witness?.keepsRecords !== true || isStonithEnabled(cib)) return false;
  if (!readProperty(cib.properties, "witness-fast-takeover")) return false;
  const traitsOf = traitsIn(state, now);
  return listMoving(state, now).every(
    (one) => isAddressAgent(one.agent) && traitsOf(one).isArpEvidence,
  );
}

/** True when this node would use the short wait if its peer fell silent now. */
export function usesShortWait(state: AgentState): boolean {
  const { sent, received } = state.terms;
  if (sent?.isShort !== true || received?.isShort !== true) return false;
  const addresses = listAddressIds(state.cib);
  return listLeased(state, "peer").every((id) => addresses.includes(id));
}
