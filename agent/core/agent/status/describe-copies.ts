/** Findings about copies of a host (docs/develop/ownership.md#a-copy-of-a-host-is-not-the-host). */
import { type Finding, findingOf, inSentences } from "../../model/index.ts";
import { hasForeignWriter } from "../../witness/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Explains why a host that lacks the addresses of its node starts nothing. */
export function explainPossibleCopy({ identity: { local, peer } }: AgentState): Finding {
  return findingOf("waits-for-peer", {
    node: peer.name,
    summary: `this host lacks the address of ${local.name}`,
    text: inSentences(
      `Nothing is started: this host lacks the address ${local.addresses.join(" or ")}, ` +
        `and has another one in that network, so it may be a copy of ${local.name}`,
      `If it is the real one and you know that ${peer.name} is off, run "lbctl quorum unblock"`,
    ),
    lookAt: "ip -br address",
  });
}

/** A finding about a third agent that writes the records of this pair. */
export function explainForeignWriter(state: AgentState): readonly Finding[] {
  const { witness } = state;
  if (witness === null || !hasPeer(state) || !hasForeignWriter(witness)) return [];
  const text = inSentences(
    "A third machine writes this cluster's records at the witness, probably a copy of a host",
    "If a node fails now, the service may stop",
    "Switch the copy off, or block its access to the witness",
  );
  const summary = "a third machine writes to the witness";
  return [findingOf("witness-foreign-record", { summary, text })];
}
