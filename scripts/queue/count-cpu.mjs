// Counts the processor time of a part in a control group of its own. Unlike the shell's `times`,
// that includes daemons and the hosts of a lab, for which nobody waits.
import { existsSync, mkdtempSync, readdirSync, readFileSync, rmdirSync } from "node:fs";
import { join } from "node:path";

const ROOT = "/sys/fs/cgroup";
const busyGroups = [];

/** Null without root or control groups. A process joins by writing its id to the file `procs`. */
export function openCpuCounter() {
  try {
    const folder = mkdtempSync(join(findOwnGroup(), "lb-part-"));
    return { procs: join(folder, "cgroup.procs"), close: () => close(folder) };
  } catch {
    return null;
  }
}

/**
 * `cpuacct` of version 1 also follows hosts with systemd, which leave the unified group. It is not
 * used where it is mounted with `cpu`: a new group of `cpu` has no budget for real-time priority.
 */
function findOwnGroup() {
  const groups = readFileSync("/proc/self/cgroup", "utf8");
  const accounting = /^\d+:cpuacct:(.*)/m.exec(groups)?.[1];
  if (accounting !== undefined) return join(ROOT, "cpuacct", accounting);
  const unified = existsSync(join(ROOT, "cgroup.procs")) ? ROOT : join(ROOT, "unified");
  return join(unified, /^0::(.*)/m.exec(groups)[1]);
}

/** Returns the seconds. */
function close(folder) {
  const usage = join(folder, "cpuacct.usage");
  const seconds = existsSync(usage)
    ? Number(readFileSync(usage, "utf8")) / 1e9
    : Number(/^usage_usec (\d+)/m.exec(readFileSync(join(folder, "cpu.stat"), "utf8"))?.[1]) / 1e6;
  removeGroup(folder);
  return seconds;
}

/** The hosts of a lab may outlive their part for a moment, and keep the group until the run ends. */
function removeGroup(folder) {
  if (tryRemoving(folder)) return;
  if (busyGroups.length === 0) process.on("exit", () => busyGroups.forEach(tryRemoving));
  busyGroups.push(folder);
}

function tryRemoving(folder) {
  try {
    for (const entry of readdirSync(folder, { withFileTypes: true })) {
      if (entry.isDirectory()) tryRemoving(join(folder, entry.name));
    }
    rmdirSync(folder);
    return true;
  } catch {
    return false;
  }
}
