export type { Clock } from "./clock.ts";
export type { Disk, LostCib, NotedCib } from "./disk.ts";
export type { HoldNotices, KernelAddresses, KernelTalk, Watchdog } from "./kernel.ts";
export type { OperationReport, OperationRunner } from "./operation-runner.ts";
export type {
  AddressProber,
  DeepLooks,
  DrillFaults,
  FenceDevices,
  FileReader,
  MonitorTrials,
  OutsidePorts,
  Replies,
  ServiceProbes,
  Transport,
  WitnessStore,
} from "./outside.ts";
