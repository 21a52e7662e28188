import {
  type ClusterStatus,
  type DiskFacts,
  type HostFacts,
  type NicFacts,
  renderBytes,
} from "../../../agent/core/model/index.ts";
import { counted, titled } from "../listing.ts";

const MBPS_OF_GBPS = 1000;

/** Load and usage of the hosts, in two lines each. A host without these facts is left out. */
export function hostsSection({ nodes }: ClusterStatus): readonly string[] {
  // An agent of an older release sends no `host`.
  const lines = nodes.flatMap(({ name, host = null }) =>
    host === null ? [] : renderHost(name, host),
  );
  return titled("Hosts:", lines);
}

function renderHost(name: string, host: HostFacts): readonly string[] {
  const { memory, loadHundredths, processorCount, disks, nics } = host;
  const facts = [
    `memory ${renderUsed(memory.totalBytes, memory.availableBytes)}`,
    `load ${(loadHundredths / 100).toFixed(2)} on ${counted(processorCount, "processor")}`,
  ];
  const things = [...disks.map(renderDisk), ...nics.map(renderNic)];
  const second = things.length === 0 ? [] : [`    ${things.join(", ")}`];
  return [`  * ${name}: ${facts.join(", ")}`, ...second];
}

function renderDisk({ folder, totalBytes, freeBytes }: DiskFacts): string {
  return `disk ${folder} ${renderUsed(totalBytes, freeBytes)}`;
}

function renderNic({ name, isUp, speedMbps }: NicFacts): string {
  if (!isUp) return `${name} DOWN`;
  if (speedMbps === 0) return `${name} up`;
  const isFast = speedMbps >= MBPS_OF_GBPS;
  const speed = isFast ? `${speedMbps / MBPS_OF_GBPS} Gbit/s` : `${speedMbps} Mbit/s`;
  return `${name} up (${speed})`;
}

function renderUsed(totalBytes: number, leftBytes: number): string {
  const part = totalBytes === 0 ? 0 : 1 - leftBytes / totalBytes;
  return `${Math.round(part * 100)}% of ${renderBytes(totalBytes)} used`;
}
