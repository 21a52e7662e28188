/**
 * The facts of an event that executables get, with Pacemaker's names and meanings. Source:
 * Pacemaker Explained, "Writing an Alert Agent".
 */
import { OCF_STATUS } from "../../../base/index.ts";
import {
  type AlertSubject,
  type ClusterEvent,
  type ClusterNode,
  describeOutcome,
  type NameValues,
  type OperationOutcome,
} from "../model/index.ts";
import { numberOf } from "./operation-end.ts";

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
