/**
 * Whether the addresses of this host can still show that it is a copy
 * (docs/develop/ownership.md#a-copy-of-a-host-is-not-the-host).
 */
import { isAddressAgent } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { findPrimitive } from "./effective-values.ts";

/** True for a host that has met its peer, or holds an address of the service. */
export function isKnownAsNode({ wereBothSeen, ownership, cib }: AgentState): boolean {
  return (
    wereBothSeen ||
    ownership.local.some(({ resource, state }) => {
      const primitive = state === "held" ? findPrimitive(cib, resource) : undefined;
      return primitive ? isAddressAgent(primitive.agent) : false;
    })
  );
}
