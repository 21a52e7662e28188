import { INFINITY_SCORE } from "../../model/index.ts";
import type { Candidate, Scores } from "../assignment.ts";
import { countsFor, discoveryOn, topOf, withParents } from "../fact-questions.ts";
import type { Facts, Resource } from "../facts.ts";
import { addScores } from "../score.ts";

/**
 * The scores that a resource has before colocations count: those of the nodes, of failures and
 * locks, of location constraints, and its stickiness. With `symmetric-cluster` off, only the nodes
 * that one of these names are candidates.
 */
export function ownScores(facts: Facts, resource: Resource): Scores {
  const { parent, sticksTo, settings } = resource;
  const bearers = withParents(resource);
  // A group gets its scores through its first member: the others follow that one.
  const follows =
    parent?.kind === "group" && parent.settings.colocatesMembers && parent.children[0] !== resource;
  const isExclusive = topOf(resource).locations.some(({ discovery }) => discovery === "exclusive");
  const scores: Candidate[] = [];
  for (const node of facts.nodes) {
    const isOut = !node.wasNeverSeen && (!node.isOnline || node.isLeaving);
    const known = isOut ? -INFINITY_SCORE : node.score;
    let score = facts.options.isSymmetric ? (resource.isOrphan ? known : node.score) : null;
    if (resource.pinnedTo.includes(node)) score = addScores(score ?? known, INFINITY_SCORE);
    for (const bearer of bearers) {
      if (bearer.bans.some((ban) => ban.node === node)) score = -INFINITY_SCORE;
      for (const location of bearer.locations) {
        const own = countsFor(resource, location) ? location.scores.get(node) : undefined;
        if (own !== undefined) {
          score = addScores(score ?? 0, follows && bearer !== resource ? 0 : own);
        }
      }
    }
    if (score === null) continue;
    if (node === sticksTo) score = addScores(score, settings.stickiness);
    // A resource that is probed only on certain nodes can run only there.
    if (isExclusive && discoveryOn(resource, node) !== "exclusive") score = -INFINITY_SCORE;
    scores.push({ node, score });
  }
  return scores;
}
