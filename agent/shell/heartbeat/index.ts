export { endGuard } from "../../../proto/guard-files.ts";
export { ArpNotices } from "./hold-notices.ts";
export { openAheadLink, openKernelAddresses, placeOf } from "./kernel-addresses.ts";
export { LeaseBatch } from "./lease-batch.ts";
export {
  hostMonotonicMs,
  openOutput,
  pauseOptimizer,
  REALTIME_COMMAND,
  requestRealtime,
  type Scheduling,
  timeOfDay,
} from "./own-process.ts";
export { PeerNeighbours } from "./peer-neighbours.ts";
export { RecordFile } from "./record-file.ts";
export { type LinkAddresses, openUdpLinks, PacketTally, type UdpLinks } from "./udp-links.ts";
export { UnattendedWatch } from "./unattended-watch.ts";
export { stopWatchdog, WatchdogFeeder } from "./watchdog-feeder.ts";
