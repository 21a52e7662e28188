/** The faults and changes that a simulation supposes, and the input that follows. */
import {
  type CibNode,
  emptyHistory,
  type NodeName,
  type NodeState,
  type ResourceId,
  readProperty,
  type SchedulerInput,
  withoutNumber,
} from "../../agent/core/model/index.ts";

// Hypothetical changes of the cluster, applied to the scheduler's input only.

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
  if (!readProperty(input.cib.properties, "stonith-enabled")) return takeNodeDown(input, node);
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

// Simulated failures: their syntax and their description.

/** An operation that ends with an unexpected exit status. */
export interface Fault {
  readonly resource: ResourceId;
  readonly operation: string;
  readonly intervalMs: number;
  readonly node: NodeName;
  readonly status: number;
}

const OPERATIONS = [
  "start",
  "stop",
  "monitor",
  "promote",
  "demote",
  "migrate_to",
  "migrate_from",
  "reload-agent",
  "reload",
  "notify",
];

const FAULT = new RegExp(`^(.+)_(${OPERATIONS.join("|")})_(\\d{1,9})@([^=@]+)=(\\d{1,3})$`);

const STATUS_MAX = 255;

/** A fault as crm_simulate writes it, `web_monitor_10000@ip1=7`; null when it is not one. */
export function parseFault(text: string): Fault | null {
  const found = FAULT.exec(text);
  if (found === null) return null;
  const [, resource = "", operation = "", interval, node = "", status] = found;
  if (Number(status) > STATUS_MAX) return null;
  return { resource, operation, intervalMs: Number(interval), node, status: Number(status) };
}

/** The fault as it was written. */
export function renderFault({ resource, operation, intervalMs, node, status }: Fault): string {
  return `${resource}_${operation}_${intervalMs}@${node}=${status}`;
}

/** True when the fault applies to this operation. Instances match with or without their number. */
export function isMeant(fault: Fault, operation: Omit<Fault, "status">): boolean {
  return (
    (fault.resource === operation.resource ||
      withoutNumber(fault.resource) === operation.resource ||
      fault.resource === withoutNumber(operation.resource)) &&
    fault.operation === operation.operation &&
    fault.intervalMs === operation.intervalMs &&
    fault.node === operation.node
  );
}
