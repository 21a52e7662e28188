/**
 * Parameters of every fence device that the cluster reads itself, by Pacemaker's names; the agent
 * gets none of them.
 */
import { describeParameter, type ResourceAgentParameter } from "../../contract.ts";

/** Actions whose name, time and attempts may differ from device to device. */
const DEVICE_ACTIONS = ["reboot", "off", "on", "list", "monitor", "status"] as const;

/** The actions that a fence agent can be told to take. */
export type DeviceAction = (typeof DEVICE_ACTIONS)[number];

const GENERAL: readonly ResourceAgentParameter[] = [
  describeParameter("priority", "Priority of the device", {
    type: "integer",
    defaultValue: "0",
    longDescription:
      "If a node has several devices, the one with the highest priority is tried first.",
  }),
  describeParameter("pcmk_host_map", "Names of nodes as the device knows them", {
    longDescription: "NODE:PORT, separated by semicolons, such as ip1:1;ip2:4.",
  }),
  describeParameter("pcmk_host_list", "Nodes that the device can fence", {
    longDescription: "Separated by commas or spaces.",
  }),
  describeParameter("pcmk_host_check", "How to find out which nodes the device can fence", {
    longDescription:
      "static-list (the two lists above), dynamic-list (the device is asked for its list), " +
      "status (it is asked for each node), or none (it can fence all). Without it: static-list " +
      "where a list is given, otherwise the first of the others that the agent supports.",
  }),
  describeParameter("pcmk_host_argument", "Parameter that names the node to the device", {
    longDescription: "none: the device fences only one node and is not given a name.",
  }),
  describeParameter("pcmk_delay_base", "Time before a node is fenced", {
    longDescription:
      "A duration such as 5s, or one for each node: ip1:0;ip2:5s. When two nodes fence each " +
      "other, the one with the longer delay survives.",
  }),
  describeParameter("pcmk_delay_max", "Longest delay before a node is fenced", {
    longDescription:
      "Fencing waits for a random time up to this value, and never less than pcmk_delay_base.",
  }),
  describeParameter("pcmk_action_limit", "Accepted: one action runs at a time", {
    type: "integer",
    defaultValue: "1",
    longDescription: "With two nodes, only one can be fenced at a time.",
  }),
  describeParameter("provides", "Accepted, as in older configurations", {
    longDescription: "It has no effect here: unfencing needs the meta attribute of this name.",
  }),
  describeParameter("stonith-timeout", "Time for an action of this device", {
    longDescription: "Overrides the property of the same name.",
  }),
];

const ALL: readonly ResourceAgentParameter[] = [
  ...GENERAL,
  ...DEVICE_ACTIONS.flatMap((action) => [
    describeParameter(`pcmk_${action}_action`, `Action that the agent is given for ${action}`, {
      defaultValue: action,
      isAdvanced: true,
      longDescription: "Some devices know the action by another name.",
    }),
    describeParameter(`pcmk_${action}_timeout`, `Time for ${action}`, {
      isAdvanced: true,
      longDescription: "Overrides stonith-timeout.",
    }),
    describeParameter(`pcmk_${action}_retries`, `Attempts at ${action}`, {
      type: "integer",
      defaultValue: "2",
      isAdvanced: true,
      longDescription: "Total number of attempts within the timeout of the action.",
    }),
  ]),
];

/** All these parameters. Users see only the long text, so it begins with the short one. */
export const CLUSTER_PARAMETERS = ALL.map((one): ResourceAgentParameter => {
  return { ...one, longDescription: `${one.shortDescription}. ${one.longDescription}` };
});

const NAMES = new Set(CLUSTER_PARAMETERS.map(({ name }) => name));

/** True for a parameter that the cluster reads, and the agent does not get. */
export function isClusterParameter(name: string): boolean {
  return NAMES.has(name) || name.startsWith("pcmk_") || name.startsWith("crm_feature_set");
}
