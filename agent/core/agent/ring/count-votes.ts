import type { Instant } from "../../../../base/index.ts";
import { decideQuorum, type Quorum } from "../../quorum/index.ts";
import type { AgentState } from "../state.ts";
import { hasPeer } from "./ring-part.ts";

/** The present votes, and whether they make a quorum. */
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
