import type { Instant } from "../../../../base/index.ts";
import type { Primitive } from "../../model/index.ts";
import { listPrimitivesFor } from "../../scheduler/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { DownNic } from "../state/ring-part.ts";
import { viewOf } from "./effective-values.ts";

/** The interfaces without a carrier on which an address is configured. */
export function listDeadNics(state: AgentState, now: Instant): readonly DownNic[] {
  if (state.downNics.length === 0) return [];
  const configured = listConfigured(state, now);
  return state.downNics.filter(({ nic }) => configured.has(nic));
}

/** The interface of an address: the configured one, or the one that its agent has found. */
export function findNic(
  { addressNics }: AgentState,
  { id, parameters }: Primitive,
): string | undefined {
  const { nic = "" } = parameters;
  return nic === "" ? addressNics.get(id) : nic;
}

export function listConfigured(state: AgentState, now: Instant): ReadonlySet<string> {
  return new Set(listPrimitivesFor(viewOf(state, now)).flatMap((one) => findNic(state, one) ?? []));
}
