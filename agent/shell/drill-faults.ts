import { setTimeout as pause } from "node:timers/promises";
import type { runCommand } from "../../linux/child-process.ts";
import type { DrillFaults } from "../ports/index.ts";
import { childrenOf } from "./host-lists.ts";

/** Time for the reply and the log to get out before this process or host is gone. */
const LAST_WORDS_MS = 500;
const RESET_MAX_MS = 60_000;

export interface DrillFaultPorts {
  /** Knows the processes of servers, without their workers; null: not yet. */
  readonly hints: () => { readonly processesOf: (resource: string) => readonly number[] } | null;
  readonly runCommand: typeof runCommand;
}

/** Makes servers, this agent or its host fail abruptly. */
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
    return; // A container's first process survives that, and must not reset its host instead.
  }
  // With --force twice, nothing is stopped or unmounted first. If it fails, the drill reports that
  // nothing moved.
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
