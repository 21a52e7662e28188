/** Runs the operator's command that checks a server's files. */
import { basename, join } from "node:path";
import { isDone } from "../../../linux/command-result.ts";
import { listFolder, readText, statOf } from "../../../linux/host-checks/index.ts";
import type { ResourceAgentContext } from "../../contract.ts";
import { testUnlessRoutine } from "../../server-process/passed-tests.ts";
import { readEnvironmentFile } from "../../server-process/unit-environment.ts";
import { pickComplaint } from "./server-words.ts";
import type { UnitSettings } from "./settings.ts";
import type { UnitFacts } from "./unit-facts.ts";
import { listSitePaths } from "./unit-paths.ts";

const STAMPED_MAX = 1000;

interface Refusal {
  readonly problem: string;
  readonly isLate: boolean;
}

/** The command's complaint; null: it has passed, or there is none. */
export async function checkFiles(
  context: ResourceAgentContext,
  facts: UnitFacts,
  settings: UnitSettings,
): Promise<Refusal | null> {
  if (settings.checkCommand.length === 0) return null;
  const named = listSitePaths(facts, settings).filter(({ role }) => role !== "folder");
  const paths = [...listAround(settings.config).map((path) => ({ path })), ...named];
  // Not every file that the server reads is known, so only a routine check may be spared.
  const check = () => runCheck(context, facts, settings.checkCommand);
  return testUnlessRoutine(context, paths, check);
}

async function runCheck(
  context: ResourceAgentContext,
  facts: UnitFacts,
  command: readonly string[],
): Promise<Refusal | null> {
  const [program = ""] = command;
  const { words, environment } = asTheUnit(facts, command);
  const result = await context.run("env", words, { environment });
  if (isDone(result)) return null;
  const name = `check_command ${basename(program)}`;
  if (result.kind === "notSpawned") return { problem: `${name}: ${result.reason}`, isLate: false };
  if (result.kind === "timedOut") return { problem: `${name}: no result in time`, isLate: true };
  const said = pickComplaint(`${result.stdout}\n${result.stderr}`);
  return { problem: `${name}: ${said || `exit status ${result.status}`}`, isLate: false };
}

/** These paths, and what lies in the folders among them. */
function listAround(paths: readonly string[]): readonly string[] {
  const found = new Set(paths);
  // A set also visits what is added while it is iterated.
  for (const path of found) {
    if (found.size >= STAMPED_MAX) break;
    if (statOf(path)?.isDirectory())
      for (const name of listFolder(path)) found.add(join(path, name));
  }
  return [...found];
}

/**
 * The arguments of `env` that run a command with the unit's user, folder and variables. As root, a
 * check could create a log file that the server then cannot open.
 */
export function asTheUnit(facts: UnitFacts, command: readonly string[]) {
  const [name, , uid, gid, , home] =
    readText("/etc/passwd")
      .split("\n")
      .map((line) => line.split(":"))
      .find((fields) => [fields[0], fields[2]].includes(facts.user || "root")) ?? [];
  const user = [`--reuid=${uid ?? facts.user}`, `--regid=${facts.group || (gid ?? facts.user)}`];
  const become = facts.user === "" ? [] : ["setpriv", ...user, "--init-groups"];
  const environment: Record<string, string> = Object.assign(
    { HOME: home ?? "/", USER: name ?? facts.user },
    Object.fromEntries(facts.assignments.map((word) => word.split(/=(.*)/s, 2))),
    ...facts.environmentFiles.map(readEnvironmentFile),
  );
  const words = [`--chdir=${facts.workingFolder}`, "--", ...become, ...(become[0] ? ["--"] : [])];
  return { words: [...words, ...command], environment };
}
