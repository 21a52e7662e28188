import { assert } from "../../../../base/index.ts";
import { KEPT_BY } from "../../model/index.ts";
import { isDisabled, topOf, withParents } from "../fact-queries.ts";
import type { Configured, Definition, Facts, Resource } from "../facts.ts";
import { type Draft, ROLE } from "../score.ts";
import { readCloneSettings, readSettings, wantsUnique } from "../values/resource-settings.ts";
import {
  canBeUnique,
  expandTemplate,
  hasStandards,
  resolveMeta,
  resolveUtilization,
} from "../values/resource-values.ts";
import { readFlag } from "../values/scalars.ts";
import { ANY_ROLE, type Reading, unmanage } from "./reading.ts";

/** Reads all resources of the configuration. A promotable clone that cannot promote is ignored. */
export function readResources(reading: Reading): void {
  const { cib, resources, byId } = reading;
  for (const definition of cib.resources) {
    const meta = definition.kind === "clone" ? resolveMeta(reading, [definition]) : {};
    const isWanted = readFlag(meta["promotable"], false);
    if (isWanted && !hasStandards(cib, definition, ["ocf"])) continue;
    resources.push(addResource(reading, definition, null));
  }
  // Sorting is stable: the order of definition decides where priorities are equal.
  resources.sort((a, b) => b.settings.priority - a.settings.priority);
  for (const resource of reading.primitives) {
    const container = byId.get(resource.meta["container"] ?? "");
    if (container === undefined || container === resource) continue;
    resource.container = container;
    container.contents = [...container.contents, resource];
  }
}

/** Adds one more instance to a clone; it is an orphan when all allowed instances are there. */
export function addInstance(reading: Reading, clone: Draft<Resource>): Resource {
  assert(clone.definition.kind === "clone", `instance of ${clone.id}, which is no clone`);
  const instance = addResource(reading, clone.definition.child, clone);
  clone.children = [...clone.children, instance];
  return instance;
}

/** Makes the facts of a resource, and of everything inside it, from its definition. */
export function addResource(
  reading: Reading,
  given: Definition,
  parent: Resource | null,
): Draft<Resource> {
  const { cib, nodes } = reading;
  const definition = given.kind === "primitive" ? expandTemplate(cib, given) : given;
  const primitive = definition.kind === "primitive" ? definition : null;
  const parents = parent === null ? [] : withParents(parent).map((each) => each.definition);
  const meta = resolveMeta(reading, [definition, ...parents], parent?.meta);
  const top = parent === null ? null : topOf(parent);
  const whole = top?.definition ?? definition;
  const mayDiffer = canBeUnique(cib, whole);
  const isUnique = whole.kind !== "clone" || (mayDiffer && wantsUnique(meta));
  const clone = given.kind === "clone" ? readCloneSettings(meta, nodes.length, mayDiffer) : null;
  if (clone !== null) {
    // Instances are slightly sticky, so that none moves without a reason.
    meta["resource-stickiness"] ??= "1";
    meta["globally-unique"] = String(isUnique);
  }
  const isFenceDevice = primitive?.agent.standard === "stonith";
  // An instance is added to its clone only when it is complete, so the count is its number.
  const number = top?.clone ? top.children.length : null;
  const resource = newResource({
    id: number === null ? definition.id : `${definition.id}:${number}`,
    baseId: definition.id,
    kind: definition.kind,
    definition,
    primitive,
    parent,
    children: [],
    container: null,
    contents: [],
    meta,
    settings: readSettings(meta, reading, isFenceDevice),
    clone,
    isFenceDevice,
    isUnique,
    utilization: resolveUtilization(reading, primitive),
  });
  resource.isOrphan = number !== null && number >= (top?.clone?.max ?? 0);
  applyManagement(reading, resource);
  resource.wanted = targetOf(resource);
  const { role, reason } = resource.wanted;
  if (role === ROLE.stopped) resource.reasons = [...resource.reasons, reason];
  reading.byId.set(resource.id, resource);
  if (primitive !== null) reading.primitives.push(resource);
  if (definition.kind === "group") {
    resource.children = definition.members.map((member) => addResource(reading, member, resource));
  }
  // Even with `clone-max=0` one instance is made, to hold the histories.
  while (clone && resource.children.length < Math.max(1, clone.max)) addInstance(reading, resource);
  return resource;
}

/** The role that `target-role` asks for, where that is less than the resource can have. */
export function targetOf(resource: Resource): Resource["wanted"] {
  if (!isDisabled(resource)) return ANY_ROLE;
  const reason = `it is disabled (meta attribute target-role=${resource.meta["target-role"]})`;
  return { role: resource.settings.targetRole, reason };
}

function newResource(own: Configured): Draft<Resource> {
  return {
    id: own.id,
    baseId: own.baseId,
    kind: own.kind,
    definition: own.definition,
    primitive: own.primitive,
    parent: own.parent,
    children: own.children,
    container: own.container,
    contents: own.contents,
    meta: own.meta,
    settings: own.settings,
    clone: own.clone,
    isFenceDevice: own.isFenceDevice,
    isUnique: own.isUnique,
    utilization: own.utilization,
    historyId: null,
    isOrphan: false,
    role: ROLE.stopped,
    runningOn: [],
    knownOn: [],
    wanted: ANY_ROLE,
    isManaged: true,
    isInMaintenance: false,
    isBlocked: false,
    reasons: [],
    isFailed: false,
    needsStop: false,
    isFailureIgnored: false,
    failures: [],
    isStartPending: false,
    pending: null,
    migration: null,
    leftBehindOn: [],
    lock: null,
    demands: [],
    bans: [],
    pinnedTo: [],
    locations: [],
    sticksTo: null,
    asDependent: [],
    asPrimary: [],
  };
}

const IN_MAINTENANCE = "in maintenance (meta attribute maintenance)";
const NOT_MANAGED = "not managed (meta attribute is-managed)";

function applyManagement({ options }: Facts, resource: Draft<Resource>): void {
  const { meta, parent } = resource;
  const isInMaintenance = readFlag(meta["maintenance"], false);
  if (!readFlag(meta["is-managed"], true)) unmanage(resource, `it is ${NOT_MANAGED}`);
  if (isInMaintenance) unmanage(resource, `it is ${IN_MAINTENANCE}`);
  if (options.isInMaintenance) unmanage(resource, KEPT_BY.maintenance);
  resource.isInMaintenance = isInMaintenance || options.isInMaintenance;
  // An unmanaged group or clone is left alone as a whole, and so are its parts.
  if (!resource.isManaged || parent === null || parent.isManaged) return;
  const state = parent.isInMaintenance ? IN_MAINTENANCE : NOT_MANAGED;
  unmanage(resource, `its ${parent.kind} ${parent.baseId} is ${state}`);
  resource.isInMaintenance = parent.isInMaintenance;
}
