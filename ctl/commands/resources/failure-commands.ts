/** `lbctl resource cleanup`, `refresh`, `restart`, `reload`, `failcount`: trying again. */
import {
  type Command as ClusterCommand,
  type ClusterStatus,
  type ResourceStatus,
  withoutNumber,
} from "../../../agent/core/model/index.ts";
import { findServer, findServerVariant, isAddressName, visibleLine } from "../../../base/index.ts";
import type { AgentClient } from "../../agent-client/connect.ts";
import { badUsage, failed, orError, refused } from "../../ctl-error.ts";
import { expectWords, oneWord, parseFilledValues } from "../../parse/parse-values.ts";
import { renderCount } from "../../render/status/status-sections.ts";
import { expectNodes, expectResources, resourcesOf, unknownResource } from "../../unknown-name.ts";
import type { Effect, PlannedEffects } from "../../what-if/index.ts";
import type { Call } from "../call.ts";
import { type CommandSpec, FORMAT, WAIT } from "../command-kit.ts";
import { AsideRefusal, DRAIN, parseDrain, whileAside } from "../step-aside.ts";
import { waitUntilStable } from "../wait-until-stable.ts";

const RESTART_LIMIT_MS = 600_000;
const BUILT_IN = /^ocf:(?:heartbeat|lb):/;
const READ_KINDS = ["file", "link", "certificate", "key"];
const ACCEPTED = "accepted for pcs compatibility";

/** `cleanup` and `refresh`, which fence devices have too. */
export const CLEANUP_COMMANDS = (["cleanup", "refresh"] as const).map(
  (kind): CommandSpec => ({
    name: `${kind} [ID] [node=NODE]`,
    summary:
      kind === "cleanup"
        ? "forget failures, so that a resource may run everywhere again"
        : "forget all operation results and probe the resources again",
    options: [...["--force", "--full", "--strict"].map((flag) => [flag, ACCEPTED] as const), WAIT],
    run: (call, words) => run(call, { kind, ...parseTarget(kind, words) }),
  }),
);

export const FAILURE_COMMANDS: readonly CommandSpec[] = [
  ...CLEANUP_COMMANDS,
  {
    name: "restart ID [NODE]",
    summary: "stop and start a resource, or its copy on one node; servers on both nodes take turns",
    options: [WAIT, DRAIN],
    run: restart,
  },
  {
    name: "use-units",
    summary: "move httpd, nginx and HAProxy into their systemd units, by a restart of each",
    options: [WAIT],
    run: useUnits,
  },
  {
    name: "reload ID",
    summary: "make a running server read its configuration again, on the active node last",
    run: reload,
  },
  {
    name: "failcount",
    summary: "show or reset how often resources have failed",
    options: [FORMAT],
    run: showFailcounts,
    commands: [
      {
        name: "show [ID] [node=NODE]",
        summary: "show failures by resource and node",
        options: [FORMAT, ["--full", ACCEPTED]],
        run: showFailcounts,
      },
      {
        name: "reset [ID] [node=NODE]",
        summary: "set failcounts to zero",
        options: [WAIT],
        run: (call, words) =>
          run(call, { kind: "failcountReset", ...parseTarget("failcount reset", words) }),
      },
    ],
  },
];

interface Target {
  readonly resource: string | null;
  readonly node: string | null;
}

function parseTarget(verb: string, words: readonly string[]): Target {
  const plain = words.filter((word) => !word.includes("="));
  const options = parseFilledValues(words.filter((word) => word.includes("=")));
  const unknown = Object.keys(options).find((name) => name !== "node");
  if (plain.length > 1 || unknown !== undefined) {
    throw badUsage(`resource ${verb} [ID] [node=NODE]`);
  }
  return { resource: plain[0] ?? null, node: options["node"] ?? null };
}

function run(call: Call, command: ClusterCommand & Target): Promise<void> {
  return call.withAgent(async (agent) => {
    if (command.node !== null) expectNodes((await agent.getStatus()).nodes, command.node);
    await call.runCommand(agent, command);
  });
}

function restart(call: Call, words: readonly string[]): Promise<void> {
  expectWords(words, [1, 2], "resource restart ID [NODE]");
  const [resource = "", node] = words;
  return call.withAgent(async (agent) => {
    const now = await agent.getStatus();
    if (node !== undefined) expectNodes(now.nodes, node);
    const before = findRunning(now, resource, node);
    if (node !== undefined && before.length === 0) {
      expectResources(now, [resource]);
      throw refused(`${resource} does not run on ${node}`);
    }
    // A restart that is requested now would come as a surprise later, once the cluster may do it.
    if (before.length > 0 && before.every(isLeftAlone)) throw failed(...describeLeftAlone(before));
    const wanted = { resource, ...(node === undefined ? {} : { node }) };
    const turns = listTurns(now, wanted);
    if (parseDrain(call.text("drain")) > 0 && turns.length === 0) {
      throw refused(`--drain: ${resource} is not a server that runs on both nodes`);
    }
    if (turns.length === 0 || call.isPlanned()) await restartNow(call, agent, wanted, before);
    else {
      await roll(call, agent, turns, (turn) =>
        restartNow(call, agent, { resource, node: turn }, before),
      );
    }
    call.terminal.out(`${resource} successfully restarted`);
  });
}

async function useUnits(call: Call, words: readonly string[]): Promise<void> {
  expectWords(words, [0, 0], "resource use-units");
  const { resources } = await call.getStatus();
  const servers = resources.filter(
    ({ agent, nodes }) => BUILT_IN.test(agent) && findServer(agent) && nodes.length > 0,
  );
  const ids = new Set(servers.map(({ id }) => withoutNumber(id)));
  // A plan ends with its first change, and the restart is the one that has effects.
  if (!call.isPlanned() || ids.size === 0) {
    await call.change([{ kind: "setProperties", values: { "server-units": "true" } }]);
  }
  for (const id of ids) await restart(call, [id]);
}

/** Waits for the end of the restart; throws unless what ran `before` runs again. */
async function restartNow(
  call: Call,
  agent: AgentClient,
  wanted: { readonly resource: string; readonly node?: string },
  before: readonly ResourceStatus[],
): Promise<void> {
  const { resource, node } = wanted;
  call.printNotes(await agent.runCommand({ kind: "restartResource", ...wanted }));
  const status = await waitUntilStable(agent, call.waitMs() ?? RESTART_LIMIT_MS);
  const own = resourcesOf(status, resource);
  const stopped = own.filter(({ nodes }) => nodes.length === 0).map(({ id }) => id);
  if (stopped.length > 0) throw failed(`${stopped.join(", ")}: not running after the restart`);
  const lost = own.flatMap((each) => describeLost(each, before, node));
  if (lost.length > 0) throw failed(...lost);
  const left = findRunning(status, resource, node).filter(isLeftAlone);
  if (left.length > 0) throw failed(...describeLeftAlone(left));
}

function findRunning(
  status: ClusterStatus,
  id: string,
  node: string | undefined,
): readonly ResourceStatus[] {
  return resourcesOf(status, id).filter(({ nodes }) =>
    node === undefined ? nodes.length > 0 : nodes.includes(node),
  );
}

/** Names the nodes on which a copy did not come back; a copy that moved does not count as lost. */
function describeLost(
  { id, nodes }: ResourceStatus,
  before: readonly ResourceStatus[],
  node: string | undefined,
): readonly string[] {
  const former = before.find((each) => each.id === id)?.nodes ?? [];
  if (nodes.length >= former.length) return [];
  const meant = former.filter((name) => name === (node ?? name));
  const without = meant.filter((name) => !nodes.includes(name));
  if (without.length === 0) return [];
  return [`${id}: not running on ${without.join(", ")} after the restart`];
}

/** True if the resource is unmanaged, or blocked by a failed stop. */
function isLeftAlone({ isManaged, isBlocked }: ResourceStatus): boolean {
  return !isManaged || isBlocked;
}

function describeLeftAlone(resources: readonly ResourceStatus[]): readonly string[] {
  const what = "not restarted, because the cluster leaves it as it is";
  return resources.map(({ id }) => `${id}: ${what}; "lbctl explain ${id}" says why`);
}

function reload(call: Call, words: readonly string[]): Promise<void> {
  const resource = oneWord(words, "resource reload ID");
  return call.withAgent(async (agent) => {
    call.printNotes(await agent.runCommand({ kind: "reloadResource", resource }));
    const { nodes } = await agent.getStatus();
    // What is known of the files may be half a minute old.
    await Promise.all(nodes.map(({ name }) => orError(agent.inspectNow(name))));
    const status = await agent.getStatus();
    const ids = resourcesOf(status, resource).map(({ id }) => withoutNumber(id));
    const [first] = status.drift.differences.filter(
      ({ kind, resources }) =>
        READ_KINDS.includes(kind) && resources.some((id) => ids.includes(id)),
    );
    if (first === undefined) return;
    call.terminal.err(
      `Warning: ${visibleLine(first.name)} differs between the hosts; see "lbctl drift"`,
    );
  });
}

async function showFailcounts(call: Call, words: readonly string[]): Promise<void> {
  const { resource, node } = parseTarget("failcount show", words);
  const status = await call.getStatus();
  if (node !== null) expectNodes(status.nodes, node);
  const wanted = resource === null ? null : countedIds(status, resource);
  const found = status.failcounts.filter(
    (each) =>
      each.count > 0 &&
      (wanted === null || wanted.has(each.resource) || wanted.has(withoutNumber(each.resource))) &&
      (node === null || each.node === node),
  );
  call.show(found, (counts) => renderFailcounts(counts, resource));
}

/**
 * Ids whose failcounts are meant: members count for a group or clone, and a deleted resource may
 * still have a failcount.
 */
function countedIds(status: ClusterStatus, id: string): ReadonlySet<string> {
  const own = resourcesOf(status, id).map((each) => each.id);
  const isCounted = status.failcounts.some(({ resource }) => resource === id);
  if (own.length === 0 && !isCounted) throw refused(unknownResource(id, status));
  return new Set([id, ...own]);
}

function renderFailcounts(counts: ClusterStatus["failcounts"], resource: string | null): string {
  if (counts.length === 0) {
    return resource === null ? "No failcounts" : `No failcounts for resource '${resource}'`;
  }
  return [...new Set(counts.map((each) => each.resource))]
    .flatMap((id) => [
      `Failcounts for resource '${id}'`,
      ...counts
        .filter((each) => each.resource === id)
        .map(({ node, count }) => `  ${node}: ${renderCount(count)}`),
    ])
    .join("\n");
}

// The restart of a server on both nodes: the passive copy, a handover, the other copy.

/** Refusals that waiting does not help against. The copy is restarted where it is. */
const LASTING = ["address-stays", "peer-older"];

interface Restart {
  readonly resource: string;
  /** Absent: wherever it runs. */
  readonly node?: string;
}

/** The nodes in the order of their restarts; none: this restart does not roll. */
function listTurns(status: ClusterStatus, { resource, node }: Restart): readonly string[] {
  const own = resourcesOf(status, resource);
  const isOnBoth = ({ nodes, isManaged, isPromotable }: ResourceStatus): boolean =>
    nodes.length === 2 && isManaged && !isPromotable;
  // Other clones, such as ping, need no handover.
  const isServer = own.some(({ agent }) => findServerVariant(agent) !== null);
  if (!isServer || !own.every(isOnBoth) || listAddresses(status).length === 0) return [];
  return listPassiveFirst(status).filter((name) => name === (node ?? name));
}

/** Both nodes; one without an address comes first. */
export function listPassiveFirst(status: ClusterStatus): readonly string[] {
  const serving = listAddresses(status).flatMap(({ nodes }) => nodes);
  return status.nodes
    .map(({ name }) => name)
    .toSorted((a, b) => Number(serving.includes(a)) - Number(serving.includes(b)));
}

/** Calls `restartOn` for each node while it is aside. The first failure ends it. */
async function roll(
  call: Call,
  agent: AgentClient,
  turns: readonly string[],
  restartOn: (node: string) => Promise<void>,
): Promise<void> {
  const drainMs = parseDrain(call.text("drain"));
  for (const node of turns) {
    const wanted = { node, cause: "rolling-restart", drainMs } as const;
    try {
      await whileAside(agent, wanted, call.terminal.out, () => restartOn(node));
    } catch (error) {
      if (!(error instanceof AsideRefusal)) throw error;
      const goesOn = drainMs === 0 && (call.has("yes") || LASTING.includes(error.reason));
      const way = drainMs === 0 ? " (--yes does it anyway)" : "";
      if (!goesOn) throw failed(error.message, `not restarted on ${node}${way}`);
      call.terminal.err(`Warning: ${error.message}`);
      await restartOn(node);
    }
  }
}

/** The plan of a restart that rolls: the scheduler alone would restart everything at once. */
export function rollPlan(
  plan: PlannedEffects,
  status: ClusterStatus,
  restart: Restart,
): PlannedEffects {
  const turns = listTurns(status, restart);
  if (turns.length === 0) return plan;
  const addresses = listAddresses(status);
  const others = plan.effects.filter((one) => addresses.every(({ id }) => id !== one.resource));
  const effects = turns.flatMap((from) => {
    const to = status.nodes.find(({ name }) => name !== from)?.name ?? null;
    const reason = `${from} steps aside for the restart`;
    const moves = addresses
      .filter(({ nodes }) => nodes.includes(from))
      .map(
        ({ id }): Effect => ({
          what: "move",
          resource: id,
          from,
          to,
          usual: [],
          reason,
          why: [reason],
        }),
      );
    return [...moves, ...others.filter((one) => (one.from ?? one.to) === from)];
  });
  return { ...plan, effects, usualTotalMs: null };
}

function listAddresses({ resources }: ClusterStatus): readonly ResourceStatus[] {
  return resources.filter(
    ({ agent, clone, nodes }) => clone === "" && nodes.length > 0 && isAddressName(agent),
  );
}
