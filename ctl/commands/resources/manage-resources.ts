/** `lbctl resource manage` and `enable`: they take effect whatever the defaults say. */

import {
  findResource,
  listResources,
  readBoolean,
  renderDuration,
} from "../../../agent/core/configuration/index.ts";
import {
  type Change,
  type Cib,
  type NameValues,
  primitivesOf,
  type Resource,
  type ResourceId,
  withContents,
} from "../../../agent/core/model/index.ts";
import { expandTags } from "../../named-resources.ts";
import type { Call } from "../call.ts";
import { expectPlaces } from "./expect-places.ts";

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
