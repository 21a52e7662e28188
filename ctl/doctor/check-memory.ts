/** Checks that lb-agent stays in memory when the host runs short of it. */
import type { Finding } from "../../agent/core/model/index.ts";
import { readText } from "../../resource-agents/host-checks/index.ts";
import { findPython, memoryProblemFile } from "../../resource-agents/host-checks/memory-lock.ts";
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
