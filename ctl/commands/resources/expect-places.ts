/** Checks at the end of `--wait`, as in pcs: started resources run, and stopped ones do not. */

import type { ResourceId } from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { failed } from "../../ctl-error.ts";
import { expandTags, nodesOf } from "../../unknown-name.ts";
import type { Call } from "../call.ts";
import { askKeepers } from "../step-aside.ts";

/** The place of a resource, in the sentence that pcs prints at the end of a `--wait`. */
export async function placeOf(agent: AgentClient, id: ResourceId) {
  const nodes = nodesOf(await agent.getStatus(), id);
  if (nodes.length > 0) {
    return { nodes, text: `Resource '${id}' is running on node ${nodes.join(", ")}.` };
  }
  const why = (await askKeepers(agent)).of(id);
  const text = `resource '${id}' is not running on any node${why === "" ? "" : `: ${why}`}`;
  return { nodes, text };
}

/** With `--wait`, throws for each resource, also of a named tag, that is not as it should be. */
export async function expectPlaces(
  call: Call,
  agent: AgentClient,
  names: readonly string[],
  { isRunning }: { readonly isRunning: boolean },
): Promise<void> {
  if (call.waitMs() === null) return;
  const ids = expandTags(await agent.getCib(), names);
  const places = await Promise.all(ids.map(async (id) => ({ id, ...(await placeOf(agent, id)) })));
  const wrong = places.filter(({ nodes }) => nodes.length > 0 !== isRunning);
  const lines = wrong.map(({ id, nodes, text }) => {
    const where = nodes.join(" and ");
    return isRunning ? text : `'${id}' still runs on ${where}; "lbctl explain ${id}" says why`;
  });
  if (lines.length > 0) throw failed(...lines);
}
