/** Checks that lb-agent stays in memory when the host runs short of it. */
import { existsSync } from "node:fs";
import { join } from "node:path";
import type { Finding } from "../../agent/core/model/index.ts";
import { readText } from "../../linux/host-checks/index.ts";
import { findPython, memoryProblemFile } from "../../linux/host-checks/memory-lock.ts";
import type { DoctorFacts } from "./doctor-facts.ts";
import { doctorFinding } from "./doctor-finding.ts";

const MANUAL = "/usr/share/doc/lb-cluster/docs/reference/packages-and-files.md";

/** At most one finding. Without Python the cause is known before there is an agent. */
export function checkMemoryLock(
  { name: node, isDebian }: Pick<DoctorFacts, "name" | "isDebian">,
  runFolder: string,
  python = findPython(),
): readonly Finding[] {
  const found = (problem: string, fix: string): readonly Finding[] => [
    doctorFinding("memory-unlocked", {
      node,
      text: `lb-agent is not kept in memory: ${problem}`,
      fix,
    }),
  ];
  const problem = readText(memoryProblemFile(runFolder)).trim();
  if (python === null) {
    return found("Python 3 is not installed", `${isDebian ? "apt-get" : "dnf"} install python3`);
  }
  return problem === "" ? [] : found(problem, `read "Memory" in ${MANUAL}`);
}

/**
 * Finds an agent that an upgrade has left in `system.slice`, where its `MemoryMin` does not count.
 * systemd keeps a unit's control group while a process is in it, and lb-heartbeat outlives a
 * restart. `root` prefixes all paths, for tests.
 */
export function checkMemorySlice(node: string, pidFile: string, root = "/"): readonly Finding[] {
  const read = (path: string): string => readText(join(root, path)).trim();
  // Control groups version 1 have no protection that a slice could withhold.
  if (!existsSync(join(root, "/sys/fs/cgroup/cgroup.controllers"))) return [];
  const groups = read(`/proc/${Number(read(pidFile))}/cgroup`);
  // In a container, the path may begin with the group of the container.
  const slice = /^0::(.*\/system\.slice)\/lb-agent\.service$/m.exec(groups)?.[1];
  if (slice === undefined) return [];
  // The administrator may have protected that slice.
  if (!["", "0"].includes(read(`/sys/fs/cgroup${slice}/memory.min`))) return [];
  return [
    doctorFinding("memory-unlocked", {
      node,
      text: "lb-agent still runs in system.slice, where its memory is not protected",
      fix: "lbctl cluster stop && lbctl cluster start",
    }),
  ];
}
