/** Optional parts that have failed, on either node. */
import {
  describePart,
  type Finding,
  findingOf,
  inSentences,
  type OptionalPart,
  type PartFailure,
} from "../../model/index.ts";
import type { AgentState } from "../state/agent-state.ts";

/** True from an exception in an optional part of this node until its restart. */
export function isPartOff(state: AgentState, part: OptionalPart): boolean {
  return failureOf(state, part)?.isOff === true;
}

/** The recent failure of a part of this node: a new object after each exception and restart. */
export function failureOf({ failedParts }: AgentState, part: OptionalPart): PartFailure | null {
  return failedParts.here.find(({ failure }) => failure.part === part)?.failure ?? null;
}

export function explainFailedParts({ failedParts, identity }: AgentState): readonly Finding[] {
  return [
    ...failedParts.here.map(({ failure }) => explain(identity.local.name, failure)),
    ...failedParts.there.map((failure) => explain(identity.peer.name, failure)),
  ];
}

function explain(node: string, { part, problem, count, isOff, wasShort }: PartFailure): Finding {
  const errors = count === 1 ? "an internal error" : `${count} internal errors`;
  const cause = wasShort ? "ran out of file descriptors or memory" : `had ${errors}`;
  return findingOf("part-failed", {
    node,
    summary: `${describePart(part)} failed on ${node}`,
    text: inSentences(
      `On ${node}, ${describePart(part)} ${cause}: ${problem}`,
      isOff ? "It is retried automatically, and failover still works" : "It has been restarted",
      ...(wasShort ? [] : ["Please report this bug"]),
    ),
    lookAt: `on ${node}: journalctl -u lb-agent`,
  });
}
