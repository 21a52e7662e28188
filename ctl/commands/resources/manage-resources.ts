/** The commands that enable, manage and delete resources. */
import {
  findResource,
  listResources,
  readBoolean,
  renderDuration,
} from "../../../agent/core/configuration/index.ts";
import {
  type Change,
  type Cib,
  type ClusterStatus,
  type FailureStatus,
  type NameValues,
  primitivesOf,
  type Resource,
  type ResourceId,
  type ResourceStatus,
  withContents,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { visibleLine } from "../../../base/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { CtlError, failed, orError } from "../../ctl-error.ts";
import { parseDelete } from "../../parse/parse-resource.ts";
import { belongsTo } from "../../render/render-resources.ts";
import { expandTags, nodesOf } from "../../unknown-name.ts";
import type { Keepers } from "../../what-if/index.ts";
import type { Call } from "../call.ts";
import { askKeepers, warnOfNoDevice } from "../step-aside.ts";
import { waitAndReport } from "../wait-until-stable.ts";

// `lbctl resource manage` and `enable`: they take effect whatever the defaults say.

/**
 * Lets the cluster start and stop these resources again, and ends their maintenance. The resources
 * around and inside them are managed too, as with pcs: a member of an unmanaged group would stay
 * unmanaged.
 */
export function manageResources(call: Call, given: readonly ResourceId[]): Promise<void> {
  return call.withAgent(async (agent) => {
    const cib = await agent.getCib();
    const named = expandTags(cib, given);
    const around = named.flatMap((id) => listAround(cib, id).map((each) => each.id));
    const outer = [...new Set([...named, ...around])];
    const inner = named.flatMap((id) => listUnmanagedIn(cib, id));
    const others = [...new Set(inner)].filter((id) => !outer.includes(id));
    const isManaged = readBoolean(cib.resourceDefaults, "is-managed", true);
    const isInMaintenance = readBoolean(cib.resourceDefaults, "maintenance", false);
    const values = {
      "is-managed": isManaged ? "" : "true",
      maintenance: isInMaintenance ? "false" : "",
    };
    const changes = [
      switchOn(outer, values),
      ...(others.length === 0 ? [] : [switchOn(others, { "is-managed": "", maintenance: "" })]),
      ...(call.has("monitor") ? switchMonitors(cib, named, { enabled: "" }) : []),
    ];
    await call.apply(agent, changes);
  });
}

/** Leaves these resources as they are; with `--monitor` their monitors stop as well. */
export function unmanageResources(call: Call, given: readonly ResourceId[]): Promise<void> {
  return call.withAgent(async (agent) => {
    const cib = await agent.getCib();
    const monitors = call.has("monitor")
      ? switchMonitors(cib, expandTags(cib, given), { enabled: "false" })
      : [];
    const changes = [switchOn(given, { "is-managed": "false" }), ...monitors];
    await call.apply(agent, changes);
  });
}

/**
 * Lets the cluster start these resources, and the ones that would keep them stopped: a clone and
 * the resource in it, as with pcs, and the group of a member.
 */
export function enableResources(call: Call, given: readonly ResourceId[]): Promise<void> {
  return call.withAgent(async (agent) => {
    const cib = await agent.getCib();
    const named = expandTags(cib, given);
    const others = named.flatMap((id) => listDisabledWith(cib, id));
    const ids = [...new Set([...named, ...others])];
    const role = isStopped(cib.resourceDefaults) ? "Started" : "";
    await call.apply(agent, [switchOn(ids, { "target-role": role })]);
    await expectPlaces(call, agent, given, { isRunning: true });
  });
}

/** Sets an option of all monitors of these resources and of those inside them. */
function switchMonitors(
  cib: Cib,
  ids: readonly ResourceId[],
  values: NameValues,
): readonly Change[] {
  const found = ids.flatMap((id) => findResource(cib, id) ?? []).flatMap(primitivesOf);
  return [...new Set(found)].flatMap(({ id, operations }): readonly Change[] => {
    const monitors = operations
      .filter(({ name }) => name === "monitor")
      .map((monitor) => ({
        name: monitor.name,
        options: {
          ...monitor.options,
          id: monitor.id,
          interval: renderDuration(monitor.intervalMs),
          ...(monitor.timeoutMs === null ? {} : { timeout: renderDuration(monitor.timeoutMs) }),
          ...values,
        },
      }));
    if (monitors.length === 0) return [];
    return [{ kind: "updateResource", id, parameters: {}, meta: {}, operations: monitors }];
  });
}

function switchOn(ids: readonly ResourceId[], values: NameValues): Change {
  return { kind: "setResourceMeta", ids, values };
}

function isStopped(meta: NameValues): boolean {
  return /^stopped$/i.test(meta["target-role"] ?? "");
}

/** The disabled ones among a resource, its group or clone, and its child if it is a clone. */
function listDisabledWith(cib: Cib, id: ResourceId): readonly ResourceId[] {
  const resource = findResource(cib, id);
  const inner = resource?.kind === "clone" ? [resource.child] : [];
  return [...listAround(cib, id), ...inner]
    .filter(({ meta }) => isStopped(meta))
    .map((each) => each.id);
}

/** The ones among a resource and its contents that set `is-managed` or `maintenance`. */
function listUnmanagedIn(cib: Cib, id: ResourceId): readonly ResourceId[] {
  const resource = findResource(cib, id);
  return (resource === null ? [] : withContents(resource))
    .filter(({ meta }) => meta["is-managed"] !== undefined || meta["maintenance"] !== undefined)
    .map((each) => each.id);
}

/** The resource, and the group and clone that contain it. */
function listAround(cib: Cib, id: ResourceId): readonly Resource[] {
  return listResources(cib).filter((each) => withContents(each).some((part) => part.id === id));
}

// `lbctl resource delete`: as with pcs, it waits until the deleted resources have stopped. A user
// who deletes a failed resource must learn where it may still run, because the cluster no longer
// looks after it.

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

// Checks at the end of `--wait`, as in pcs: started resources run, and stopped ones do not.

/** The place of a resource, in the sentence that pcs prints at the end of a `--wait`. */
export async function placeOf(agent: AgentClient, id: ResourceId) {
  const nodes = nodesOf(await agent.getStatus(), id);
  if (nodes.length > 0) {
    return { nodes, text: `Resource '${id}' is running on node ${nodes.join(", ")}.` };
  }
  const why = (await askKeepers(agent)).of(id);
  const text = `resource '${id}' is not running on any node${why === "" ? "" : `: ${why}`}`;
  return { nodes, text };
}

/** With `--wait`, throws for each resource, also of a named tag, that is not as it should be. */
export async function expectPlaces(
  call: Call,
  agent: AgentClient,
  names: readonly string[],
  { isRunning }: { readonly isRunning: boolean },
): Promise<void> {
  if (call.waitMs() === null) return;
  const ids = expandTags(await agent.getCib(), names);
  const places = await Promise.all(ids.map(async (id) => ({ id, ...(await placeOf(agent, id)) })));
  const wrong = places.filter(({ nodes }) => nodes.length > 0 !== isRunning);
  const lines = wrong.map(({ id, nodes, text }) => {
    const where = nodes.join(" and ");
    return isRunning ? text : `'${id}' still runs on ${where}; "lbctl explain ${id}" says why`;
  });
  if (lines.length > 0) throw failed(...lines);
}
