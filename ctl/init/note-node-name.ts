/** The note of the plan about a node that keeps the name of its address. */
import { provisionalName } from "./greet-peer.ts";
import type { Note } from "./plan-steps.ts";

/** The join renames the second node with a restart of this agent, which only systemd can do. */
export function noteNodeName(
  hasUnit: boolean,
  { name, addresses: [address = ""] }: { name: string; addresses: readonly string[] },
): readonly Note[] {
  const text = `without lb-agent.service the other node keeps the name ${name}; to choose one, add`;
  return !hasUnit && name === provisionalName(address)
    ? [{ text, command: "--peer-name NAME" }]
    : [];
}
