import {
  type Change,
  type ChangeOf,
  type Cib,
  type LastChange,
  listPrimitives,
  type NodeName,
  type Problem,
  renderProblem,
} from "../../model/index.ts";
import { checkCib } from "../check/check-cib.ts";
import { hasSameContent, nextVersion, parseCib } from "../parse-cib.ts";
import { readBoolean } from "../value-types.ts";
import {
  addColocation,
  addColocationSets,
  addLocation,
  addLocationRule,
  addOrder,
  addOrderSets,
  addRule,
  deleteConstraints,
  removeFromOrders,
} from "./change-constraints.ts";
import {
  cloneResource,
  createTag,
  deleteTags,
  groupResources,
  uncloneResource,
  ungroupResources,
  updateTag,
} from "./change-groups.ts";
import { banResource, clearResource, moveResource } from "./change-placement.ts";
import {
  addOperation,
  createResource,
  deleteResource,
  removeOperation,
  setResourceMeta,
  updateResource,
} from "./change-resources.ts";
import {
  addFencingLevel,
  addRecipient,
  createAlert,
  createDefaultSet,
  deleteAlerts,
  deleteDefaultSets,
  deleteRecipients,
  removeFencingLevels,
  setNodeAttributes,
  setNodeUtilization,
  setOperationDefaults,
  setProperties,
  setResourceDefaults,
  setResourceUtilization,
  updateAlert,
  updateDefaultSet,
  updateRecipient,
} from "./change-values.ts";
import { type Edit, edited, refuse } from "./edit.ts";

/** Context of a change: who asked for it and when, and the names of the cluster's nodes. */
export interface ChangeContext {
  readonly stamp: LastChange;
  readonly nodes: readonly NodeName[];
}

/** The new configuration with lines for the person, or every reason why there is none. */
export type ChangeResult =
  | { readonly kind: "changed"; readonly cib: Cib; readonly notes: readonly string[] }
  | { readonly kind: "refused"; readonly problems: readonly Problem[] };

type Apply<Kind extends Change["kind"]> = (
  cib: Cib,
  change: ChangeOf<Kind>,
  nodes: readonly NodeName[],
) => Edit;

const APPLY: { readonly [Kind in Change["kind"]]: Apply<Kind> } = {
  setProperties,
  setResourceDefaults,
  setOperationDefaults,
  createDefaultSet,
  updateDefaultSet,
  deleteDefaultSets,
  setNodeAttributes,
  setNodeUtilization,
  createResource,
  updateResource,
  deleteResource,
  setResourceMeta,
  setResourceUtilization,
  addOperation,
  removeOperation,
  groupResources,
  ungroupResources,
  cloneResource,
  uncloneResource,
  moveResource,
  banResource,
  clearResource,
  addLocation,
  addLocationRule,
  addRule,
  addColocation,
  addColocationSets,
  addOrder,
  addOrderSets,
  removeFromOrders,
  deleteConstraints,
  createTag,
  updateTag,
  deleteTags,
  addFencingLevel,
  removeFencingLevels,
  createAlert,
  updateAlert,
  deleteAlerts,
  addRecipient,
  updateRecipient,
  deleteRecipients,
  replaceConfiguration,
  // These two only say how long the other changes last.
  awaitConfirmation: (cib) => edited(cib),
  confirmChanges: (cib) => edited(cib),
};

/** The note for changes without effect; the CIB then stays as it was, including its version. */
export const NOTHING_CHANGED = "Nothing changed: the configuration is already like that";

/**
 * Applies changes in their order: all or none. The result passes `checkCib` whole, except for
 * problems that were there before, which must not stop an operator from, say, putting a node in
 * standby; they become notes. Raises the epoch by one, sets `numUpdates` to 0 and remembers the old
 * stamp.
 */
export function applyChanges(
  cib: Cib,
  changes: readonly Change[],
  context: ChangeContext,
): ChangeResult {
  const edit = editCib(cib, changes, context.nodes);
  // Only a CIB that can be read back from the disk may get there, whoever asked for it.
  const shape = parseCib(edit.cib);
  if (shape.kind === "damaged") {
    return { kind: "refused", problems: withoutRepeats([...edit.problems, ...shape.problems]) };
  }
  // A configuration that is replaced as a whole has to be right as a whole.
  const isReplaced = changes.some(({ kind }) => kind === "replaceConfiguration");
  const before = isReplaced ? [] : checkCib(cib, context.nodes);
  const old = new Set(before.map(renderProblem));
  const found = checkCib(edit.cib, context.nodes);
  const problems = withoutRepeats([
    ...edit.problems,
    ...found.filter((problem) => !old.has(renderProblem(problem))),
  ]);
  if (problems.length > 0) return { kind: "refused", problems };
  const warnings = found.map((problem) => `Warning: ${renderProblem(problem)} (as before)`);
  if (hasSameContent(cib, edit.cib)) {
    const notes = edit.notes.length > 0 ? edit.notes : [NOTHING_CHANGED];
    return { kind: "changed", cib, notes: [...notes, ...warnings] };
  }
  const next = nextVersion(edit.cib, cib, context.stamp);
  return { kind: "changed", cib: next, notes: [...edit.notes, ...warnings] };
}

/**
 * Applies the changes in their order and reports only their own problems: the result is not checked
 * and keeps the version. This costs a small part of `applyChanges`.
 */
export function editCib(cib: Cib, changes: readonly Change[], nodes: readonly NodeName[]): Edit {
  return changes.reduce<Edit>((before, change) => {
    const after = applierOf(change.kind)(before.cib, change, nodes);
    return {
      cib: after.cib,
      notes: [...before.notes, ...after.notes],
      problems: [...before.problems, ...after.problems],
    };
  }, edited(cib));
}

function applierOf<Kind extends Change["kind"]>(kind: Kind): Apply<Kind> {
  return APPLY[kind];
}

// The new CIB comes from outside in one piece, so its shape is checked before its meaning.
function replaceConfiguration(cib: Cib, { cib: given }: ChangeOf<"replaceConfiguration">): Edit {
  const parsed = parseCib(given);
  if (parsed.kind === "damaged") return refuse(cib, ...parsed.problems);
  const isSame = hasSameContent(cib, parsed.cib);
  return edited(
    parsed.cib,
    isSame ? [] : ["The configuration is replaced", ...listRemoved(cib, parsed.cib)],
  );
}

/** A line for each kind of thing that the new configuration lacks: it is easily overlooked. */
function listRemoved(before: Cib, after: Cib): readonly string[] {
  const nodesIn = (mode: string) => (cib: Cib) =>
    cib.nodes.flatMap(({ name, attributes }) => (readBoolean(attributes, mode, false) ? name : []));
  const kinds: Readonly<Record<string, (cib: Cib) => readonly string[]>> = {
    "standby of": nodesIn("standby"),
    "maintenance of": nodesIn("maintenance"),
    resources: (cib) => listPrimitives(cib).map(({ id }) => id),
    constraints: (cib) => cib.constraints.map(({ id }) => id),
    properties: (cib) => Object.keys(cib.properties),
    "resource defaults": (cib) => Object.keys(cib.resourceDefaults),
    "operation defaults": (cib) => Object.keys(cib.operationDefaults),
    alerts: (cib) => (cib.alerts ?? []).map(({ id }) => id),
  };
  return Object.entries(kinds).flatMap(([kind, namesIn]) => {
    const kept = new Set(namesIn(after));
    const gone = namesIn(before).filter((name) => !kept.has(name));
    return gone.length === 0 ? [] : `Removing the ${kind} ${gone.join(", ")}`;
  });
}

function withoutRepeats(problems: readonly Problem[]): readonly Problem[] {
  const byText = new Map(problems.map((problem) => [renderProblem(problem), problem]));
  return [...byText.values()];
}
