/** Who is in the ring, and how far the members have agreed. */

import type { Instant } from "../../../../base/index.ts";
import { decideQuorum, type Quorum } from "../../quorum/index.ts";
import { areStrangers } from "../../replication/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { Identity } from "../state/identity.ts";
import type { RingChange, RingPart } from "../state/ring-part.ts";

export function hasPeer({ ring }: Pick<RingPart, "ring">): boolean {
  return ring?.hasPeer ?? false;
}

export function isRingOfTwo({ members }: RingChange): boolean {
  return members.length > 1;
}

/** True when this node schedules for the ring. */
export function isDcHere({
  dc,
  identity,
}: Pick<RingPart, "dc"> & { readonly identity: Identity }): boolean {
  return dc === identity.local.name;
}

/** True when both hellos are known and nothing of the meeting is left to wait for. */
export function isMeetingOver(part: Pick<RingPart, "ring" | "meeting">): boolean {
  if (!hasPeer(part)) return true;
  const { peerHello, sentHello, awaitsCib, awaitsDrop } = part.meeting;
  return peerHello !== null && sentHello !== null && !awaitsCib && !awaitsDrop;
}

/** Nodes with different cluster files do not take over from each other. */
export function hasOtherFiles({
  peerFacts,
  identity,
}: Pick<RingPart, "peerFacts"> & { readonly identity: Identity }): boolean {
  return peerFacts !== null && peerFacts.configHash !== identity.configHash;
}

/** True when the configurations of the two nodes have nothing in common but the key. */
export function isMeetingStranger({ identity, meeting }: AgentState): boolean {
  const { sentHello, peerHello } = meeting;
  if (sentHello === null || peerHello === null) return false;
  const here = { nodeId: identity.local.id, hello: sentHello };
  return areStrangers(here, { nodeId: identity.peer.id, hello: peerHello });
}

export function countVotes(state: AgentState, now: Instant): Quorum {
  const { config, startedAt } = state.identity;
  return decideQuorum(
    {
      config: config.quorum,
      votesPresent: hasPeer(state) ? 2 : 1,
      wereBothSeen: state.wereBothSeen,
      wasUnblocked: state.wasUnblocked,
      startedAt,
    },
    now,
  );
}
