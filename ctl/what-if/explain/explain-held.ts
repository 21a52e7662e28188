/** Remedies for a disabled, unmanaged or blocked resource, each aimed at the setting's owner. */

import { listResources, readBoolean } from "../../../agent/core/configuration/index.ts";
import {
  type Cib,
  type NameValues,
  type ResourceId,
  type ResourceState,
  type SchedulerInput,
  withContents,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { isSwitchedOn } from "../picture.ts";
import { remediesOfFailures } from "./explain-failures.ts";
import { type CausePlace, type Remedy, remedy } from "./explanation.ts";

/** A resource that may be held, and where it is active. */
export type HeldResource = Pick<
  ResourceState,
  "resource" | "activeOn" | "isDisabled" | "isManaged" | "isBlocked"
>;

/** The commands that would free it. Their effects call it `name`. */
export function remediesOfHold(
  facts: Pick<CausePlace, "input" | "readiness">,
  held: HeldResource,
  name = "it",
): readonly Remedy[] {
  const { input } = facts;
  const { resource } = held;
  return [
    ...(held.isDisabled ? enable(input.cib, resource, name) : []),
    ...(held.isManaged ? [] : manage(input, held, name)),
    ...(held.isBlocked ? remediesOfFailures({ ...facts, resource, node: null }, name) : []),
    ...ofCluster(input),
  ];
}

function enable(cib: Cib, resource: ResourceId, name: string): readonly Remedy[] {
  const disables = ({ "target-role": role = "Started" }: NameValues): boolean =>
    !/^(?:started|promoted|master)$/i.test(role);
  return ownersOf(cib, resource)
    .filter(({ meta }) => disables(meta))
    .map(({ id }) => ({
      command:
        id === null ? "lbctl resource defaults update target-role=" : `lbctl resource enable ${id}`,
      effect: `lets the cluster start ${name}`,
    }));
}

function manage(input: SchedulerInput, held: HeldResource, name: string): readonly Remedy[] {
  const { cib } = input;
  const remedies: Remedy[] = [];
  if (readBoolean(cib.properties, "maintenance-mode", false)) {
    const effect = "ends the maintenance of the whole cluster";
    remedies.push({ command: "lbctl property set maintenance-mode=false", effect });
  }
  for (const node of held.activeOn) {
    if (!isSwitchedOn(input, node, "maintenance")) continue;
    const effect = `lets the cluster manage ${node} again`;
    remedies.push({ command: `lbctl node unmaintenance ${node}`, effect });
  }
  const effect = `lets the cluster start, stop and monitor ${name} again`;
  for (const { id, meta } of ownersOf(cib, held.resource)) {
    const owner = id === null ? "lbctl resource defaults update" : `lbctl resource meta ${id}`;
    if (meta["is-managed"] !== undefined && !readBoolean(meta, "is-managed", false)) {
      const command = id === null ? `${owner} is-managed=` : `lbctl resource manage ${id}`;
      remedies.push({ command, effect });
    }
    if (readBoolean(meta, "maintenance", false)) {
      remedies.push({ command: `${owner} maintenance=`, effect });
    }
  }
  return remedies;
}

function ofCluster({ cib }: SchedulerInput): readonly Remedy[] {
  if (!readBoolean(cib.properties, "stop-all-resources", false)) return [];
  return [remedy("lbctl property set stop-all-resources=false", "lets resources run again")];
}

/** Owners of the meta attributes of a primitive, innermost first; id null: the defaults. */
function ownersOf(cib: Cib, resource: ResourceId): { id: ResourceId | null; meta: NameValues }[] {
  const own = withoutNumber(resource);
  const tree = listResources(cib)
    .filter((each) => withContents(each).some(({ id }) => id === own))
    .toReversed();
  const owners = tree.map(({ id, meta, metaSets = [] }) => ({
    id,
    // Every set counts, because only the scheduler can evaluate its rule. The suggested command
    // clears the name.
    meta: { ...Object.assign({}, ...metaSets.map(({ values }) => values)), ...meta },
  }));
  return [...owners, { id: null, meta: cib.resourceDefaults }];
}
