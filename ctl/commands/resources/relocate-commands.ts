/** `lbctl resource relocate …`: moves resources to where they would run without stickiness. */
import type { Command } from "commander";
import { listPrimitives } from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { failed } from "../../ctl-error.ts";
import { primitivesNamed } from "../../named-resources.ts";
import { parseLocation } from "../../parse/parse-constraint.ts";
import type { Session } from "../../session.ts";
import { readLiveInput } from "../asking/read-facts.ts";
import {
  addCommand,
  addFamily,
  change,
  FORMAT,
  isPlanned,
  type Options,
  show,
  WAIT,
} from "../command-kit.ts";
import { parseWait, untilInterrupted, waitForStatus } from "../wait-until-stable.ts";

/** Id prefix of constraints that last for one run; pcs uses the same one. */
const PREFIX = "pcs-relocate-";
/** Longest time for all moves unless `--wait` says otherwise. */
const LIMIT_MS = 120_000;

export function addRelocateCommands(resource: Command, session: Session): void {
  const showMisplaced = (words: readonly string[], options: Options): Promise<void> =>
    session.withAgent(async (agent) => {
      const facts = await listMisplaced(agent, words);
      const render = (): string =>
        facts.length === 0 ? "Everything runs where it belongs" : facts.map(renderMove).join("\n");
      show(session, options, { facts, render });
    });
  const relocate = addFamily(resource, {
    name: "relocate",
    summary: "move resources to where they would run if they had never been moved",
  });
  addCommand(relocate, {
    name: "show",
    summary: "show the resources that would run elsewhere without resource-stickiness",
    options: [FORMAT],
    run: showMisplaced,
  });
  addCommand(relocate, {
    name: "dry-run [ID...]",
    summary: "show what 'relocate run' would move",
    options: [FORMAT],
    run: showMisplaced,
  });
  addCommand(relocate, {
    name: "run [ID...]",
    summary: "move these resources, or all, to where they belong, and wait until they run there",
    options: [WAIT],
    run: (words, options) =>
      isPlanned(options) ? showMisplaced(words, options) : run(session, words, options),
  });
  addCommand(relocate, {
    name: "clear",
    summary: "remove the constraints left by an interrupted 'relocate run'",
    aliases: ["clean"],
    options: [WAIT],
    run: async (_words, options) => {
      const ids = await session.withAgent(async (agent) => {
        const { constraints } = await agent.getCib();
        return constraints.map(({ id }) => id).filter((id) => id.startsWith(PREFIX));
      });
      if (ids.length > 0) await change(session, [{ kind: "deleteConstraints", ids }], options);
    },
  });
}

/** A resource, or a whole group, and the node where it belongs. */
interface Misplaced {
  readonly id: string;
  readonly from: string;
  readonly to: string;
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
function run(session: Session, words: readonly string[], options: Options): Promise<void> {
  const { terminal } = session;
  return session.withAgent(async (agent) => {
    const moves = await listMisplaced(agent, words);
    if (moves.length === 0) return terminal.out("Everything runs where it belongs");
    // Rules are used, because a plain constraint would replace an existing one for that node.
    const constraints = moves.flatMap(({ id, to }) =>
      parseLocation([id, "rule", `constraint-id=${PREFIX}${id}`, "#uname", "eq", to]),
    );
    await agent.apply(constraints);
    terminal.out("Waiting for the cluster to move them...");
    const { status, late } = await untilInterrupted(
      waitForStatus(agent, parseWait(options["wait"]) ?? LIMIT_MS),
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
