/** The needs and the result of locking lb-agent in memory, shared by the agent and the doctor. */
import { existsSync } from "node:fs";
import { join } from "node:path";

/** The first is the one that dnf needs on Enterprise Linux 8, which may have no other. */
const PYTHONS = ["/usr/libexec/platform-python", "/usr/bin/python3"];

/** The system's Python, which runs lb-memlock; null: it is not installed. */
export function findPython(): string | null {
  return PYTHONS.find((path) => existsSync(path)) ?? null;
}

/** The file in which the agent says why it is not kept in memory. Absent: it knows no reason. */
export function memoryProblemFile(runFolder: string): string {
  return join(runFolder, "memory-problem");
}
