import { type Finding, makeFinding } from "../../../agent/core/model/index.ts";

/** A finding of readiness that keeps a resource from starting, unless `more` says otherwise. */
export function exampleObstacle(
  resource: string,
  text: string,
  more: Partial<Finding> = {},
): Finding {
  return makeFinding("start-check", "failover", { resource, severity: "blocks", text, ...more });
}
