/**
 * Asks agents whether they can run as the clone that a change makes of their resource, before the
 * change is made: some, such as that of an address, can only run once.
 */
import {
  type ClonedResource,
  type Problem,
  renderResourceAgentName,
} from "../../core/model/index.ts";
import { type ResourceAgentCatalogue, refusalOf } from "./agent-catalogue.ts";

/** One problem for each resource that its agent cannot run as the clone that it would be. */
export async function checkClones(
  clones: readonly ClonedResource[],
  agents: ResourceAgentCatalogue,
): Promise<readonly Problem[]> {
  return (await Promise.all(clones.map((one) => askResourceAgent(one, agents)))).flat();
}

async function askResourceAgent(
  { agent: name, ...call }: ClonedResource,
  agents: ResourceAgentCatalogue,
): Promise<readonly Problem[]> {
  const agent = await agents.find(renderResourceAgentName(name));
  if (typeof agent === "string") return [];
  const refusal = refusalOf(await agents.validate(agent, call));
  if (refusal === null) return [];
  // A problem that the agent also reports without a clone is not the clone's fault.
  const { resource, parameters } = call;
  const alone = refusalOf(await agents.validate(agent, { resource, parameters }));
  if (alone === refusal) return [];
  const expected = `${refusal} (--force accepts it anyway)`;
  return [{ code: "agent-refused", path: `resource "${resource}"`, found: "", expected }];
}
