/** Ping resources: they set a node attribute according to how many hosts answer. */
import { type Cib, listPrimitives, type ResourceId } from "../../../agent/core/model/index.ts";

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
