/** What a fence agent is good for, and what a reboot means to it. */
import { type FenceAgent, parameterOf } from "./describe-agent.ts";

const FOR_OPENSTACK = "it evacuates compute nodes of OpenStack, and switches nothing off";

/** Agents whose metadata look like those of a power switch, although they cannot replace one. */
const UNSUITED: ReadonlyMap<string, string> = new Map([
  ["fence_compute", FOR_OPENSTACK],
  ["fence_evacuate", FOR_OPENSTACK],
  ["fence_legacy", "it is a helper of Pacemaker for plugins of Linux-HA"],
  ["fence_watchdog", 'only Pacemaker can use it; use "lbctl stonith watchdog enable"'],
  [
    "fence_sbd",
    "it reports success even if no sbd daemon runs, and this cluster starts none; " +
      'use "lbctl stonith watchdog enable"',
  ],
]);

/** Why no device of this agent should be created; null: there is no such reason. */
export function whyUnsuited(agent: FenceAgent): string | null {
  const ofDisks =
    "it only takes disks from a node, which keeps its addresses and has to readmit itself; " +
    "use a power switch or a watchdog";
  return UNSUITED.get(agent.metadata.type) ?? (agent.isOnRunByTarget ? ofDisks : null);
}

/**
 * The way in which a device reboots a node.
 *
 * - `offAlone`: `on` would undo the fencing, or there is no such action.
 * - `reboot`: one action, which is the agent's `reboot` or `pcmk_reboot_action`.
 * - `offThenOn`: the fencing counts as soon as the node is off.
 */
export function chooseReboot(
  agent: FenceAgent,
  parameters: Readonly<Record<string, string>>,
): "offAlone" | "reboot" | "offThenOn" {
  const { able, isFabric } = agent;
  const given = parameters["pcmk_reboot_action"] ?? "";
  if (given !== "" && given !== "reboot") return "reboot";
  if (able.has("off") && (isFabric || !able.has("reboot"))) return "offAlone";
  // Many devices confirm a cycle before the power is gone, so the cluster never chooses it itself.
  const method = parameters["method"] || parameterOf(agent, "method")?.defaultValue;
  const isOneAction = given === "reboot" || method?.toLowerCase() === "cycle";
  return !isOneAction && able.has("off") && able.has("on") ? "offThenOn" : "reboot";
}

/**
 * True when the device's `reboot` can replace `off`: fence_virtd answers once the guest is gone,
 * and starts it even if the node that asked has died. A guest that was off already needs the `on`.
 */
export function rebootsSafely(
  { metadata }: FenceAgent,
  parameters: Readonly<Record<string, string>>,
): boolean {
  const isOffTuned = Object.keys(parameters).some((name) => name.startsWith("pcmk_off_"));
  return !isOffTuned && ["fence_virt", "fence_xvm"].includes(metadata.type);
}

/** True when a reboot leaves the node off: no `on` may follow, whatever other devices get. */
export function leavesOff(
  agent: FenceAgent,
  parameters: Readonly<Record<string, string>>,
): boolean {
  const isChosen = parameters["pcmk_reboot_action"] === "off";
  return isChosen || agent.isFabric || chooseReboot(agent, parameters) === "offAlone";
}
