/**
 * An address that both nodes hold, because each took the other for dead during a full cut. Once the
 * service network works again both answer, and without the heartbeat they cannot agree. So one of
 * them gives way as soon as it sees the other's answer.
 */
import type { Instant } from "../../../../base/index.ts";
import type { ResourceId } from "../../model/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState, AgentStep } from "../state/agent-state.ts";
import { inTurn, log, perform, withoutEffects } from "../updates/effects.ts";
import { listYielded, yieldToPeer } from "./yield-to-peer.ts";

/** Another host answers for an address that this one holds. */
export interface Rival {
  readonly resource: ResourceId;
  readonly ip: string;
  readonly answeredBy: string;
}

/** Gives up all exclusive resources if the rival is the peer, and the peer has the lower id. */
export function acceptRival(
  state: AgentState,
  { resource, ip, answeredBy }: Rival,
  now: Instant,
): AgentStep {
  const { identity, inspections, isDropping, survey } = state;
  const { local, peer } = identity;
  const isPeer = inspections.peerMacs.includes(answeredBy);
  if (!isPeer || local.id < peer.id || hasPeer(state) || isDropping || survey !== "done") {
    return withoutEffects(state);
  }
  const yielded = listYielded(state, now);
  if (!yielded.includes(resource)) return withoutEffects(state);
  const line = log("warning", "peerHeld", { peer: peer.name, ip, answeredBy });
  return inTurn(state, [(next) => perform(next, line), (next) => yieldToPeer(next, yielded, now)]);
}
