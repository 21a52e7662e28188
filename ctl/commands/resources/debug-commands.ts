/** `lbctl resource debug-start` and similar: runs an operation here, bypassing the cluster. */

import { findResource } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type ClusterStatus,
  type OperationRequest,
  primitivesOf,
  renderResourceAgentName,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { OCF_STATUS, visibleLine } from "../../../base/index.ts";
import { failed, refused } from "../../ctl-error.ts";
import type { HandOperation, HandResult } from "../../local-agents/index.ts";
import { oneWord } from "../../parse/parse-values.ts";
import { renderExitStatus } from "../../render/transition/render-transition.ts";
import { renderReadable } from "../../render/wall-time.ts";
import { resourcesOf, unknownResource } from "../../unknown-name.ts";
import type { Call } from "../call.ts";
import type { CommandSpec } from "../command-kit.ts";

const OPERATIONS: readonly (readonly [HandOperation, string])[] = [
  ["start", "start a resource on this host, outside the cluster's control"],
  ["stop", "stop a resource on this host, outside the cluster's control"],
  ["monitor", "ask the agent for the state of a resource on this host"],
  ["promote", "promote a resource on this host, outside the cluster's control"],
  ["demote", "demote a resource on this host, outside the cluster's control"],
];
/** Monitor statuses that report a state rather than a failure. */
const STATES: ReadonlySet<number> = new Set([
  OCF_STATUS.ok,
  OCF_STATUS.notRunning,
  OCF_STATUS.promoted,
]);

/** Last lines of an operation's output that are shown: they hold the cause of a failure. */
const LINES_SHOWN = 10;

export const DEBUG_COMMANDS: readonly CommandSpec[] = OPERATIONS.map(
  ([operation, summary]): CommandSpec => ({
    name: `debug-${operation} ID`,
    summary,
    options: [
      ["--full", "show all output, every command the agent runs, and a shell agent's trace"],
      ["--force", "even if the cluster is running it somewhere"],
    ],
    run: (call, words) => debug(call, operation, words),
  }),
);

/** The cluster's state before the operation runs. */
interface Facts {
  readonly cib: Cib;
  readonly status: ClusterStatus;
}

async function debug(
  call: Call,
  operation: HandOperation,
  words: readonly string[],
): Promise<void> {
  const id = oneWord(words, `resource debug-${operation} ID [--full] [--force]`);
  const facts = await call.withAgent(async (agent) => {
    return { cib: await agent.getCib(), status: await agent.getStatus() };
  });
  const order = await findOrder(facts, id, operation);
  const own = resourcesOf(facts.status, id);
  if (!call.has("force")) checkSafe(operation, id, facts.status);
  if (operation !== "monitor" && !facts.status.isMaintenance && own.some((one) => one.isManaged)) {
    call.terminal.err(
      `Warning: the cluster manages '${id}' and may undo what is done here, or count it as a ` +
        `failure; "lbctl resource unmanage ${id}" prevents that`,
    );
  }
  const isFull = call.has("full");
  const { knownResourceAgents, runOperation } = await import("../../local-agents/index.ts");
  const name = renderResourceAgentName(order.agent);
  const agent = await knownResourceAgents().find(name);
  if (typeof agent === "string") throw failed(`agent "${name}": ${agent}`);
  const host = { node: facts.status.localNode, runFolder: call.paths.run };
  const result = await runOperation({ agent, operation, order, isFull, ...host });
  const asked = { operation, id: order.resource, name, timeoutMs: order.timeoutMs, isFull };
  call.terminal.out(renderHandResult(asked, result));
  const isOk = result.status === 0 || (operation === "monitor" && STATES.has(result.status));
  if (!isOk || result.hasTimedOut) throw failed(`${operation} of '${id}' did not succeed`);
}

/** The operation that the cluster would run; throws for an id that is not a single resource. */
async function findOrder(
  { cib, status }: Facts,
  id: string,
  operation: HandOperation,
): Promise<OperationRequest> {
  const found = findResource(cib, id);
  if (found === null) throw refused(unknownResource(id, cib));
  const members = primitivesOf(found).map((each) => each.id);
  const isGroup =
    found.kind === "group" || (found.kind === "clone" && found.child.kind === "group");
  if (isGroup) {
    const hint = `try one of the group's resource(s) (${members.join(",")})`;
    throw refused(`unable to debug-${operation} a group, ${hint}`);
  }
  const [inner = id] = members;
  const { planOperationOn, viewFromStatus } = await import(
    "../../../agent/core/scheduler/index.ts"
  );
  const view = viewFromStatus(cib, status, status.localNode);
  const order = planOperationOn(view, inner, operation === "monitor" ? "probe" : operation);
  if (order === null) throw refused(unknownResource(id, cib));
  return { ...order, resource: instanceHere(status, inner) };
}

/** The id of the instance on this host, where the instances of a clone differ. */
function instanceHere({ resources, localNode }: ClusterStatus, id: string): string {
  const own = resources.filter((one) => one.isUnique && withoutNumber(one.id) === id);
  const here = own.find(({ nodes }) => nodes.includes(localNode)) ?? own[0];
  return here?.id ?? id;
}

/** Throws when a second copy would become active, which a cluster is there to prevent. */
function checkSafe(operation: HandOperation, id: string, status: ClusterStatus): void {
  const own = resourcesOf(status, id);
  const isActivating = operation === "start" || operation === "promote";
  const isCloned = own.some(({ clone }) => clone !== "");
  if (!isActivating || isCloned) return;
  const elsewhere = own.flatMap(({ nodes }) => nodes).filter((node) => node !== status.localNode);
  if (elsewhere.length === 0) return;
  const place = elsewhere.join(", ");
  throw failed(
    `it is not safe to ${operation} '${id}' here: the cluster runs it on ${place}; ` +
      `"lbctl resource disable ${id}" first, or --force`,
  );
}

/** An operation that was run by hand, and whether all of its output is wanted. */
interface HandRun {
  readonly operation: HandOperation;
  readonly id: string;
  readonly name: string;
  readonly timeoutMs: number;
  readonly isFull: boolean;
}

/**
 * Describes how the operation ended, why, and how long it took, with the last lines of its output,
 * or all of them when asked for.
 */
export function renderHandResult(
  { operation, id, name, timeoutMs, isFull }: HandRun,
  { status, reason, hasTimedOut, ranForMs, lines }: HandResult,
): string {
  const how = hasTimedOut
    ? `timed out: no result within ${timeoutMs / 1000}s`
    : `returned ${renderExitStatus(status)} after ${renderReadable(ranForMs)}` +
      (reason === "" ? "" : `: ${visibleLine(reason)}`);
  const head = `Operation force-${operation === "monitor" ? "check" : operation}`;
  const shown = isFull ? lines : lines.slice(-LINES_SHOWN);
  const left = lines.length - shown.length;
  return [
    `${head} for ${id} (${name}) ${how}`,
    ...(left === 0 ? [] : [` (${left} earlier lines: --full prints them)`]),
    ...shown.map((line) => ` >  ${line}`),
  ].join("\n");
}
