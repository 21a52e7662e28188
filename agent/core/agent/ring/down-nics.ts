/** Network interfaces of this host without a carrier, and which of them matter. */

import type { Instant } from "../../../../base/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { listConfigured } from "../queries/dead-nics.ts";
import { findPrimitive } from "../queries/effective-values.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Most interfaces that are remembered: those of containers come and go under new names. */
export const DOWN_NICS_MAX = 64;

/**
 * A network interface has lost its carrier, or has it again. Every interface is remembered, because
 * the kernel reports it only once, and an address may be configured on it later.
 */
export function noteNic(
  state: AgentState,
  { nic, isUp }: { readonly nic: string; readonly isUp: boolean },
  now: Instant,
): AgentState {
  const { downNics } = state;
  if (isUp) return { ...state, downNics: downNics.filter((one) => one.nic !== nic) };
  if (downNics.some((one) => one.nic === nic)) return state;
  // One that is down when the agent starts has been so for an unknown time.
  const knownForMs = state.ring === null ? state.identity.config.tokenTimeoutMs : 0;
  const more = [...downNics, { nic, downAt: now - knownForMs }];
  if (more.length <= DOWN_NICS_MAX) return { ...state, downNics: more };
  const configured = listConfigured(state, now);
  const oldest = more.findIndex((one) => !configured.has(one.nic));
  return { ...state, downNics: more.toSpliced(Math.max(0, oldest), 1) };
}

/**
 * Notes the interface on which an address was found. The note stays, because the address would
 * return to the same one.
 */
export function noteAddress(
  state: AgentState,
  { resource, nic }: { readonly resource: ResourceId; readonly nic: string },
): AgentState {
  const { addressNics, cib } = state;
  if (addressNics.get(resource) === nic) return state;
  const placed = new Map(addressNics);
  for (const id of addressNics.keys()) if (findPrimitive(cib, id)?.id !== id) placed.delete(id);
  return { ...state, addressNics: placed.set(resource, nic) };
}
