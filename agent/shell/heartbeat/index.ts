export { hostMonotonicMs, timeOfDay } from "./host-clock.ts";
export { openKernelAddresses, placeOf } from "./kernel-addresses.ts";
export { IpBatch } from "./lease-batch.ts";
export { openOutput, splitLines } from "./line-pipe.ts";
export { PacketTally } from "./packet-tally.ts";
export { PeerNeighbours } from "./peer-neighbours.ts";
export { REALTIME_COMMAND, requestRealtime, type Scheduling } from "./realtime.ts";
export { type LinkAddresses, openUdpLinks, type UdpLinks } from "./udp-links.ts";
export { stopWatchdog, WatchdogFeeder } from "./watchdog-feeder.ts";
