/** Ping resources: they set a node attribute according to how many hosts answer. */
import {
  type Cib,
  type Condition,
  type LocationRule,
  listPrimitives,
  type ResourceId,
  type Rule,
} from "../model/index.ts";

const AGENTS: ReadonlySet<string> = new Set(["ping", "pingd"]);
/** The attribute that a ping resource sets by default. */
export const PING_ATTRIBUTE = "pingd";

/** One ping resource, its attribute and the hosts that it pings. */
export interface Ping {
  readonly id: ResourceId;
  readonly attribute: string;
  /** As written in the configuration; "": not set. */
  readonly hosts: string;
  /** The value of the attribute while all hosts answer. */
  readonly valueMax: number;
}

/** The ping resources of a configuration. */
export function listPings(cib: Cib): readonly Ping[] {
  return listPrimitives(cib)
    .filter(({ agent }) => AGENTS.has(agent.type))
    .map(({ id, parameters }) => {
      const hosts = parameters["host_list"] ?? "";
      const count = hosts.split(/\s+/).filter((host) => host !== "").length;
      return {
        id,
        attribute: parameters["name"] ?? PING_ATTRIBUTE,
        hosts,
        valueMax: count * Number(parameters["multiplier"] ?? 1),
      };
    });
}

/** Names of attributes that can be set; each once. */
export function listRuleAttributes({ rule, score }: LocationRule): readonly string[] {
  const scored = typeof score === "number" ? [] : [score.attribute];
  return [...new Set([...conditionsOf(rule), ...scored])].filter((name) => !name.startsWith("#"));
}

function conditionsOf({ conditions }: Rule): readonly string[] {
  return conditions.flatMap((condition: Condition): readonly string[] => {
    if (condition.kind === "rule") return conditionsOf(condition);
    return condition.kind === "attribute" ? [condition.attribute] : [];
  });
}
