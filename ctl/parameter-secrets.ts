/**
 * Secrets among the parameters of resources. Some agents call a password `login`, and only their
 * metadata mark it as a secret, so the agents are asked.
 */

import { type ResourceAgentName, renderResourceAgentName } from "../agent/core/model/index.ts";
import { HIDDEN, hideSecrets } from "../base/index.ts";

/** Longest wait for an agent's metadata. After it, secrets are recognised by name alone. */
const METADATA_MAX_MS = 5_000;

/** The names of secrets, by the full names of agents. */
type SecretNames = ReadonlyMap<string, readonly string[]>;

/** The facts with secrets hidden, as recognised by name or by the metadata of local agents. */
export async function hideParameterSecrets<Facts>(facts: Facts): Promise<Facts> {
  const agents = [...new Set(listResourceAgents(facts))];
  if (agents.length === 0) return hideSecrets(facts);
  const { readSecretNames } = await import("./local-agents/index.ts");
  const secrets = await readSecretNames(agents, METADATA_MAX_MS);
  // Parameters of a group or a clone are those of any agent in it.
  return hideSecrets(hideNamed(facts, secrets, [...secrets.values()].flat()));
}

/** The OCF agents named anywhere in the facts. Units and init scripts take no parameters. */
function listResourceAgents(facts: unknown): readonly string[] {
  if (typeof facts !== "object" || facts === null) return [];
  const own = resourceAgentOf(facts);
  const inner = Object.values(facts).flatMap(listResourceAgents);
  return own?.standard === "ocf" ? [renderResourceAgentName(own), ...inner] : inner;
}

function hideNamed<Facts>(facts: Facts, secrets: SecretNames, names: readonly string[]): Facts;
function hideNamed(facts: unknown, secrets: SecretNames, names: readonly string[]): unknown {
  if (Array.isArray(facts)) return facts.map((each: unknown) => hideNamed(each, secrets, names));
  if (typeof facts !== "object" || facts === null) return facts;
  const agent = resourceAgentOf(facts);
  const own = agent === null ? names : (secrets.get(renderResourceAgentName(agent)) ?? []);
  return Object.fromEntries(
    Object.entries(facts).map(([name, value]): [string, unknown] => [
      name,
      name === "parameters" || name === "parameterSets"
        ? hideValues(value, own)
        : hideNamed(value, secrets, own),
    ]),
  );
}

/** `values` is a table of names and values, or a list of sets with one such table each. */
function hideValues(values: unknown, names: readonly string[]): unknown {
  if (Array.isArray(values)) {
    return values.map((set: object) =>
      "values" in set ? { ...set, values: hideValues(set.values, names) } : set,
    );
  }
  if (typeof values !== "object" || values === null) return values;
  return Object.fromEntries(
    Object.entries(values).map(([name, value]) => [
      name,
      names.includes(name) && value !== "" ? HIDDEN : value,
    ]),
  );
}

function resourceAgentOf(facts: object): ResourceAgentName | null {
  return "agent" in facts && isResourceAgentName(facts.agent) ? facts.agent : null;
}

function isResourceAgentName(value: unknown): value is ResourceAgentName {
  return typeof value === "object" && value !== null && "standard" in value && "type" in value;
}
