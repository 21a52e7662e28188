/** What the steps on hosts like Enterprise Linux share. */
import { complain } from "../judge.ts";
import type { Machine } from "../machine.ts";
import { type Pair, statusOn } from "../pair.ts";

/** Runs the lines in order; each has to succeed. */
export async function complainOfLines(
  { say }: Pair,
  machine: Machine,
  lines: readonly string[],
): Promise<readonly string[]> {
  const complaints: string[] = [];
  for (const line of lines) {
    say(`[${machine.name}]# ${line}`);
    const { status, stdout, stderr } = await machine.run(["bash", "-c", line]);
    if (status === 0) continue;
    say(`${stdout}${stderr}`);
    complaints.push(`${machine.name}: not so: ${line}`);
  }
  return complaints;
}

/** Nothing may be left for a cleanup. */
export async function complainOfFailcounts({ machines }: Pair): Promise<readonly string[]> {
  const { failcounts } = await statusOn(machines[0]);
  return complain(failcounts.length > 0, `failures are counted: ${JSON.stringify(failcounts)}`);
}

export function addressOf(machine: Machine): string {
  return machine.read("/etc/lab-address").split("/")[0] ?? "";
}
