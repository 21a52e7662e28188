import type { ActiveRole, ImpliedAction } from "../../model/index.ts";
import { renderRole } from "../fact-questions.ts";
import type { Copy, Entry, Facts, Node, Resource } from "../facts.ts";
import { memo } from "../memo.ts";
import type { Plan } from "../order/order-actions.ts";
import { ROLE } from "../role.ts";

/** The state of the cluster before a plan, or after it. */
export interface Activity {
  /** The nodes on which a primitive is active, with its role there. */
  readonly rolesOf: (resource: Resource) => ReadonlyMap<Node, ActiveRole>;
  /** Nodes on which the plan has started or stopped it, or changed its role: failures are over. */
  readonly renewedOn: (resource: Resource) => readonly Node[];
  /** Nodes that have been fenced or have left. */
  readonly gone: readonly Node[];
  readonly implied: readonly ImpliedAction[];
}

const UNDER_WAY: Readonly<Record<string, ActiveRole>> = {
  start: "Starting",
  stop: "Stopping",
  promote: "Promoting",
  demote: "Demoting",
  migrate_to: "Migrating",
  migrate_from: "Migrating",
};

/** Operations after which a failure is over: the next plan would find a success after it. */
const RENEWING: readonly string[] = ["start", "stop", "promote", "demote"];

export const PRESENT: Activity = {
  rolesOf: (resource) => rolesAs(resource, UNDER_WAY[resource.pending?.task ?? ""]),
  renewedOn: () => [],
  gone: [],
  implied: [],
};

/** The state when everything in a plan has succeeded, and what is under way now has ended. */
export function carryOut({ facts, inputs }: Plan): Activity {
  const rolesOf = memo(rolesAs);
  const renewedOn = memo((_resource: Resource): Node[] => []);
  const lasting = listLastingStarts(facts);
  const gone: Node[] = [];
  const implied: ImpliedAction[] = [];
  for (const { resource, node, task, fencing, isPoint } of inputs.keys()) {
    if (node === null) continue;
    const isFenced = fencing !== null && fencing.method !== "on";
    if (isFenced || task === "do_shutdown") gone.push(node);
    if (isFenced) for (const each of facts.primitives) rolesOf(each).delete(node);
    if (resource?.kind !== "primitive") continue;
    const starts = task === "start" || task === "migrate_from";
    if (
      starts ||
      (task === "stop" && lasting.some((x) => x.resource === resource && x.node === node))
    ) {
      rolesOf(resource).set(node, renderRole(resource, ROLE.started));
    } else if (task === "stop") rolesOf(resource).delete(node);
    else if (task === "promote") rolesOf(resource).set(node, "Promoted");
    else if (task === "demote") rolesOf(resource).set(node, "Unpromoted");
    if (RENEWING.includes(task)) renewedOn(resource).push(node);
    if (isPoint && (task === "start" || task === "stop" || task === "demote")) {
      implied.push({ operation: task, resource: shownId(resource), node: node.name });
    }
  }
  return { rolesOf, renewedOn, gone, implied };
}

/** The id under which people know an instance: its number matters only where instances differ. */
export function shownId({ isUnique, id, baseId }: Resource): string {
  return isUnique ? id : baseId;
}

function rolesAs(
  resource: Resource,
  word = renderRole(resource, resource.role),
): Map<Node, ActiveRole> {
  return new Map(resource.runningOn.map((node) => [node, word]));
}

/** Stands in simulated histories of Pacemaker where a real one names the controller. */
const SIMULATED = /^-?\d+:(?!-1:)-?\d+:\d+:x{8}-/;

/**
 * In a history of Pacemaker a start under way that has no call id yet stays under way whatever is
 * done meanwhile: only its own result replaces it, or what the same controller did later.
 */
function listLastingStarts({ histories }: Facts): readonly Copy[] {
  const isLasting = (entry: Entry): boolean => {
    const { callId, pacemaker } = entry.record;
    const isOpen = entry.task === "start" && callId < 0 && entry.isUnderWay;
    return isOpen && pacemaker !== undefined && !SIMULATED.test(pacemaker.transitionKey ?? "");
  };
  return histories.filter(({ entries }) => entries.some(isLasting));
}
