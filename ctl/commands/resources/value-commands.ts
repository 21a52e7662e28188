/** The commands for defaults, utilization and tags. */
import {
  type Change,
  type Cib,
  type DefaultsOwner,
  listPrimitives,
} from "../../../agent/core/model/index.ts";
import { refuseAll, refused } from "../../ctl-error.ts";
import { parseDefaults, parseTagCreate, parseTagUpdate } from "../../parse/parse-defaults.ts";
import { parseValues, someWords } from "../../parse/parse-values.ts";
import {
  defaultsOf,
  renderDefaults,
  renderNodeUtilization,
  renderResourceUtilization,
  renderTags,
} from "../../render/configuration/render-config.ts";
import { inLines } from "../../shown-facts.ts";
import { unknownTag } from "../../unknown-name.ts";
import type { Call } from "../call.ts";
import {
  type CommandSpec,
  FORCE,
  FORMAT,
  IGNORED_FORCE,
  ONE_NAME,
  optionPlace,
  pickNamed,
  WAIT,
} from "../command-kit.ts";

// `lbctl resource defaults` and `lbctl resource op defaults`.

export function defaultsCommand(owner: DefaultsOwner, summary: string): CommandSpec {
  return {
    name:
      "defaults [update] [NAME=[VALUE]...] | " +
      "set create [id=ID] [score=SCORE] [meta NAME=VALUE...] " +
      "[rule EXPRESSION] | set update ID meta NAME=[VALUE]... | set delete ID...",
    summary,
    options: [
      ["--full", "also show ids"],
      ["--all", "accepted for pcs compatibility; expired sets are always shown"],
      ["--no-expire-check", "accepted for pcs compatibility"],
      FORCE,
      FORMAT,
      WAIT,
    ],
    run: (call, words) => showOrSet(call, owner, words),
  };
}

function showOrSet(call: Call, owner: DefaultsOwner, words: readonly string[]): Promise<void> {
  return call.withAgent(async (agent) => {
    const wanted = parseDefaults(owner, words);
    if (wanted !== null) return call.apply(agent, [wanted]);
    const cib = await agent.getCib();
    const { values, sets } = defaultsOf(cib, owner);
    const withIds = call.has("full");
    call.show(sets === undefined ? values : { values, sets }, () =>
      renderDefaults(inLines(cib), owner, withIds).join("\n"),
    );
  });
}

// `lbctl resource utilization` and `lbctl node utilization`: capacities and their use.

export const UTILIZATION_COMMAND: CommandSpec = {
  name: "utilization [ID [NAME=[VALUE]...]]",
  summary: "show or set how much node capacity a resource needs",
  options: [FORMAT, WAIT],
  run: (call, words) => showOrSetUtilization(call, words, OF_RESOURCES),
};

export const CAPACITY_COMMAND: CommandSpec = {
  name: "utilization [NODE [NAME=[VALUE]...]]",
  summary: "show or set the capacities of a node",
  options: [FORMAT, WAIT, ONE_NAME],
  run: (call, words) => showOrSetUtilization(call, words, OF_NODES),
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

function showOrSetUtilization(call: Call, words: readonly string[], owners: Owners): Promise<void> {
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

// `lbctl tag …`: names for several resources.

export const TAG_COMMAND: CommandSpec = {
  name: "tag",
  summary: "give several resources one name",
  options: [FORMAT],
  run: showTags,
  commands: [
    {
      name: "config [TAG...]",
      summary: "show tags",
      options: [FORMAT],
      aliases: ["list"],
      run: showTags,
    },
    {
      name: "create TAG ID...",
      summary: "create a tag",
      options: [IGNORED_FORCE, WAIT],
      run: (call, words) => call.change([parseTagCreate(words)]),
    },
    {
      name: "update TAG [add ID...] [remove ID...]",
      summary: "add, move or remove resources of a tag",
      options: [
        ["--before <id>", "add before this one"],
        ["--after <id>", "add after this one"],
        WAIT,
      ],
      run: (call, words) => call.change([parseTagUpdate(words, optionPlace(call))]),
    },
    {
      name: "delete TAG...",
      summary: "remove tags; their resources stay",
      aliases: ["remove"],
      options: [WAIT],
      run: (call, words) => {
        const ids = someWords(words, "tag delete TAG...");
        return call.change([{ kind: "deleteTags", ids }]);
      },
    },
  ],
};

async function showTags(call: Call, ids: readonly string[]): Promise<void> {
  const { tags = [] } = await call.getCib();
  const missing = ids.filter((id) => !tags.some((tag) => tag.id === id));
  const known = tags.map(({ id }) => id);
  refuseAll(missing.map((id) => unknownTag(id, known)));
  const chosen = ids.length === 0 ? tags : tags.filter(({ id }) => ids.includes(id));
  call.show(chosen, (facts) => renderTags(facts).join("\n"));
}
