import { holdCost, idleClients } from "./connection-figures.ts";
import { drainCost } from "./drain-figures.ts";
import { coldStart, cpuLoad, guide, idleCost, loadCost, statusTime } from "./figures.ts";
import { powerCut, reboot, watchdogReset } from "./kernel-faults.ts";
import {
  fullCut,
  heartbeatCut,
  ownerCutOff,
  ownerDeaf,
  ownerUnheard,
  partition,
} from "./network-faults.ts";
import { agentHang, apiDown, bgpdKilled, probeClosed } from "./path-faults.ts";
import {
  addressRemoved,
  agentCrash,
  bothAgentsHang,
  brokenConfig,
  hostCrash,
  httpdCrash,
  switchover,
} from "./process-faults.ts";
import type { Scenario } from "./scenario.ts";
import {
  answersErrors,
  clientsDropped,
  portClosed,
  routeLost,
  standbyClosed,
} from "./service-faults.ts";

export { type DrillContext, limitFor, type Parts, prepareRun } from "./context.ts";
export { undoLeftovers } from "./leftovers.ts";
export { NETWORK_SCENARIOS } from "./path-faults.ts";
export type { Deed, FaultScenario, FigureScenario, Mark, Scenario } from "./scenario.ts";

/** Run when none is named, in this order. */
export const DEFAULT_SCENARIOS: readonly string[] = [
  "switchover",
  "httpd-crash",
  "address-removed",
  "agent-crash",
  "both-agents-hang",
  "host-crash",
  "heartbeat-cut",
  "partition",
  "port-closed",
  "standby-closed",
];

/** All scenarios by the name that `--scenario` takes. */
export const SCENARIOS: Readonly<Record<string, Scenario>> = {
  switchover,
  "httpd-crash": httpdCrash,
  "address-removed": addressRemoved,
  "agent-crash": agentCrash,
  "both-agents-hang": bothAgentsHang,
  "host-crash": hostCrash,
  "heartbeat-cut": heartbeatCut,
  partition,
  "port-closed": portClosed,
  "standby-closed": standbyClosed,
  "agent-hang": agentHang,
  "clients-dropped": clientsDropped,
  "answers-503": answersErrors,
  "route-lost": routeLost,
  "owner-unheard": ownerUnheard,
  "owner-deaf": ownerDeaf,
  "full-cut": fullCut,
  "owner-cut-off": ownerCutOff,
  "bgpd-killed": bgpdKilled,
  "probe-closed": probeClosed,
  "api-down": apiDown,
  "watchdog-reset": watchdogReset,
  reboot,
  "power-cut": powerCut,
  "broken-config": brokenConfig,
  "cold-start": coldStart,
  "cpu-load": cpuLoad,
  "idle-cost": idleCost,
  "load-cost": loadCost,
  "drain-cost": drainCost,
  "hold-cost": holdCost,
  "idle-clients": idleClients,
  "status-time": statusTime,
  guide,
};
