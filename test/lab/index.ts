export { Client } from "./client.ts";
export { monotonicMs, pause, wallToMonotonicMs } from "./clock.ts";
export { MOCK_WATCHDOG, type MockWatchdogs, openMockWatchdogs } from "./devices/mock-watchdogs.ts";
export { openPowerSwitches, type PowerSwitches } from "./devices/power-switches.ts";
export {
  GUIDE_COMMANDS,
  orderedCommands,
  type ServerName,
  VIRTUAL_IP,
  warmCommands,
} from "./guide-commands.ts";
export { Host, type HostLink } from "./host.ts";
export { guideHosts, type HostOptions, Lab, type LabOptions, openLab } from "./lab.ts";
export { ordinaryUser } from "./ordinary-user.ts";
export type { HostProcess } from "./processes.ts";
export { repositoryRoot } from "./repository-root.ts";
export {
  isErrno,
  killGroup,
  killQuietly,
  type RunOptions,
  type RunResult,
  runCommand,
  startCommand,
} from "./run-command.ts";
export { type ForeignLab, LABS_FOLDER, removeKeptLabs } from "./stale-labs.ts";
