/**
 * `lbctl resource check`: checks now whether the nodes could run what they should. It is a command
 * of `resource` and not an option of `status`: as with pcs, `status` shows what is known and starts
 * nothing, and commands that make agents work belong to `resource`, as `refresh` and
 * `debug-monitor` do.
 */

import {
  type ClusterStatus,
  type ReadinessStatus,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { CtlError, EXIT, orError } from "../../ctl-error.ts";
import { expectResources } from "../../named-resources.ts";
import { pageOf } from "../../render/shown-line.ts";
import { renderCheck } from "../../render/status/render-readiness.ts";
import type { Terminal } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT } from "../command-kit.ts";

export const CHECK_COMMAND: CommandSpec = {
  name: "check [ID...]",
  summary:
    "check now whether each node could run the resources; starts and stops nothing; exits " +
    `with ${EXIT.amiss} when something would keep one from starting`,
  options: [FORMAT],
  run: check,
};

/** Makes each online node check itself now. False if one could not; a warning says why. */
export async function inspectNodes(agent: AgentClient, terminal: Terminal): Promise<boolean> {
  const { nodes } = await agent.getStatus();
  const online = nodes.filter(({ isOnline }) => isOnline).map(({ name }) => name);
  const results = await Promise.all(online.map((node) => orError(agent.inspectNow(node))));
  // Only warnings: the last known result is shown anyway, with its age.
  const problems = results.flatMap((each) => (each instanceof CtlError ? each.lines : []));
  for (const line of problems) terminal.err(`Warning: could not check now: ${line}`);
  return problems.length === 0;
}

function check(call: Call, ids: readonly string[]): Promise<void> {
  return call.withAgent(async (agent) => {
    const wanted = namedResources(await agent.getStatus(), ids);
    const isInspected = await inspectNodes(agent, call.terminal);
    const status = await agent.getStatus();
    const found =
      wanted === null ? status.readiness : status.readiness.map((one) => narrow(one, wanted));
    const render = () => pageOf(renderCheck(inLines({ ...status, readiness: found })));
    call.show(found, render);
    if (found.some((one) => one.state === "notReady" || isBlocked(one))) {
      throw new CtlError(EXIT.amiss);
    }
    if (!isInspected || found.some(({ state }) => state === "unknown")) {
      throw new CtlError(EXIT.failed);
    }
  });
}

/** The readiness of a node for only the wanted resources. */
function narrow(one: ReadinessStatus, wanted: ReadonlySet<string>): ReadinessStatus {
  const findings = one.findings.filter(({ resource }) => wanted.has(resource));
  const narrowed = { ...one, findings };
  const isOfOthers = one.state === "notReady" && one.reason === "" && !isBlocked(narrowed);
  return isOfOthers ? { ...narrowed, state: "ready" } : narrowed;
}

function isBlocked({ findings }: ReadinessStatus): boolean {
  return findings.some(({ severity }) => severity === "blocks");
}

/** Ids of the named resources and their members, without instance numbers; null: all. */
function namedResources(status: ClusterStatus, ids: readonly string[]): ReadonlySet<string> | null {
  if (ids.length === 0) return null;
  return new Set(expectResources(status, ids).map(({ id }) => withoutNumber(id)));
}
