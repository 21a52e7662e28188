import type { Instant } from "../../../base/index.ts";
import type { QuorumConfig } from "../model/index.ts";

/** What a node knows when it counts the votes. */
export interface QuorumEvidence {
  readonly config: QuorumConfig;
  /** Members of this ring, this node included: 1 or 2. */
  readonly votesPresent: number;
  /** Both nodes have been members of one ring since this agent started. */
  readonly wereBothSeen: boolean;
  /** Somebody said `quorum unblock` since this agent started. */
  readonly wasUnblocked: boolean;
  /** This host may be a copy of its node, so its wait does not end by time. */
  readonly hasForeignAddress?: boolean;
  readonly startedAt: Instant;
}

/**
 * The count of the votes. A waiting node must not start anything, whatever no-quorum-policy says.
 */
export interface Quorum {
  readonly isQuorate: boolean;
  readonly isWaiting: boolean;
  readonly votesNeeded: number;
  /** Time at which waiting for the peer ends by itself; null: never, or not waiting. */
  readonly waitsUntilAt: Instant | null;
}

/**
 * Counts votes as votequorum does (votequorum(5), `two_node` and `wait_for_all`). With `two_node`
 * one vote is enough, but a node that has just started first waits for its peer: forever with
 * `wait_for_all`, otherwise for `aloneAfterMs`.
 */
export function decideQuorum(evidence: QuorumEvidence, now: Instant): Quorum {
  const { config, votesPresent, wereBothSeen, wasUnblocked, startedAt } = evidence;
  const votesNeeded = config.isTwoNode ? 1 : Math.floor(config.votesExpected / 2) + 1;
  const isEndless = config.waitsForAll || evidence.hasForeignAddress === true;
  const waitsUntilAt =
    isEndless || config.aloneAfterMs === null ? null : startedAt + config.aloneAfterMs;
  const hasWaited = waitsUntilAt !== null && now >= waitsUntilAt;
  const isWaiting = !wereBothSeen && !wasUnblocked && !hasWaited && votesPresent < 2;
  return {
    isQuorate: votesPresent >= votesNeeded && !isWaiting,
    isWaiting,
    votesNeeded,
    waitsUntilAt: isWaiting ? waitsUntilAt : null,
  };
}
