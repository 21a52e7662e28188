import type { Decision, ResourceState, Transition } from "../../model/index.ts";
import { isProbeOf } from "./promote-after-probes.ts";

/**
 * A summary of a plan, for the log and the timeline: `move virtual_ip, move webserver`. `before` is
 * what the plan before it knew of the resources.
 */
export function wordsOfDecisions(
  { actions, decisions }: Pick<Transition, "actions" | "decisions">,
  before: readonly Pick<ResourceState, "resource" | "activeOn">[],
): string {
  const ranThere = ({ resource, to }: Decision): boolean =>
    before.some((one) => one.resource === resource && one.activeOn.some((node) => node === to));
  // After a cleanup nothing is known of a resource that runs: it is probed, not started.
  const isLookedAt = (decision: Decision): boolean =>
    ranThere(decision) && actions.some((action) => isProbeOf(action, decision.resource ?? ""));
  return decisions
    .filter(({ what }) => what !== "leave")
    .filter((decision) => decision.what !== "start" || !isLookedAt(decision))
    .map(({ what, resource, from }) => `${what} ${resource ?? from ?? ""}`.trim())
    .join(", ");
}
