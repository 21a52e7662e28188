import { ADDRESS_AGENT, API_ADDRESS_AGENT, isAddressName } from "../../../base/index.ts";
import { type Cib, listPrimitives } from "./configuration/cib.ts";
import type { ResourceAgentName } from "./configuration/resource.ts";

const BUILT_IN = [ADDRESS_AGENT, API_ADDRESS_AGENT];

/** True for IPaddr2 of any provider: its resources are addresses, named by the parameter `ip`. */
export function isAddressAgent({ type }: ResourceAgentName): boolean {
  return isAddressName(type);
}

/**
 * True for the built-in ones alone. Only their operations are known to be safe when they overlap
 * (docs/develop/moves.md#many-addresses-move-together); another provider's script keeps the order
 * of the plan.
 */
export function isBuiltInAddressAgent(agent: ResourceAgentName): boolean {
  const { standard, provider, type } = agent;
  return BUILT_IN.some(
    (one) => one.type === type && one.provider === provider && one.standard === standard,
  );
}

/** The configured addresses, by the resource that holds them. */
export function listAddresses(cib: Cib): ReadonlyMap<string, string> {
  return new Map(
    listPrimitives(cib).flatMap(({ id, agent, parameters: { ip } }) =>
      isAddressAgent(agent) && ip !== undefined ? [[id, ip]] : [],
    ),
  );
}
