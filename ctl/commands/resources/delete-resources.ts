/**
 * `lbctl resource delete`: as with pcs, it waits until the deleted resources have stopped. A user
 * who deletes a failed resource must learn where it may still run, because the cluster no longer
 * looks after it.
 */

import {
  type ClusterStatus,
  type FailureStatus,
  type ResourceStatus,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { visibleLine } from "../../../base/index.ts";
import { CtlError, failed, orError } from "../../ctl-error.ts";
import { parseDelete } from "../../parse/parse-resource.ts";
import { belongsTo } from "../../render/belongs-to.ts";
import type { Keepers } from "../../what-if/index.ts";
import { askKeepers, warnOfNoDevice } from "../ask-keepers.ts";
import type { Call } from "../call.ts";
import { waitAndReport } from "../wait-until-stable.ts";

/** Longest wait for the stops unless `--wait` says otherwise. */
const STOP_LIMIT_MS = 60_000;

/** Deletes the resources, and reports what was stopped, what had failed, and what may still run. */
export function deleteResources(call: Call, words: readonly string[]): Promise<void> {
  const changes = parseDelete(words);
  const limitMs = call.waitMs();
  return call.withAgent(async (agent) => {
    const before = await agent.getStatus();
    call.printNotes((await agent.apply(changes)).notes);
    const own = before.resources.filter((one) => words.some((id) => belongsTo(one, id)));
    for (const line of describeFailures(before, own)) call.terminal.out(visibleLine(line));
    // A resource that runs nowhere, as far as is known, needs no stop.
    const isActive = own.some(({ nodes, isFailed, isBlocked }) => {
      return nodes.length > 0 || isFailed || isBlocked;
    });
    const wait = { before, limitMs: limitMs ?? STOP_LIMIT_MS };
    const isWaiting = isActive || limitMs !== null;
    const result = isWaiting ? await orError(waitAndReport(agent, call.terminal, wait)) : null;
    const problem = result instanceof CtlError ? result : null;
    const keepers = await askKeepers(agent);
    if (own.some((each) => each.agent.startsWith("stonith:"))) warnOfNoDevice(call, keepers);
    const left = describeLeftovers(own, { before, after: await agent.getStatus() }, keepers);
    if (left.length > 0) throw failed(...new Set([...(problem?.lines ?? []), ...left]));
    if (problem !== null) throw problem;
  });
}

/** A line for each failure of the deleted resources, whose records are deleted with them. */
function describeFailures(
  { failures }: ClusterStatus,
  own: readonly ResourceStatus[],
): readonly string[] {
  return own
    .flatMap(({ id }) => failures.filter((failure) => isOf(failure, id)))
    .map((one) => `${one.resource} had failed: ${one.operation} on ${one.node} ${outcomeOf(one)}`);
}

/** One line for each place where a deleted resource may still run. */
function describeLeftovers(
  own: readonly ResourceStatus[],
  { before, after }: Record<"before" | "after", ClusterStatus>,
  keepers: Keepers,
): readonly string[] {
  return own.flatMap(({ id, nodes }) => {
    const now = after.resources.filter((one) => withoutNumber(one.id) === withoutNumber(id));
    const running = now.flatMap((one) => one.nodes);
    const lines = [...new Set(running)].map((node) => {
      const stop = [...after.failures, ...before.failures].find(
        (one) => isOf(one, id) && one.operation === "stop" && one.node === node,
      );
      const kept = keepers.of(withoutNumber(id));
      const still = `it is not stopped there${kept === "" ? "" : ` (${kept})`}`;
      const why = stop === undefined ? still : `its stop ${outcomeOf(stop)}`;
      return (
        `${id} was deleted but may still run on ${node}: ${why}; check there, stop it by hand, ` +
        `then run "lbctl resource cleanup ${id}"`
      );
    });
    const away = nodes.filter((node) => !running.includes(node) && isAway(after, node));
    return [
      ...lines,
      ...away.map((node) => {
        const state = after.nodes.find(({ name }) => name === node)?.state ?? "away";
        return `${id} was deleted but may still run on ${node}, which is ${state}`;
      }),
    ];
  });
}

function isOf({ resource }: FailureStatus, id: string): boolean {
  return withoutNumber(resource) === withoutNumber(id);
}

function isAway({ nodes }: ClusterStatus, node: string): boolean {
  return nodes.some(({ name, isOnline }) => name === node && !isOnline);
}

function outcomeOf({ outcome, reason }: FailureStatus): string {
  return `ended with '${outcome}'${reason === "" ? "" : ` (${reason})`}`;
}
