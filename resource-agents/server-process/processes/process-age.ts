import { readText } from "../../host-checks/index.ts";

/** The kernel shows times of processes in hundredths of a second on every current Linux. */
const TICK_MS = 10;

/** Time for which the process has run; null when it has ended. */
export function findProcessAge(pid: number): number | null {
  const stat = readText(`/proc/${pid}/stat`);
  const ticks = Number(stat.slice(stat.lastIndexOf(")") + 2).split(" ")[19]);
  const upMs = Number(readText("/proc/uptime").split(" ")[0]) * 1000;
  return Number.isFinite(ticks) ? Math.max(upMs - ticks * TICK_MS, 0) : null;
}
