/** `lbctl resource relocate …`: moves resources to where they would run without stickiness. */

import { listPrimitives } from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { failed } from "../../ctl-error.ts";
import { primitivesNamed } from "../../named-resources.ts";
import { parseLocation } from "../../parse/parse-constraint.ts";
import { readLiveInput } from "../asking/read-facts.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT, WAIT } from "../command-kit.ts";
import { waitUnlessInterrupted } from "../wait-until-stable.ts";

/** Id prefix of constraints that last for one run; pcs uses the same one. */
const PREFIX = "pcs-relocate-";
/** Longest time for all moves unless `--wait` says otherwise. */
const LIMIT_MS = 120_000;

export const RELOCATE_COMMAND: CommandSpec = {
  name: "relocate",
  summary: "move resources to where they would run if they had never been moved",
  commands: [
    {
      name: "show",
      summary: "show the resources that would run elsewhere without resource-stickiness",
      options: [FORMAT],
      run: showMisplaced,
    },
    {
      name: "dry-run [ID...]",
      summary: "show what 'relocate run' would move",
      options: [FORMAT],
      run: showMisplaced,
    },
    {
      name: "run [ID...]",
      summary: "move these resources, or all, to where they belong, and wait until they run there",
      options: [WAIT],
      run: (call, words) => (call.isPlanned() ? showMisplaced(call, words) : run(call, words)),
    },
    {
      name: "clear",
      summary: "remove the constraints left by an interrupted 'relocate run'",
      aliases: ["clean"],
      options: [WAIT],
      run: async (call) => {
        const { constraints } = await call.getCib();
        const ids = constraints.map(({ id }) => id).filter((id) => id.startsWith(PREFIX));
        if (ids.length > 0) await call.change([{ kind: "deleteConstraints", ids }]);
      },
    },
  ],
};

/** A resource, or a whole group, and the node where it belongs. */
interface Misplaced {
  readonly id: string;
  readonly from: string;
  readonly to: string;
}

async function showMisplaced(call: Call, words: readonly string[]): Promise<void> {
  const facts = await call.withAgent((agent) => listMisplaced(agent, words));
  const none = "Everything runs where it belongs";
  call.show(facts, () => (facts.length === 0 ? none : facts.map(renderMove).join("\n")));
}

function renderMove({ id, from, to }: Misplaced): string {
  return `${id} runs on ${from}, and belongs on ${to}`;
}

/** Asks the scheduler where these resources, or all, would run without stickiness. */
async function listMisplaced(
  agent: AgentClient,
  words: readonly string[],
): Promise<readonly Misplaced[]> {
  const present = await readLiveInput(agent);
  const { cib } = present;
  const all = listPrimitives(cib).map(({ id }) => id);
  const ids = words.length === 0 ? all : [...primitivesNamed(cib, words)];
  if (ids.length === 0) return [];
  const values = { "resource-stickiness": "0" };
  const { input } = await agent.apply([{ kind: "setResourceMeta", ids, values }], {
    isDryRun: true,
  });
  const { planEffects } = await import("../../what-if/index.ts");
  const { effects } = planEffects(present, input ?? present);
  const { resources } = await agent.getStatus();
  const groups = new Map(resources.map(({ id, group }) => [id, group]));
  const moves = effects.flatMap(({ what, resource, from, to }) => {
    const isMove = what === "move" || what === "migrate";
    if (!isMove || resource === null || from === null || to === null) return [];
    return [{ id: groups.get(resource) || resource, from, to }];
  });
  return [...new Map(moves.map((move) => [move.id, move])).values()];
}

/** Moves everything as one change, with constraints that are removed afterwards. */
function run(call: Call, words: readonly string[]): Promise<void> {
  const { terminal } = call;
  return call.withAgent(async (agent) => {
    const moves = await listMisplaced(agent, words);
    if (moves.length === 0) return terminal.out("Everything runs where it belongs");
    // Rules are used, because a plain constraint would replace an existing one for that node.
    const constraints = moves.flatMap(({ id, to }) =>
      parseLocation([id, "rule", `constraint-id=${PREFIX}${id}`, "#uname", "eq", to]),
    );
    await agent.apply(constraints);
    terminal.out("Waiting for the cluster to move them...");
    const { status, late } = await waitUnlessInterrupted(
      agent,
      call.waitMs() ?? LIMIT_MS,
      "the constraints that move resources are still in place; remove them once all have moved, " +
        'with "lbctl resource relocate clear"',
    );
    const ids = moves.map(({ id }) => `${PREFIX}${id}`);
    await agent.apply([{ kind: "deleteConstraints", ids }], { isUndo: true });
    const missing = moves.filter(({ id, to }) => {
      const own = status.resources.filter((one) => one.id === id || one.group === id);
      return !own.every(({ nodes }) => nodes.includes(to));
    });
    if (missing.length > 0) {
      throw failed(...missing.map(({ id, to }) => `'${id}' has not moved to ${to}`));
    }
    if (late !== null) throw late;
    for (const { id, to } of moves) terminal.out(`${id} is running on ${to}`);
  });
}
