import type { FencingRecord } from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";
import { isPeerRefused } from "./describe-refused.ts";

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
 * Says why the peer is not a member, in a clause, and what to check, in a sentence. If packets get
 * lost in one direction only, it names that.
 */
export function explainLoss(state: AgentState): { readonly loss: string; readonly check?: string } {
  const { identity, ring, arbitration } = state;
  const [here, there] = [identity.local.name, identity.peer.name];
  const fenced = findPeerFencing(state);
  if (fenced !== null) {
    return { loss: `${there} was fenced by ${fenced.by.join(", ")} and has not come back` };
  }
  const firewall = (node: string) => `the firewall of ${node} for UDP ${identity.config.port}`;
  if (arbitration.peerVoice === "deaf") {
    const check = `Check ${firewall(there)}, its key, and the path from ${here} to ${there}`;
    return { loss: `${there} runs, but does not hear ${here}`, check };
  }
  const reason = ring?.reason ?? "started";
  const loss = {
    started: `${there} has not been seen since ${here} started`,
    joined: `${there} is not a member`,
    tokenLost: `${there} is lost: it has stopped answering`,
    goodbye: `${there} has left the cluster cleanly`,
    peerRestarted: `${there} has restarted its agent and is coming back`,
    peerUnwell: `lb-agent on ${there} has stopped responding`,
    evicted: `${there} has lost contact with ${here}`,
  }[reason];
  if (reason !== "tokenLost" && reason !== "started") return { loss };
  if (isPeerRefused(state)) return { loss: `${there} runs, but its packets are refused` };
  // Nodes that have met before agree about ports and addresses.
  const own = reason === "started" ? "power, network and cluster.yaml" : "power and network";
  return { loss, check: `Check the ${own} of ${there}, and ${firewall(here)}` };
}
