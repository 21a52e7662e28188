import { INFINITY_SCORE, KEPT_BY, renderScore } from "../../model/index.ts";
import { type Assigned, scoreOn } from "../assignment.ts";
import { isAvailable, namesOf } from "../fact-questions.ts";
import { type Copy, type Node, type Resource, WHY_REMOVED } from "../facts.ts";
import { shownId } from "./activity.ts";
import { causesAgainst, causesFor, isPossible, siblingOn } from "./place-causes.ts";

/** Reason why none of the nodes will do. */
export function whyNowhere(state: Assigned, resource: Resource): string {
  const { options, nodes } = state.facts;
  if (options.stopsAllResources) return KEPT_BY.stopAll;
  if (resource.isOrphan) return WHY_REMOVED;
  const reasons = nodes.map(
    (node) => whyNot(state, { resource, node }) || "its score is below zero",
  );
  const words = [...new Set(reasons)].map((why) => {
    const names = namesOf(nodes.filter((_node, index) => reasons[index] === why));
    const listed = [names.slice(0, -1).join(", "), names.at(-1)].filter(Boolean).join(" or ");
    return `not on ${listed}, because ${why}`;
  });
  return words.join("; ") || "there are no nodes";
}

/** Reason why a resource moves: what speaks against its node, or else for the new one. */
export function whyElsewhere(
  state: Assigned,
  resource: Resource,
  [from, to]: readonly [Node, Node],
): string {
  const against = whyNot(state, { resource, node: from });
  if (against !== "") return against;
  const isThereToo = resource.runningOn.includes(to);
  return isThereToo ? "it is active on both nodes" : whyHere(state, { resource, node: to });
}

/** Reason why a resource got its node. */
export function whyHere(state: Assigned, copy: Copy): string {
  const { resource, node: target } = copy;
  const { nodes, options } = state.facts;
  const others = nodes.filter((node) => node !== target).map((node) => ({ resource, node }));
  const liked = causesFor(state, copy)
    .map(({ text }) => text)
    .join(", ");
  if (others.length > 0 && others.every((other) => siblingOn(state, other))) {
    return liked || "each node gets an instance";
  }
  const excluded = others.map((other) => whyNotNamed(state, other));
  if (others.length > 0 && !excluded.includes("")) return [...new Set(excluded)].join("; ");
  if (liked !== "") return liked;
  if (resource.runningOn.includes(target)) return "nothing makes it move";
  const scoreAt = ({ node }: Copy) => scoreOn(state.assignment.of(resource).scores, node) ?? 0;
  const usable = others.filter((other) => isAvailable(other.node) && scoreAt(other) >= 0);
  if (usable.length > 0 && usable.every((other) => scoreAt(other) < scoreAt(copy))) {
    const score = renderScore(scoreAt(copy));
    return `the resources colocated with it prefer ${target.name} (score ${score})`;
  }
  if (options.placementStrategy === "balanced" && resource.utilization.size > 0) {
    return `${target.name} has more capacity left`;
  }
  if (resource.runningOn.length > 0) {
    return `${target.name} has less to run, and nothing keeps it (resource-stickiness is 0)`;
  }
  return resource.parent === null ? "all nodes are equal" : "it follows its group or clone";
}

/** Reason why a node will not do; empty when it would. */
function whyNot(state: Assigned, copy: Copy): string {
  const { resource, node } = copy;
  if (isPossible(state, copy)) return "";
  const causes = causesAgainst(state, copy).map(({ text }) => text);
  if (causes.length > 0) return causes.join(", and ");
  return resource.asPrimary
    .filter(({ score }) => score >= INFINITY_SCORE)
    .filter(({ dependent }) => (scoreOn(state.assignment.of(dependent).scores, node) ?? 0) < 0)
    .map((x) => `${shownId(x.dependent)}, which must run beside it, cannot run on ${node.name}`)
    .join(", and ");
}

/** The reason of `whyNot`; it names the node where the words alone do not. */
function whyNotNamed(state: Assigned, copy: Copy): string {
  const why = whyNot(state, copy);
  // The name of a node inside of an id does not say that the words are about it.
  const words = why.split(/[\s(),;:]+/);
  const isClear = why === "" || state.facts.nodes.some(({ name }) => words.includes(name));
  return isClear ? why : `not on ${copy.node.name}, because ${why}`;
}
