/** Runs the operator's command that queries a running server as a client would. */
import { basename } from "node:path";
import { isDone } from "../../../linux/command-result.ts";
import type { ResourceAgentContext } from "../../contract.ts";
import type { ProbeResult } from "../../server-process/server-files.ts";
import { asTheUnit } from "./check-files.ts";
import { pickComplaint } from "./server-words.ts";
import type { UnitFacts } from "./unit-facts.ts";

/** Longer than the three tries of 5 s that dig makes, so that its own message is shown. */
const PROBE_MAX_MS = 20_000;
/** The statuses of `env`, `setpriv` and shells for a program that is missing or cannot be run. */
const NOT_RUN = [126, 127];

export async function probeServer(
  { run }: Pick<ResourceAgentContext, "run">,
  facts: UnitFacts,
  command: readonly string[],
): Promise<ProbeResult> {
  const { words, environment } = asTheUnit(facts, command);
  const result = await run("env", words, { environment, timeoutMs: PROBE_MAX_MS });
  const text = basename(command[0] ?? "");
  if (isDone(result)) return { outcome: result.stdout.trim() === "" ? "silent" : "answered", text };
  if (result.kind === "notSpawned") return { outcome: "notRun", text: `${text}: ${result.reason}` };
  if (result.kind === "timedOut") return { outcome: "failed", text: `${text}: no result in time` };
  const said = pickComplaint(`${result.stdout}\n${result.stderr}`);
  return {
    outcome: NOT_RUN.includes(result.status ?? 0) ? "notRun" : "failed",
    text: `${text}: ${said || `exit status ${result.status}`}`,
  };
}
