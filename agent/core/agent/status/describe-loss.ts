import type { FencingRecord } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isPeerRefused } from "./describe-refused.ts";

const LOSS_WORDS = {
  started: "has not been seen since this node started",
  joined: "is not a member",
  tokenLost: "is lost: no token came within the token timeout",
  goodbye: "has left the cluster cleanly",
  peerRestarted: "has restarted its agent and is coming back",
  peerUnwell: "says that its agent hangs or has ended",
  evicted: "formed a ring without this node",
} as const;

const OTHER_FILE = "its cluster.yaml has another port or address";

/** The fencing that has made a lost peer harmless; null: it is a member, or was not fenced. */
export function findPeerFencing({
  arbitration,
  fencing,
  identity,
}: AgentState): FencingRecord | null {
  const wasLost = arbitration.reason === "tokenLost" || arbitration.reason === "started";
  const isFenced = arbitration.peer === "gone" && wasLost;
  const last = fencing.records.find(({ target }) => target === identity.peer.name);
  return isFenced && last?.isOk === true ? last : null;
}

/**
 * Explains why the peer is not a member, in words that follow its name; if packets get lost in one
 * direction only, it names that.
 */
export function explainLoss(state: AgentState): string {
  const { identity, ring, arbitration } = state;
  const fenced = findPeerFencing(state);
  if (fenced !== null) return `was fenced by ${fenced.by.join(", ")} and has not come back`;
  const [here, there] = [identity.local.name, identity.peer.name];
  const firewall = (node: string) => `a firewall on ${node} drops UDP ${identity.config.port}`;
  if (arbitration.peerVoice === "deaf") {
    return (
      "does not hear this node, although its own packets arrive: " +
      `${firewall(there)}, or the path from ${here} to ${there} is dead, ` +
      `or ${there} has another key`
    );
  }
  const reason = ring?.reason ?? "started";
  if (reason !== "tokenLost" && reason !== "started") return LOSS_WORDS[reason];
  if (isPeerRefused(state)) return `${LOSS_WORDS[reason]}; its packets arrive and are refused`;
  const way = `; it is down, ${firewall(here)}, or `;
  // Nodes that have met before agree about ports and addresses.
  const last = { tokenLost: `the path from ${there} to ${here} is dead`, started: OTHER_FILE };
  return `${LOSS_WORDS[reason]}${way}${last[reason]}`;
}
