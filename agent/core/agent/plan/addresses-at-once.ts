/**
 * Addresses that are started, stopped or handed over do not wait for one another: one after the
 * other, the members of a large group would be silent, or on both hosts, for seconds
 * (docs/develop/moves.md#many-addresses-move-together).
 */

import { TEXT_BYTES_MAX } from "../../messaging/index.ts";
import {
  type Action,
  isBuiltInAddressAgent,
  type NodeName,
  type OperationRequest,
  type ResourceId,
} from "../../model/index.ts";
import {
  type ActionBehind,
  actionsBehind,
  actionsUnderWay,
  type Walk,
} from "../../transition/index.ts";
import { hasMetPeer } from "../queries/ring-members.ts";
import type { AgentState } from "../state/agent-state.ts";

/** Handovers under way at once: as many as starts. */
const HANDOVERS_AT_ONCE_MAX = 256;
/** With more addresses than this at one step of their handover, the others wait for them. */
const UNCROWDED_MAX = 12;
/** Fewer operations go to the peer one by one: the loss of a packet then delays only some. */
const TOGETHER_LEAST = 4;
const STEPS = ["migrate_to", "migrate_from", "stop", "monitor"];

interface OfAddress extends Pick<OperationRequest, "resource" | "operation"> {
  readonly id: number;
}

/** Longest JSON of the starts in one message: each character may take three bytes. */
const STARTS_CHARACTERS_MAX = TEXT_BYTES_MAX / 4;

/**
 * The same actions, without the orders between stops and handovers of different addresses. Every
 * other direct or indirect order is kept.
 */
export function addressesAtOnce(actions: readonly Action[]): readonly Action[] {
  const leaving = listLeaving(actions);
  const addressOf = new Map(leaving.map(({ id, resource }) => [id, resource]));
  if (new Set(addressOf.values()).size < 2) return actions;
  return limitHandovers(withoutOrders(actions, addressOf), leaving);
}

/** The stops of addresses, and all operations of those that are handed over. */
function listLeaving(actions: readonly Action[]): readonly OfAddress[] {
  const all = actions.flatMap(({ id, task }): readonly OfAddress[] => {
    if (task.kind !== "operation") return [];
    const { agent, resource, operation } = task.order;
    return isBuiltInAddressAgent(agent) ? [{ id, resource, operation }] : [];
  });
  const handedOver = new Set(all.filter(beginsHandover).map(({ resource }) => resource));
  return all.filter(({ resource, operation }) => operation === "stop" || handedOver.has(resource));
}

function beginsHandover({ operation }: OfAddress): boolean {
  return operation === "migrate_to";
}

function withoutOrders(
  actions: readonly Action[],
  addressOf: ReadonlyMap<number, ResourceId>,
): readonly Action[] {
  const points = new Set(actions.filter(({ task }) => task.kind === "point").map(({ id }) => id));
  const addresses = setOf([...addressOf.keys()]);
  const others = ~(addresses | setOf([...points]));
  const ownOf = new Map<ResourceId, IdSet>();
  for (const [id, resource] of addressOf)
    ownOf.set(resource, (ownOf.get(resource) ?? 0n) | setOf([id]));
  // For each action its predecessors, back to the nearest actions that are not about addresses.
  const reach = new Map<number, IdSet>();
  const reachOf = (ids: readonly number[]): IdSet =>
    ids.reduce((all, id) => all | (reach.get(id) ?? 0n), 0n);
  // An action waits for earlier ones only.
  return actions.map((action) => {
    const { id, after } = action;
    const passed = after.filter((first) => addressOf.has(first) || points.has(first));
    const found = setOf(after.filter((first) => !points.has(first))) | reachOf(passed);
    reach.set(id, found);
    if (points.has(id)) return action;
    const own = ownOf.get(addressOf.get(id) ?? "");
    if (own !== undefined) return { ...action, after: listIds(found & (others | own)) };
    const open = found & addresses & ~reachOf(listIds(found & others));
    return { ...action, after: listIds(setOf(after) | open) };
  });
}

/** Ids of actions, one bit each: in a large group, each action follows most of the others. */
type IdSet = bigint;

function setOf(ids: readonly number[]): IdSet {
  return ids.reduce((set, id) => set | (1n << BigInt(id)), 0n);
}

function listIds(set: IdSet): readonly number[] {
  const bits = set.toString(2);
  return [...bits.matchAll(/1/g)].map(({ index }) => bits.length - 1 - index).reverse();
}

/** Lets each handover beyond the limit wait for the end of an earlier one. */
function limitHandovers(
  actions: readonly Action[],
  leaving: readonly OfAddress[],
): readonly Action[] {
  const begins = leaving.filter(beginsHandover);
  const ends = leaving.filter(({ operation }) => operation === "stop");
  const endOf = new Map(ends.map(({ id, resource }) => [resource, id]));
  const last = findLastHandovers(actions, begins);
  const waits = new Map(
    begins.slice(HANDOVERS_AT_ONCE_MAX).flatMap(({ id }, index) => {
      const end = endOf.get(begins[index]?.resource ?? "");
      // An end that waits for a later handover, by way of another resource, would make a circle.
      return end !== undefined && last.get(end) === index ? [[id, end] as const] : [];
    }),
  );
  return actions.map((action) => {
    const end = waits.get(action.id);
    return end === undefined ? action : { ...action, after: [...action.after, end] };
  });
}

/** For each action, the index of the last handover whose start it waits for; -1: none. */
function findLastHandovers(
  actions: readonly Action[],
  begins: readonly OfAddress[],
): ReadonlyMap<number, number> {
  const last = new Map(begins.map(({ id }, index) => [id, index]));
  for (const { id, after } of actions) {
    last.set(id, Math.max(...[id, ...after].map((each) => last.get(each) ?? -1)));
  }
  return last;
}

/**
 * Those of the ready actions that wait for many addresses to reach the same step of their handover.
 * Together they share one message and one call of nft; in a trickle each would need its own.
 */
export function listAhead(walk: Walk, ready: readonly Action[]): readonly Action[] {
  if (ready.length === 0) return [];
  const stepOf = (action: Action) => STEPS.indexOf(addressOperation(action, action.node) ?? "");
  const steps = [...actionsUnderWay(walk), ...ready].map(stepOf);
  const crowded = STEPS.findIndex(
    (_, step) => steps.filter((one) => one === step).length > UNCROWDED_MAX,
  );
  return crowded < 0 ? [] : ready.filter((action) => stepOf(action) > crowded);
}

/** Starts of addresses on a node that can be queued behind the actions that are ready. */
export function startsBehind(walk: Walk, ready: readonly Action[], node: NodeName): Action[] {
  const isStart = (action: Action): boolean => addressOperation(action, node) === "start";
  return actionsBehind(walk, ready, isStart).map(startBehind);
}

/**
 * The actions that go to the peer in one message: starts that are ready with those behind them, or
 * else many operations of addresses.
 */
export function togetherForPeer(state: AgentState, walk: Walk, ready: readonly Action[]): Action[] {
  if (!hasMetPeer(state)) return [];
  const { name } = state.identity.peer;
  const behind = startsBehind(walk, ready, name);
  const own = ready.filter((action) => addressOperation(action, name) !== null);
  if (behind.length === 0 && own.length < TOGETHER_LEAST) return [];
  const all = [...own, ...behind];
  return JSON.stringify(all).length <= STARTS_CHARACTERS_MAX ? all : [];
}

function addressOperation({ node, task }: Action, on: NodeName): string | null {
  if (task.kind !== "operation" || node !== on) return null;
  return isBuiltInAddressAgent(task.order.agent) ? task.order.operation : null;
}

function startBehind({ action, behind }: ActionBehind): Action {
  const { task } = action;
  if (task.kind !== "operation") return action;
  const ids = behind.flatMap((each) =>
    each.task.kind === "operation" ? [each.task.order.resource] : [],
  );
  return { ...action, task: { ...task, order: { ...task.order, behind: ids } } };
}
