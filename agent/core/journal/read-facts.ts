/** The facts that one event has for alert agents, and for the rest of the journal. */
import { OCF_STATUS } from "../../../base/index.ts";
import {
  type AlertSubject,
  type ClusterEvent,
  type ClusterNode,
  describeOutcome,
  type NameValues,
  type OperationOutcome,
  type ResourceId,
} from "../model/index.ts";

// The facts of an event that executables get, with Pacemaker's names and meanings. Source:
// Pacemaker Explained, "Writing an Alert Agent".

/** The facts of one alert. */
export interface AlertFacts {
  readonly subject: AlertSubject;
  readonly atWallMs: number;
  readonly facts: NameValues;
}

/** Pacemaker's numbers for the ends of operations. */
const DONE = 0;
const TIMED_OUT = 2;
const FAILED = 4;

/** Reads an event of this node; `members` are those of the ring before it. */
export function readFacts(
  event: ClusterEvent,
  known: { readonly nodes: readonly ClusterNode[]; readonly members: readonly string[] },
): readonly AlertFacts[] {
  const { node, atWallMs, fields } = event;
  const tell = (subject: AlertSubject, facts: NameValues): AlertFacts => {
    return { subject, atWallMs, facts };
  };
  switch (event.code) {
    case "ringChanged":
      return known.nodes.flatMap(({ name, id }) => {
        const isMember = membersOf(event).includes(name);
        const desc = isMember ? "member" : "lost";
        const facts = { kind: "node", node: name, nodeid: String(id), desc };
        return isMember === known.members.includes(name) ? [] : [tell("nodes", facts)];
      });
    case "fencingEnded": {
      const { target = "", method = "off", isOk, reason = "" } = fields;
      const isDone = isOk === "true";
      const result = isDone ? "OK" : `failed: ${reason}`;
      const desc = `Operation ${method} requested by ${node} for peer ${target}: ${result}`;
      const rc = isDone ? "0" : "1";
      return [tell("fencing", { kind: "fencing", node: target, task: method, desc, rc })];
    }
    case "operationFinished":
      return readOperationFacts(event).map((facts) => tell("resources", facts));
    case "attributeChanged": {
      const { name = "", value = "" } = fields;
      const facts = { kind: "attribute", node, attribute_name: name, attribute_value: value };
      return [tell("attributes", facts)];
    }
    default:
      return [];
  }
}

/** The members of the ring in a `ringChanged` event. */
export function membersOf({ fields }: Pick<ClusterEvent, "fields">): readonly string[] {
  return (fields["members"] ?? "").split(" ").filter((name) => name !== "");
}

function readOperationFacts(event: ClusterEvent): readonly NameValues[] {
  const { resource = "", operation = "", intervalMs = "0", outcome: text = "" } = event.fields;
  const outcome = outcomeOf(text);
  const isProbe = operation === "monitor" && intervalMs === "0";
  const target = isProbe ? OCF_STATUS.notRunning : OCF_STATUS.ok;
  const rc = outcome.kind === "exited" ? outcome.status : OCF_STATUS.error;
  // A probe that finds nothing is not news.
  if (isProbe && rc === target) return [];
  const ends = { exited: DONE, timedOut: TIMED_OUT, notSpawned: FAILED, pending: DONE };
  return [
    {
      kind: "resource",
      node: event.node,
      rsc: resource,
      task: operation,
      interval: intervalMs,
      desc: describeOutcome(outcome),
      status: String(ends[outcome.kind]),
      rc: String(rc),
      target_rc: String(target),
      exec_time: String(numberOf(event, "ranForMs")),
    },
  ];
}

function outcomeOf(text: string): OperationOutcome {
  const status = /^exited (\d+)$/.exec(text)?.[1];
  if (status !== undefined) return { kind: "exited", status: Number(status) };
  return text === "timedOut" ? { kind: text } : { kind: "notSpawned", reason: text };
}

/** The state of a resource as an operation has shown it. */
export interface OperationEnd {
  readonly resource: ResourceId;
  readonly operation: string;
  readonly isRecurring: boolean;
  /** The resource is active on the node after it. */
  readonly isActive: boolean;
  /** It did not do what was asked of it, or found something that had failed. */
  readonly isFailure: boolean;
}

/** Exit statuses of an active resource, degraded ones included. */
const ACTIVE = /^exited (0|8|190|191)$/;
/** Operations that leave the state of a resource unchanged, however they end. */
const STATELESS = /^(validate-all|reload|notify)$/;

/** Reads the end of an operation; null: the event is something else. */
export function readOperation({ code, fields }: ClusterEvent): OperationEnd | null {
  if (code !== "operationFinished" && code !== "operationRepaired") return null;
  const { resource = "", operation = "", outcome = "", intervalMs = "0" } = fields;
  const isRecurring = intervalMs !== "0";
  const isGood = ACTIVE.test(outcome);
  const isProbe = operation === "monitor" && !isRecurring;
  return {
    resource,
    operation,
    isRecurring,
    isActive: isGood && operation !== "stop",
    isFailure: !isGood && !(isProbe && outcome === "exited 7"),
  };
}

/**
 * Like `readOperation`, but also null for operations that show no state, and for fence devices,
 * which clients do not need.
 */
export function readState(event: ClusterEvent): OperationEnd | null {
  if (event.fields["isFenceDevice"] === "true") return null;
  const end = readOperation(event);
  return end === null || STATELESS.test(end.operation) ? null : end;
}

/**
 * True for a monitor that finds a resource stopped although no stop was run, as after all nodes
 * were off: it may have been stopped for a long time.
 */
export function isFoundStopped(event: ClusterEvent): boolean {
  const end = readOperation(event);
  return end?.operation === "monitor" && !end.isRecurring && !end.isActive;
}

/** A number among the fields of an event; 0: there is none. */
export function numberOf({ fields }: Pick<ClusterEvent, "fields">, name: string): number {
  return Number(fields[name] ?? "0") || 0;
}

/** True for the event with which a large share of the clients begins to fail, but not most. */
export function isPartialBegin(event: ClusterEvent | null | undefined): boolean {
  return event?.code === "clientConditionChanged" && event.fields["condition"] === "partial";
}

/** True for an event that says what somebody has typed. */
export function isCommand(event: ClusterEvent | undefined): boolean {
  return event?.code === "cibCommitted" || event?.code === "commandGiven";
}
