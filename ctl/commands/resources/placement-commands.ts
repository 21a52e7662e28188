/** `lbctl resource move`, `ban`, `clear`: placing a resource by hand. */
import { editCib, rulesOf } from "../../../agent/core/configuration/index.ts";
import {
  type Change,
  type Cib,
  type ClusterStatus,
  type Constraint,
  type Decision,
  isReleasedWord,
  listPrimitives,
} from "../../../agent/core/model/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { failed, refused, refusedBy } from "../../ctl-error.ts";
import { parseLocation } from "../../parse/parse-constraint.ts";
import { parsePlacement } from "../../parse/parse-resource.ts";
import { PROGRAM } from "../../program-name.ts";
import { areExpired } from "../../render/configuration/render-constraints.ts";
import { tellHappened } from "../../render/transition/render-explanation.ts";
import type { Session } from "../../session.ts";
import { nodesOf, primitivesNamed, resourcesOf } from "../../unknown-name.ts";
import { readLiveInput } from "../asking/planning-session.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT, WAIT } from "../command-kit.ts";
import { waitUnlessInterrupted, waitUntilStable } from "../wait-until-stable.ts";

/** Longest time for a move unless `--wait` says otherwise. */
const MOVE_LIMIT_MS = 120_000;
const PROMOTED = ["--promoted", "only the promoted role of a promotable clone"] as const;
const STRICT = [
  "--strict",
  "only if no other resource is stopped, started or moved by it",
] as const;
const FORCE = ["--force", "try even if the resource could not run afterwards"] as const;
const WAITING = "Waiting for the cluster to apply configuration changes...";

export const PLACEMENT_COMMANDS: readonly CommandSpec[] = [
  {
    name: "move ID [NODE] [lifetime=LIFETIME]",
    summary:
      "move a resource; the constraint is removed once it is no longer needed (--promoted " +
      "keeps it; lifetime=PT1H keeps it for that long)",
    options: [PROMOTED, STRICT, FORCE, WAIT],
    // A move of the promoted role is not waited for: its constraint stays until it is cleared.
    run: (call, words) =>
      call.has("promoted") || parsePlacement("move", words).lifetimeMs !== null
        ? constrain(call, words, "moveResource")
        : move(call, words),
  },
  {
    name: "move-with-constraint ID [NODE] [lifetime=LIFETIME]",
    summary: "move a resource and keep the constraint, permanently or for a time such as PT1H",
    options: [PROMOTED, STRICT, FORCE, WAIT],
    run: (call, words) => constrain(call, words, "moveResource"),
  },
  {
    name: "ban ID [NODE] [lifetime=LIFETIME]",
    summary:
      "keep a resource off a node (by default the one where it runs), permanently or for a " +
      "time such as PT1H",
    options: [PROMOTED, WAIT],
    run: (call, words) => constrain(call, words, "banResource"),
  },
  {
    name: "clear ID [NODE]",
    summary: "remove the constraints left by move and ban",
    options: [PROMOTED, ["--expired", "only expired constraints"], WAIT],
    run: clear,
  },
];

function clear(call: Call, words: readonly string[]): Promise<void> {
  const { id, node } = parsePlacement("clear", words);
  const all: Change = { kind: "clearResource", id, node };
  const isForSome = call.has("promoted") || call.has("expired");
  return call.withAgent(async (agent) => {
    await call.apply(agent, isForSome ? chooseCleared(await agent.getCib(), all, call) : [all]);
  });
}

/** Of the constraints that `all` would remove, those that the options name. */
function chooseCleared(cib: Cib, all: Change, call: Call): readonly Change[] {
  const nodes = cib.nodes.map(({ name }) => name);
  const { cib: after, problems } = editCib(cib, [all], nodes);
  if (problems.length > 0) throw refusedBy(problems);
  const isChosen = (constraint: Constraint): boolean => {
    if (after.constraints.includes(constraint)) return false;
    return (
      (isForPromoted(constraint) || !call.has("promoted")) &&
      (areExpired(rulesOf(constraint)) || !call.has("expired"))
    );
  };
  const ids = cib.constraints.filter(isChosen).map((constraint) => constraint.id);
  return ids.length === 0 ? [] : [{ kind: "deleteConstraints", ids }];
}

function isForPromoted(constraint: Constraint): boolean {
  if (constraint.kind === "location") return constraint.role === "Promoted";
  return rulesOf(constraint).some(({ role }) => role === "Promoted");
}

function constrain(
  call: Call,
  words: readonly string[],
  kind: "moveResource" | "banResource",
): Promise<void> {
  const { id, node, lifetimeMs } = parsePlacement(kind === "moveResource" ? "move" : "ban", words);
  return call.withAgent(async (agent) => {
    const isPromoted = call.has("promoted");
    const status = await agent.getStatus();
    const activeOn = isPromoted ? promotedOn(status, id) : nodesOf(status, id);
    const role = isPromoted ? { isPromoted } : {};
    const end = lifetimeMs === null ? {} : { until: endAfter(lifetimeMs) };
    const changes: readonly Change[] = [{ kind, id, node, activeOn, ...role, ...end }];
    // The node is only preferred: a running resource may stay, but must still run somewhere.
    const isLeaving = kind === "moveResource" && !isPromoted && activeOn.length > 0;
    const targets = isLeaving ? status.nodes.map(({ name }) => name) : null;
    await checkMove(call, agent, status, { id, changes, targets });
    await call.apply(agent, changes);
  });
}

/** The end of a lifetime that begins now: in whole seconds of UTC, as rules are written. */
function endAfter(lifetimeMs: number): string {
  return new Date(Date.now() + lifetimeMs).toISOString().replace(/\.\d+Z$/, "Z");
}

/** A move before it is made. */
interface PlannedMove {
  readonly id: string;
  readonly changes: readonly Change[];
  /** Without `--force`, the resource must run on one of these nodes then; null: no such rule. */
  readonly targets: readonly string[] | null;
}

/**
 * Asks the scheduler for the effects of a move, and throws if they are not acceptable. With
 * `--strict` the move must not affect other resources.
 */
async function checkMove(
  call: Call,
  agent: AgentClient,
  status: ClusterStatus,
  { id, changes, targets }: PlannedMove,
): Promise<void> {
  const wanted = call.has("force") ? null : targets;
  const isStrict = call.has("strict");
  if (wanted === null && !isStrict) return;
  const { decisions } = await agent.apply(changes, { isDryRun: true });
  const ids = new Set(resourcesOf(status, id).map((one) => one.id));
  const isOwn = ({ resource }: Decision): boolean => resource !== null && ids.has(resource);
  if (wanted !== null) checkArrival(status, decisions.filter(isOwn), id, wanted);
  if (!isStrict) return;
  const others = decisions.filter((one) => one.what !== "leave" && !isOwn(one));
  if (others.length === 0) return;
  throw failed(
    `'${id}' is not moved, because that would affect other resources`,
    ...others.map(renderSideEffect),
  );
}

/** Refuses a move after which the resource would run on none of the nodes that are meant. */
function checkArrival(
  { nodes }: ClusterStatus,
  own: readonly Decision[],
  id: string,
  targets: readonly string[],
): void {
  if (own.length === 0 || own.some(({ to }) => to !== null && targets.includes(to))) return;
  const where = targets.length === nodes.length ? "anywhere" : `on node '${targets.join(", ")}'`;
  const away = nodes.find(({ name, isOnline }) => !isOnline && targets.includes(name));
  const why =
    away === undefined
      ? `; "${PROGRAM} explain ${id}" says why`
      : `, because node '${away.name}' is offline; start the cluster there first`;
  throw refused(`cannot move resource '${id}': it would not run ${where}${why}, or use --force`);
}

function renderSideEffect({ what, resource, from, to }: Decision): string {
  const place = [from === null ? "" : ` from ${from}`, to === null ? "" : ` to ${to}`].join("");
  return `side effect: ${what} ${resource ?? "a node"}${place}`;
}

function move(call: Call, words: readonly string[]): Promise<void> {
  const { id, node } = parsePlacement("move", words);
  const limitMs = call.waitMs() ?? MOVE_LIMIT_MS;
  const { terminal } = call;
  return call.withAgent(async (agent) => {
    const status = await agent.getStatus();
    const activeOn = nodesOf(status, id);
    if (node !== null && activeOn.includes(node)) {
      throw refused(`cannot move resource '${id}': it is already running on node '${node}'`);
    }
    const wanted: readonly Change[] = [{ kind: "moveResource", id, node, activeOn }];
    const others = status.nodes.map(({ name }) => name).filter((name) => !activeOn.includes(name));
    const targets = node === null ? others : [node];
    await checkMove(call, agent, status, { id, changes: wanted, targets });
    const made = traceMove(await agent.getCib(), id, wanted);
    const { notes } = await agent.apply(wanted, { isForced: call.has("force") });
    call.printNotes(notes.filter((note) => isReleasedWord("removal-note", note)));
    terminal.out(`Location constraint to move resource '${id}' has been created`);
    terminal.out(WAITING);
    const { status: after, late } = await waitUnlessInterrupted(
      agent,
      limitMs,
      `the constraint that moves '${id}' is still in place; remove it once the resource has ` +
        `moved, with "${PROGRAM} resource clear ${id}"`,
    );
    const nodes = nodesOf(after, id);
    const hasLeft = nodes.length > 0 && !nodes.some((each) => activeOn.includes(each));
    if (!hasLeft || (node !== null && !nodes.includes(node))) {
      const place = `it runs on ${nodes.join(", ") || "no node"}`;
      const why = [place, ...tellHappened(status, after).failures].join("; ");
      return undoMove(agent, made, late === null ? why : `${why}; ${late.message}`);
    }
    if (late !== null) {
      throw failed(
        `resource '${id}' runs on ${nodes.join(", ")}, but ${late.message}; ` +
          `the constraint is still in place, remove it with "${PROGRAM} resource clear ${id}"`,
      );
    }
    await removeConstraint(call, agent, made, limitMs);
    const place = nodes.map((each) => `'${each}'`).join(", ");
    terminal.out(`resource '${id}' is running on node ${place}`);
  });
}

/** The constraints that a move adds to the configuration, and those that it removes. */
interface MadeMove {
  readonly id: string;
  readonly added: readonly Constraint[];
  readonly removed: readonly Constraint[];
}

function traceMove(cib: Cib, id: string, changes: readonly Change[]): MadeMove {
  const nodes = cib.nodes.map(({ name }) => name);
  const { constraints } = editCib(cib, changes, nodes).cib;
  return {
    id,
    added: constraints.filter((each) => !cib.constraints.includes(each)),
    removed: cib.constraints.filter((each) => !constraints.includes(each)),
  };
}

/** The change that removes the move's own constraint; none if somebody has cleared it already. */
async function removalOf(agent: AgentClient, { added }: MadeMove): Promise<readonly Change[]> {
  const { constraints } = await agent.getCib();
  const ids = added.map(({ id }) => id).filter((id) => constraints.some((each) => each.id === id));
  return ids.length === 0 ? [] : [{ kind: "deleteConstraints", ids }];
}

/** The change that makes a constraint of `ban` again; none for any other constraint. */
function banAgain(id: string, constraint: Constraint): readonly Change[] {
  if (!constraint.id.startsWith("cli-ban-")) return [];
  const isPromoted = isForPromoted(constraint);
  const ban = { kind: "banResource", id, activeOn: [], ...(isPromoted && { isPromoted }) } as const;
  if (constraint.kind === "location") return [{ ...ban, node: constraint.node }];
  const conditions = rulesOf(constraint).flatMap(({ rule }) => rule.conditions);
  const node = conditions.find((each) => each.kind === "attribute")?.value ?? null;
  const until = conditions.find((each) => each.kind === "date")?.end ?? null;
  return node === null || until === null ? [] : [{ ...ban, node, until }];
}

/**
 * Removes the constraint of a failed move, which could keep the resource from running at all, and
 * puts back the bans that the move has lifted.
 */
async function undoMove(agent: AgentClient, made: MadeMove, why: string): Promise<never> {
  const { id, removed } = made;
  const bans = removed.flatMap((constraint) => banAgain(id, constraint));
  const undo = async () =>
    agent.apply([...(await removalOf(agent, made)), ...bans], { isUndo: true });
  const end = await undo().then(
    () => "its constraint has been removed again",
    () => `its constraint is still in place, remove it with "${PROGRAM} resource clear ${id}"`,
  );
  throw failed(`resource '${id}' has not moved: ${why}; ${end}`);
}

/** Removes the constraint of a move, unless the resource would go back without it. */
async function removeConstraint(
  session: Session,
  agent: AgentClient,
  made: MadeMove,
  limitMs: number,
): Promise<void> {
  const { terminal } = session;
  const { id } = made;
  const changes = await removalOf(agent, made);
  const plan = await agent.apply(changes, { isDryRun: true });
  if (plan.decisions.some(({ what }) => what !== "leave")) {
    terminal.err(
      `Warning: resource '${id}' would not stay there without the constraint, so it is left in ` +
        `place; "${PROGRAM} resource clear ${id}" removes it`,
    );
    return;
  }
  const command = `the move of ${made.id} is done, and its constraint is removed`;
  await agent.apply(changes, { isUndo: true, command });
  terminal.out(`Location constraint created to move resource '${id}' has been removed`);
  terminal.out(WAITING);
  await waitUntilStable(agent, limitMs);
}

/** Nodes where an instance is promoted: a move of the promoted role leads away from them. */
function promotedOn(status: ClusterStatus, id: string): readonly string[] {
  const own = resourcesOf(status, id);
  const promoted = own.flatMap(({ places }) => places.filter(({ role }) => role === "Promoted"));
  return [...new Set(promoted.map(({ node }) => node))].sort();
}

// `lbctl resource relocate …`: moves resources to where they would run without stickiness.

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
