/**
 * Addresses that this node has released by itself: it was paused for too long, its agent hung, or
 * it gave way to the peer. Their monitors then find them gone. That is no failure of the address,
 * and must not ban it from this node when the peer is lost as well.
 */
import { isAddressAgent, type OperationRequest } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";

type Called = Pick<OperationRequest, "agent" | "parameters">;

/** The heartbeat process has let go of the address. */
export function noteLetGo(state: AgentState, ip: string): AgentState {
  return state.letGo.includes(ip) ? state : { ...state, letGo: [...state.letGo, ip] };
}

/** True when the address of this resource has gone for that reason. */
export function wasLetGo({ letGo }: AgentState, { agent, parameters }: Called): boolean {
  return isAddressAgent(agent) && letGo.includes(parameters["ip"] ?? "");
}

/** The address is back: its next failure counts. */
export function noteHeldAgain(state: AgentState, called: Called): AgentState {
  if (!wasLetGo(state, called)) return state;
  return { ...state, letGo: state.letGo.filter((ip) => ip !== called.parameters["ip"]) };
}
