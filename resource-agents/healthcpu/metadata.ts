import {
  describeParameter,
  type ResourceAgentMetadata,
  type ResourceAgentParameter,
} from "../contract.ts";
import { describeQuickActions, describeStateFile } from "../state-file.ts";

/** Parameters whose new value takes effect at the next monitor. */
export const HEALTH_CPU_RELOADABLE: readonly string[] = ["yellow_limit", "red_limit", "dampening"];

const PARAMETERS: readonly ResourceAgentParameter[] = [
  describeStateFile("state", ""),
  describeParameter("yellow_limit", "Idle percentage below which the node is yellow", {
    type: "integer",
    defaultValue: "50",
    longDescription: "Below this percentage of idle time the processors count as busy: yellow.",
  }),
  describeParameter("red_limit", "Idle percentage below which the node is red", {
    type: "integer",
    defaultValue: "10",
    longDescription: "Below this percentage of idle time the processors count as overloaded: red.",
  }),
  describeParameter("dampening", "Delay of a change", {
    defaultValue: "30s",
    longDescription:
      "A new colour is recorded once it has lasted this long, so that a short burst of load " +
      "moves nothing. A number of seconds, or one with ms, s or min.",
  }),
];

/** Metadata of ocf:pacemaker:HealthCPU; names and defaults are those of Pacemaker. */
export const HEALTH_CPU_METADATA: ResourceAgentMetadata = {
  standard: "ocf",
  provider: "pacemaker",
  type: "HealthCPU",
  version: "1.0",
  shortDescription: "Records whether the processors of this node are overloaded",
  longDescription:
    "Each monitor keeps the node attribute #health-cpu at green, yellow or red, based on the " +
    "idle time since the previous monitor. The property node-health-strategy decides what " +
    "happens to a red node.",
  parameters: PARAMETERS,
  actions: describeQuickActions(10_000),
};
