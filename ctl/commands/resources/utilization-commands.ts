/** `lbctl resource utilization` and `lbctl node utilization`: capacities and their use. */
import type { Command } from "commander";
import { type Change, type Cib, listPrimitives } from "../../../agent/core/model/index.ts";
import { refused } from "../../ctl-error.ts";
import { parseValues } from "../../parse/parse-values.ts";
import { renderNodeUtilization } from "../../render/configuration/render-config.ts";
import { renderResourceUtilization } from "../../render/configuration/render-resource-config.ts";
import type { Session } from "../../session.ts";
import { inLines } from "../../shown-facts.ts";
import {
  addCommand,
  applyAndReport,
  FORMAT,
  ONE_NAME,
  type Options,
  pickNamed,
  show,
  WAIT,
} from "../command-kit.ts";

/** Adds `resource utilization`. */
export function addUtilizationCommand(resource: Command, session: Session): void {
  addCommand(resource, {
    name: "utilization [ID [NAME=[VALUE]...]]",
    summary: "show or set how much node capacity a resource needs",
    options: [FORMAT, WAIT],
    run: (words, options) => showOrSet(session, words, { options, ...OF_RESOURCES }),
  });
}

/** Adds `node utilization`. */
export function addCapacityCommand(node: Command, session: Session): void {
  addCommand(node, {
    name: "utilization [NODE [NAME=[VALUE]...]]",
    summary: "show or set the capacities of a node",
    options: [FORMAT, WAIT, ONE_NAME],
    run: (words, options) => showOrSet(session, words, { options, ...OF_NODES }),
  });
}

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

function showOrSet(
  session: Session,
  words: readonly string[],
  { options, noun, change, only, facts, render }: Owners & { readonly options: Options },
): Promise<void> {
  const [id, ...pairs] = words;
  return session.withAgent(async (agent) => {
    if (id !== undefined && pairs.length > 0) {
      await applyAndReport(session, agent, { changes: [change(id, parseValues(pairs))], options });
      return;
    }
    const whole = await agent.getCib();
    const found = id === undefined ? whole : only(whole, id);
    if (found === null) throw refused(`unable to find a ${noun}: ${id}`);
    const nodes = found.nodes.map((node) => {
      const { utilization } = node;
      if (utilization === undefined) return node;
      return { ...node, utilization: pickNamed(options, utilization) };
    });
    const cib = { ...found, nodes };
    show(session, options, { facts: facts(cib), render: () => render(inLines(cib)).join("\n") });
  });
}
