/** Gives this node another cluster.yaml. The shell checks it, writes it and restarts the agent. */

import type { Instant } from "../../../../base/index.ts";
import {
  AGENT_RESTARTS,
  type AgentEvent,
  type ApiReply,
  type ApiRequest,
  type Command,
} from "../../model/index.ts";
import { isInForce } from "../queries/asides.ts";
import { hasMetPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import type { Asker } from "../state/asker.ts";
import { perform } from "../updates/effects.ts";
import { closeQuery, openQuery } from "./open-queries.ts";

/** One host alone must not get another file: nodes with different ones do not take over. */
export function refuseClusterFile(state: AgentState, request: ApiRequest): ApiReply | null {
  if (request.kind !== "command" || request.command.kind !== "useClusterFile") return null;
  const { local, peer } = state.identity;
  const { node, isTrial } = request.command;
  const refusal = (text: string): ApiReply => ({ kind: "failed", text });
  if (node !== local.name && node !== peer.name)
    return refusal(`node "${node}": is not in this cluster`);
  if (!hasMetPeer(state))
    return refusal(`${peer.name} is away; both hosts need the same cluster.yaml`);
  const isBusy = isTrial && state.asides.some(isInForce);
  return isBusy ? refusal("a restart or a deployment is under way; try again after it") : null;
}

export function beginFileChange(
  state: AgentState,
  asker: Asker,
  { node: _node, ...order }: Command & { readonly kind: "useClusterFile" },
): AgentStep {
  const { askId, asked } = openQuery(state, asker);
  return perform(asked, { ...order, askId });
}

export function endFileChange(
  state: AgentState,
  { askId, problem, restarts, notes = [] }: AgentEvent & { readonly kind: "clusterFileUsed" },
  now: Instant,
): AgentStep {
  const reply: ApiReply =
    problem === ""
      ? { kind: "done", notes: restarts ? [AGENT_RESTARTS] : notes }
      : { kind: "failed", text: `${state.identity.local.name}: ${problem}` };
  return closeQuery(state, askId, reply, now);
}
