/** Who is in the ring, and whether the peer can be worked with. */
import type { Instant } from "../../../../base/index.ts";
import { type Finding, findingOf, isReleaseTooOld, OLDEST_PEER } from "../../model/index.ts";
import { decideQuorum, type Quorum } from "../../quorum/index.ts";
import { areStrangers } from "../../replication/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import type { Identity } from "../state/identity.ts";
import type { RingChange, RingPart } from "../state/ring-part.ts";

// Who is in the ring, and how far the members have agreed.

export function hasPeer({ ring }: Pick<RingPart, "ring">): boolean {
  return ring?.hasPeer ?? false;
}

/** True when the peer is a member, and its hello has arrived. */
export function hasMetPeer(part: Pick<RingPart, "ring" | "meeting">): boolean {
  return hasPeer(part) && part.meeting.peerHello !== null;
}

/**
 * Why the peer's release is refused; null: it is not. Its tokens still count, so that neither node
 * takes the other for lost. But no message passes, so there is no DC, and nothing starts or moves.
 */
export function explainPeerTooOld({ peerFacts, identity }: AgentState): string | null {
  if (peerFacts === null || !isReleaseTooOld(peerFacts.release)) return null;
  const { name } = identity.peer;
  return (
    `${name} runs release ${peerFacts.release}, but the oldest supported peer is ${OLDEST_PEER}. ` +
    `Stop lb-agent on ${name}, and upgrade it`
  );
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

/**
 * True while its address suggests that this host is a copy of its node
 * (docs/develop/ownership.md#a-copy-of-a-host-is-not-the-host).
 */
export function mayBeCopy({ hasForeignAddress, wereBothSeen, wasUnblocked }: AgentState): boolean {
  return hasForeignAddress && !wereBothSeen && !wasUnblocked;
}

export function countVotes(state: AgentState, now: Instant): Quorum {
  const { config, startedAt } = state.identity;
  return decideQuorum(
    {
      config: config.quorum,
      votesPresent: hasPeer(state) ? 2 : 1,
      wereBothSeen: state.wereBothSeen,
      wasUnblocked: state.wasUnblocked,
      hasForeignAddress: state.hasForeignAddress,
      startedAt,
    },
    now,
  );
}

// A peer whose agent keeps crashing and restarting. Its resources keep running, but are never
// monitored for long enough to notice a failure. So they leave that node until its agent is stable.

/** This many ends within that time are not an accident. */
export const ENDS = 5;
const WITHIN_MS = 10_000;
/** Time without another end after which the node counts as steady again. */
const AVOIDED_FOR_MS = 60_000;

/** Time until which resources avoid the peer; null: they do not. */
export function avoidedUntil({ peerEnds }: Pick<AgentState, "peerEnds">): Instant | null {
  const [first = 0] = peerEnds;
  const last = peerEnds.at(-1);
  if (last === undefined || peerEnds.length < ENDS || last - first > WITHIN_MS) return null;
  return last + AVOIDED_FOR_MS;
}

export function explainUnsteadyPeer(state: AgentState): readonly Finding[] {
  if (avoidedUntil(state) === null || !hasPeer(state)) return [];
  const { name } = state.identity.peer;
  const summary = `the agent of ${name} keeps crashing`;
  const seconds = AVOIDED_FOR_MS / 1000;
  const text = `The agent of ${name} keeps crashing. Resources avoid it until it runs ${seconds} s`;
  return [
    findingOf("agent-unsteady", {
      node: name,
      summary,
      text,
      lookAt: `on ${name}: journalctl -u lb-agent`,
    }),
  ];
}

/** Above this number of resources, events and messages are handled in bursts and batches. */
const FEW_RESOURCES_MAX = 24;

/**
 * True when a move brings so many events that they share their work
 * (docs/develop/moves.md#many-addresses-move-together).
 */
export function hasManyResources({ localHistory }: AgentState): boolean {
  return localHistory.resources.length > FEW_RESOURCES_MAX;
}
