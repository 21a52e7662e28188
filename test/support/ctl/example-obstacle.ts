import { type Finding, findingOfObstacle } from "../../../agent/core/model/index.ts";

/** A finding of readiness that keeps a resource from starting, unless `more` says otherwise. */
export function exampleObstacle(
  resource: string,
  text: string,
  more: Partial<Finding> = {},
): Finding {
  const obstacle = { severity: "blocks", problem: text, remedy: "" } as const;
  return { ...findingOfObstacle("", resource, obstacle), ...more };
}
