/** Hypothetical changes of the cluster, applied to the scheduler's input only. */
import { readBoolean } from "../../agent/core/configuration/index.ts";
import {
  type CibNode,
  emptyHistory,
  type NodeName,
  type NodeState,
  type SchedulerInput,
} from "../../agent/core/model/index.ts";

/** One assumption about a node. `lost`: gone without a leave message. */
export interface NodeSupposition {
  readonly kind: "down" | "lost" | "up" | "standby";
  readonly node: NodeName;
}

/** Applies the assumptions in order. Those about unknown nodes change nothing. */
export function supposeNodes(
  input: SchedulerInput,
  suppositions: readonly NodeSupposition[],
): SchedulerInput {
  return suppositions.reduce(supposeNode, input);
}

function supposeNode(input: SchedulerInput, { kind, node }: NodeSupposition): SchedulerInput {
  switch (kind) {
    case "down":
      return takeNodeDown(input, node);
    case "lost":
      return loseNode(input, node);
    case "up":
      return bringNodeUp(input, node);
    case "standby":
      return putInStandby(input, node);
  }
}

/** The node has left cleanly and holds nothing. */
export function takeNodeDown(input: SchedulerInput, node: NodeName): SchedulerInput {
  const left = changeNode(input, node, ({ name }) => ({ name, presence: "offline" }));
  return forgetNode(left, node);
}

/**
 * The node's tokens have stopped. With fencing on, it has to be fenced. With fencing off, it counts
 * as down, as it does when its addresses no longer answer.
 */
export function loseNode(input: SchedulerInput, node: NodeName): SchedulerInput {
  if (!readBoolean(input.cib.properties, "stonith-enabled", true)) return takeNodeDown(input, node);
  return changeNode(input, node, ({ name }) => ({ name, presence: "unclean" }));
}

/** The node has joined. If it was away, its history is empty, so it will be probed. */
export function bringNodeUp(input: SchedulerInput, node: NodeName): SchedulerInput {
  const wasOnline = input.nodes.some(
    ({ name, presence }) => name === node && presence === "online",
  );
  const joined = changeNode(input, node, ({ name }) => ({ name, presence: "online" }));
  return wasOnline ? joined : forgetNode(joined, node);
}

/** The node's attribute `standby` is on. */
export function putInStandby(input: SchedulerInput, node: NodeName): SchedulerInput {
  const marked = (each: CibNode): CibNode => ({
    ...each,
    attributes: { ...each.attributes, standby: "on" },
  });
  const nodes = input.cib.nodes.map((each) => (each.name === node ? marked(each) : each));
  return { ...input, cib: { ...input.cib, nodes } };
}

/** Moves the current time; past events keep their times. */
export function moveTimeTo(input: SchedulerInput, wallMs: number): SchedulerInput {
  const { now, wallNowMs = now } = input;
  return { ...input, now: now + (wallMs - wallNowMs), wallNowMs: wallMs };
}

function changeNode(
  input: SchedulerInput,
  node: NodeName,
  change: (state: NodeState) => NodeState,
): SchedulerInput {
  // Only states from a CIB file say whether a node is a member.
  const hasMembership = input.nodes.some(({ isMember }) => isMember !== undefined);
  const nodes = input.nodes.map((state) => {
    if (state.name !== node) return state;
    const changed = change(state);
    return hasMembership ? { ...changed, isMember: changed.presence === "online" } : changed;
  });
  return { ...input, nodes };
}

/** The history of a node ends with its membership: it comes back with an empty one. */
function forgetNode(input: SchedulerInput, node: NodeName): SchedulerInput {
  const histories = input.histories.map((history) =>
    history.node === node ? emptyHistory(node) : history,
  );
  return { ...input, histories };
}
