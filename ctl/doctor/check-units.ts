/** Finds servers that the cluster has started behind systemd's back. */

import type { Finding } from "../../agent/core/model/index.ts";
import { SERVER_UNITS } from "../../base/index.ts";
import { listFolder, readText, unitOfProcess } from "../../linux/host-checks/index.ts";
import { doctorFinding } from "./doctor-finding.ts";

/** The fields of /proc/PID/stat up to the parent, for a process that systemd has adopted. */
const DAEMON = /^\d+ \((.+)\) \S 1 /;

/** One finding for each kind of server that runs in the unit of the agent. */
export function findServersOutsideUnits(node: string): readonly Finding[] {
  return findServers((pid) => unitOfProcess(pid) === "lb-agent.service").map((name) =>
    doctorFinding("outside-unit", {
      node,
      text: `${name} runs outside of its systemd unit`,
      fix: "lbctl resource use-units",
    }),
  );
}

/** The kinds of server whose main process here meets the condition. */
export function findServers(holds: (pid: number) => boolean): readonly string[] {
  const names = listFolder("/proc").flatMap((pid) => {
    // The agent's own tests of a configuration have the same name, and are its children.
    const name = DAEMON.exec(readText(`/proc/${pid}/stat`))?.[1] ?? "";
    return SERVER_UNITS.includes(name) && holds(Number(pid)) ? [name] : [];
  });
  return [...new Set(names)];
}
