import { KEPT_BY, type PlaceCause, type ResourceExplanation } from "../../model/index.ts";
import { ROLE_REASON, scoreOn } from "../assignment.ts";
import { namesOf, quorumPolicy, renderRole } from "../fact-questions.ts";
import type { Resource } from "../facts.ts";
import type { Plan } from "../order/order-actions.ts";
import { ROLE, type Role } from "../role.ts";
import { explainPromotion } from "./explain-promotion.ts";
import { cause, causesAgainst, causesFor, isPossible } from "./place-causes.ts";

/** Explains why every primitive and instance is where it is, with everything that affects it. */
export function describeExplanations(plan: Plan): readonly ResourceExplanation[] {
  const shown = plan.facts.primitives.filter((each) => !each.isOrphan || each.runningOn.length > 0);
  return shown.map((resource) => {
    const place = plan.assignment.of(resource);
    const word = (role: Role) => (role <= ROLE.stopped ? "Stopped" : renderRole(resource, role));
    const promotion = explainPromotion(plan, resource);
    return {
      resource: resource.id,
      baseId: resource.baseId,
      activeOn: namesOf(resource.runningOn),
      goesTo: place.role === ROLE.stopped ? null : (place.node?.name ?? null),
      role: word(resource.role),
      nextRole: word(place.role),
      isManaged: resource.isManaged,
      heldBy: listHolders(plan, resource),
      waitsFor: listWaits(plan, resource),
      places: plan.facts.nodes.map((node) => ({
        node: node.name,
        isPossible: isPossible(plan, { resource, node }),
        score: scoreOn(place.scores, node),
        speaksFor: causesFor(plan, { resource, node }),
        speaksAgainst: causesAgainst(plan, { resource, node }),
      })),
      ...(promotion && { promotion }),
    };
  });
}

function listHolders({ facts, assignment }: Plan, resource: Resource): readonly PlaceCause[] {
  const { options, hasFenceDevice } = facts;
  const causes = resource.reasons.map((text) => cause("configuration", text));
  const policy = quorumPolicy(facts);
  if (options.stopsAllResources) {
    causes.push(cause("property", KEPT_BY.stopAll, "stop-all-resources"));
  }
  if (policy !== "ignore") {
    const text = `there is no quorum (no-quorum-policy=${policy})`;
    causes.push(cause("property", text, "no-quorum-policy"));
  }
  if (options.isFencingEnabled && !hasFenceDevice) {
    causes.push(cause("property", KEPT_BY.noFenceDevice, "stonith-enabled"));
  }
  const { role, reason } = assignment.of(resource);
  // The reason why it is not managed is among those above.
  const isSaid = ["", ROLE_REASON.noNode, ROLE_REASON.unmanaged].includes(reason);
  return role === ROLE.stopped && !isSaid ? [...causes, cause("configuration", reason)] : causes;
}

/** Actions that are needed and cannot be done, and why. */
function listWaits({ actionsOf, assignment }: Plan, resource: Resource): readonly string[] {
  const place = assignment.of(resource);
  const isMissing = place.role > ROLE.stopped && resource.runningOn.length === 0;
  const waits = actionsOf(resource).filter(
    ({ task, node, reason, isRunnable, isPoint, isOptional }) => {
      if (isRunnable || isPoint || node === null || reason === "") return false;
      // A start that cannot be done counts as optional, so that nothing is stopped for it.
      return !isOptional || (isMissing && task === "start" && node === place.node);
    },
  );
  const texts = waits.map(({ task, node, reason }) => `${task} on ${node?.name}: ${reason}`);
  return texts.filter((text, index) => texts.indexOf(text) === index);
}
