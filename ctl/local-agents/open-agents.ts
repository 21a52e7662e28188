import { runCommand } from "../../linux/child-process.ts";
import { readCertificates } from "../../linux/host-checks/index.ts";
import { fullUnitName, showUnit } from "../../resource-agents/external/systemd-unit.ts";
import { type KnownResourceAgents, knownResourceAgents } from "../../resource-agents/index.ts";

/** The agents of this host, from the folder in OCF_ROOT if that is set. */
export function openLocalResourceAgents(run = runCommand): KnownResourceAgents {
  const ocfRoot = process.env["OCF_ROOT"];
  return knownResourceAgents(ocfRoot === undefined || ocfRoot === "" ? {} : { ocfRoot }, run);
}

/**
 * Names of the parameters that each agent's metadata mark as secret, by the agent's full name. An
 * agent that this host does not have, or that does not answer within `limitMs`, has none.
 */
export async function readSecretNames(
  agents: readonly string[],
  limitMs: number,
): Promise<ReadonlyMap<string, readonly string[]>> {
  const signal = AbortSignal.timeout(limitMs);
  const known = openLocalResourceAgents((command, args, options) => {
    return runCommand(command, args, { ...options, signal });
  });
  const read = async (agent: string): Promise<[string, readonly string[]]> => {
    const metadata = await known.describe(agent);
    const parameters = typeof metadata === "string" ? [] : metadata.parameters;
    return [agent, parameters.filter(({ isSecret }) => isSecret).map(({ name }) => name)];
  };
  return new Map(await Promise.all(agents.map(read)));
}

/** Whether a unit of this host has `ExecReload=`; null: that is not known. */
export async function canReloadUnit(name: string): Promise<boolean | null> {
  const state = await showUnit({ run: runCommand }, fullUnitName(name));
  return state.kind === "unit" && state.load === "loaded" ? state.canReload : null;
}

/** The validity of the first certificate in a file; null: unknown. */
export function readValidity(file: string) {
  const read = readCertificates(file);
  return read.kind === "read" ? read.facts : null;
}
