import { type ResourceId, withoutNumber } from "../../../model/index.ts";
import { isClean, needsFencing, primitivesIn, topOf } from "../../fact-questions.ts";
import type { Node, Resource } from "../../facts.ts";
import type { Draft } from "../../memo.ts";
import { addInstance } from "../read-resources.ts";
import type { Reading } from "../reading.ts";

/**
 * The primitive that a history of a node belongs to; null when the configuration knows none. The
 * instances of an anonymous clone are all the same, so one is chosen that stands for the node: the
 * one that is active there already, or one that is active nowhere, or one more, an orphan.
 */
export function findInstance(reading: Reading, node: Node, id: ResourceId): Resource | null {
  const exact = reading.byId.get(id);
  const named = exact ?? reading.byId.get(`${withoutNumber(id)}:0`);
  if (named?.kind !== "primitive" || (named.isUnique && exact === undefined)) return null;
  if (topOf(named).isUnique) return named;
  const chosen: Draft<Resource> = chooseInstance(reading, node, named);
  if (chosen.id !== id) chosen.historyId = id;
  return chosen;
}

function chooseInstance(reading: Reading, node: Node, named: Resource): Resource {
  const clone = topOf(named);
  const found = searchInstances(clone, node, named);
  // An instance on a lost node must not keep another one from starting elsewhere without fencing.
  // With an instance for every node there is no such danger.
  const isInTheWay =
    !isClean(node) && !needsFencing(named) && clone.clone?.max !== reading.nodes.length;
  return found === null || isInTheWay ? memberOf(addInstance(reading, clone), named) : found;
}

function searchInstances(clone: Resource, node: Node, named: Resource): Resource | null {
  let free: Resource | null = null;
  let isTaken = false;
  for (const instance of clone.children) {
    const parts = primitivesIn(instance);
    const active = parts.find(({ runningOn }) => runningOn.length > 0)?.runningOn[0];
    const place = active ?? parts.find(({ pending }) => pending !== null)?.pending?.node;
    const member = memberOf(instance, named);
    if (place === undefined && !instance.isBlocked) free ??= member;
    if (place !== node) continue;
    if (member.runningOn.length === 0) return member;
    // This very member is active there already: another copy would be a surplus one.
    isTaken = true;
  }
  return isTaken ? null : free;
}

function memberOf(instance: Resource, { baseId }: Resource): Resource {
  return instance.children.find((member) => member.baseId === baseId) ?? instance;
}
