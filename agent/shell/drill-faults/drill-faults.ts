import { setTimeout as pause } from "node:timers/promises";
import type { runCommand } from "../../../resource-agents/index.ts";
import type { DrillFaults } from "../../ports/index.ts";
import { childrenOf } from "../host/index.ts";

/** Time for the answer to whoever asked, and for the log, before this process or host is gone. */
const LAST_WORDS_MS = 500;
const RESET_MAX_MS = 60_000;

/** Ports that the faults need. */
export interface DrillFaultPorts {
  /** Knows the processes of servers, without their workers; null: not yet. */
  readonly hints: () => { readonly processesOf: (resource: string) => readonly number[] } | null;
  readonly runCommand: typeof runCommand;
}

/** Lets servers, this agent or its host fail as they would at the worst moment. */
export function openDrillFaults({ hints, runCommand }: DrillFaultPorts): DrillFaults {
  return {
    strike: ({ what, resources }) => {
      if (what === "servers") killAll(resources.flatMap((id) => hints()?.processesOf(id) ?? []));
      else void strikeLater(what, runCommand);
    },
  };
}

async function strikeLater(
  what: "agent" | "host",
  runCommand: DrillFaultPorts["runCommand"],
): Promise<void> {
  await pause(LAST_WORDS_MS);
  if (what === "agent") {
    process.kill(process.pid, "SIGKILL");
    return; // The first process of a container survives that: its host must not go instead.
  }
  // Twice: nothing is stopped or unmounted before.
  const words = ["reboot", "--force", "--force"];
  await runCommand("systemctl", words, { timeoutMs: RESET_MAX_MS });
}

/** Workers are found before their parent is gone. */
function killAll(parents: readonly number[]): void {
  for (const pid of parents.flatMap(withChildren)) {
    try {
      process.kill(pid, "SIGKILL");
    } catch {
      // It has ended with its parent.
    }
  }
}

function withChildren(pid: number): readonly number[] {
  return [pid, ...childrenOf(pid).flatMap(withChildren)];
}
