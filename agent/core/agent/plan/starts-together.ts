/**
 * Addresses that wait for one another are started together: if each waited for the one before, the
 * last of many would be back seconds after the first (docs/decisions/0029).
 */
import { TEXT_BYTES_MAX } from "../../messaging/index.ts";
import { type Action, isBuiltInAddressAgent, type NodeName } from "../../model/index.ts";
import { type ActionBehind, actionsBehind, type Walk } from "../../transition/index.ts";
import { hasPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Longest JSON of the starts in one message: each character may take three bytes. */
const STARTS_CHARACTERS_MAX = TEXT_BYTES_MAX / 4;

/** Starts of addresses on a node that can be queued behind the actions that are ready. */
export function startsBehind(walk: Walk, ready: readonly Action[], node: NodeName): Action[] {
  return actionsBehind(walk, ready, (action) => isAddressStart(action, node)).map(startBehind);
}

/**
 * The starts that go to the peer in one message: those that are ready, and those behind them. None
 * if nothing is behind them, or if the peer could not keep their order.
 */
export function startsForPeer(state: AgentState, walk: Walk, ready: readonly Action[]): Action[] {
  if (!hasPeer(state) || state.meeting.peerHello?.startsTogether !== true) return [];
  const { name } = state.identity.peer;
  const behind = startsBehind(walk, ready, name);
  if (behind.length === 0) return [];
  const starts = [...ready.filter((action) => isAddressStart(action, name)), ...behind];
  return JSON.stringify(starts).length <= STARTS_CHARACTERS_MAX ? starts : [];
}

function isAddressStart({ node, task }: Action, on: NodeName): boolean {
  if (task.kind !== "operation" || node !== on) return false;
  const { agent, operation } = task.order;
  return operation === "start" && isBuiltInAddressAgent(agent);
}

function startBehind({ action, behind }: ActionBehind): Action {
  const { task } = action;
  if (task.kind !== "operation") return action;
  const ids = behind.flatMap((each) =>
    each.task.kind === "operation" ? [each.task.order.resource] : [],
  );
  return { ...action, task: { ...task, order: { ...task.order, behind: ids } } };
}
