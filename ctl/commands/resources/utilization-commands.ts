/** `lbctl resource utilization` and `lbctl node utilization`: capacities and their use. */

import { type Change, type Cib, listPrimitives } from "../../../agent/core/model/index.ts";
import { refused } from "../../ctl-error.ts";
import { parseValues } from "../../parse/parse-values.ts";
import { renderNodeUtilization } from "../../render/configuration/render-config.ts";
import { renderResourceUtilization } from "../../render/configuration/render-resource-config.ts";
import { inLines } from "../../shown-facts.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT, ONE_NAME, pickNamed, WAIT } from "../command-kit.ts";

export const UTILIZATION_COMMAND: CommandSpec = {
  name: "utilization [ID [NAME=[VALUE]...]]",
  summary: "show or set how much node capacity a resource needs",
  options: [FORMAT, WAIT],
  run: (call, words) => showOrSet(call, words, OF_RESOURCES),
};

export const CAPACITY_COMMAND: CommandSpec = {
  name: "utilization [NODE [NAME=[VALUE]...]]",
  summary: "show or set the capacities of a node",
  options: [FORMAT, WAIT, ONE_NAME],
  run: (call, words) => showOrSet(call, words, OF_NODES),
};

/** The functions that change, find and show the utilization of resources, or of nodes. */
interface Owners {
  readonly noun: string;
  readonly change: (id: string, values: Readonly<Record<string, string>>) => Change;
  /** The configuration with only this resource or node; null if it does not exist. */
  readonly only: (cib: Cib, id: string) => Cib | null;
  readonly facts: (cib: Cib) => readonly object[];
  readonly render: (cib: Cib) => readonly string[];
}

const OF_RESOURCES: Owners = {
  noun: "resource",
  change: (id, values) => ({ kind: "setResourceUtilization", id, values }),
  only: (cib, id) => {
    const found = listPrimitives(cib).filter((primitive) => primitive.id === id);
    return found.length === 0 ? null : { ...cib, resources: found };
  },
  facts: (cib) =>
    listPrimitives(cib).flatMap(({ id, utilization }) =>
      utilization === undefined ? [] : [{ id, utilization }],
    ),
  render: renderResourceUtilization,
};

const OF_NODES: Owners = {
  noun: "node",
  change: (node, values) => ({ kind: "setNodeUtilization", node, values }),
  only: (cib, name) => {
    const nodes = cib.nodes.filter((node) => node.name === name);
    return nodes.length === 0 ? null : { ...cib, nodes };
  },
  facts: (cib) =>
    cib.nodes.flatMap(({ name, utilization }) =>
      utilization === undefined ? [] : [{ name, utilization }],
    ),
  render: (cib) => renderNodeUtilization(cib.nodes),
};

function showOrSet(call: Call, words: readonly string[], owners: Owners): Promise<void> {
  const { noun, change, only, facts, render } = owners;
  const [id, ...pairs] = words;
  return call.withAgent(async (agent) => {
    if (id !== undefined && pairs.length > 0)
      return call.apply(agent, [change(id, parseValues(pairs))]);
    const whole = await agent.getCib();
    const found = id === undefined ? whole : only(whole, id);
    if (found === null) throw refused(`unable to find a ${noun}: ${id}`);
    const nodes = found.nodes.map((node) => {
      const { utilization } = node;
      if (utilization === undefined) return node;
      return { ...node, utilization: pickNamed(call, utilization) };
    });
    const cib = { ...found, nodes };
    call.show(facts(cib), () => render(inLines(cib)).join("\n"));
  });
}
